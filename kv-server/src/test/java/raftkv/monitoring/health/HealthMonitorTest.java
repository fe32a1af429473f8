package raftkv.monitoring.health;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.monitoring.health.ObservationFixture.COMMITTED;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HealthMonitorTest {
  private final ObservationFixture cluster = new ObservationFixture(3);
  private long nanos;
  private int wakeUps;
  private final LocalFacts local = new LocalFacts("", () -> 0, () -> nanos, () -> 900);
  private final HealthMonitor monitor =
      new HealthMonitor(ObservationFixture.OBSERVER, local, Duration.ZERO, () -> wakeUps++);

  private void follow() {
    monitor.follow(() -> CompletableFuture.completedFuture(cluster.observation()));
  }

  private HealthState checkAfter(long millis) throws InterruptedException {
    nanos += millis * 1_000_000;
    monitor.check();
    return monitor.get().state();
  }

  @Test
  void refreshIsAnsweredEvenWhileTheNodeStarts() throws InterruptedException {
    List<ClusterHealth> results = new ArrayList<>();
    monitor.refresh(results::add);
    assertThat(wakeUps).isOne();

    monitor.check();
    monitor.check();

    assertThat(results).containsExactly(ClusterHealth.STARTING);
  }

  @Test
  void lagIsMeasuredInTime() throws InterruptedException {
    follow();
    checkAfter(0);
    cluster.node(1).committed += 50_000;
    cluster.node(1).reached += 50_000;
    cluster.node(2).reached += 50_000;

    assertThat(checkAfter(1_000)).isEqualTo(HealthState.HEALTHY);
    assertThat(checkAfter(999)).isEqualTo(HealthState.HEALTHY);
    assertThat(checkAfter(1)).isEqualTo(HealthState.DEGRADED);
  }

  @Test
  void indexFromBeforeAnOutageExcusesNoLag() throws InterruptedException {
    follow();
    checkAfter(0);
    cluster.node(1).committed = COMMITTED + 1;

    assertThat(checkAfter(3_001)).isEqualTo(HealthState.DEGRADED);
  }

  @Test
  void stalledLoopIsPolledOnceAndItsLateResultIsIgnored() throws InterruptedException {
    follow();
    checkAfter(0);
    List<CompletableFuture<Observation>> polls = new ArrayList<>();
    monitor.follow(() -> {
      polls.add(new CompletableFuture<>());
      return polls.getLast();
    });

    checkAfter(1_000);
    assertThat(checkAfter(1_000)).isEqualTo(HealthState.UNKNOWN);
    assertThat(polls).hasSize(1);
    assertThat(monitor.get().problems())
        .extracting(Problem::kind)
        .containsExactly(Problem.Kind.LOOP_STALLED);
    assertThat(monitor.get().members()).hasSize(3).allMatch(member -> member.report() == null);

    polls.get(0).complete(cluster.observation());
    assertThat(checkAfter(1_000)).isEqualTo(HealthState.UNKNOWN);
    follow();
    polls.get(1).complete(cluster.observation());
    assertThat(checkAfter(1_000)).isEqualTo(HealthState.HEALTHY);
  }

  @Test
  void oldResultIsNotPassedOffAsCurrent() throws InterruptedException {
    follow();
    checkAfter(0);

    nanos += HealthMonitor.MAX_AGE.toNanos();
    assertThat(monitor.get().state()).isEqualTo(HealthState.HEALTHY);
    nanos++;
    assertThat(monitor.get().state()).isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void lastBackupOutlivesTheMemberThatSentIt() throws InterruptedException {
    follow();
    cluster.node(3).lastBackupMillis = 500;
    checkAfter(0);
    cluster.node(3).lastBackupMillis = 0;
    checkAfter(1_000);
    assertThat(monitor.get().backups().lastBackupMillis()).isEqualTo(500);

    local.backups().backupCompleted();
    checkAfter(1_000);
    assertThat(monitor.get().backups().lastBackupMillis()).isEqualTo(900);
  }
}
