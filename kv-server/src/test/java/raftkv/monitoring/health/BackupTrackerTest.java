package raftkv.monitoring.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.monitoring.health.BackupStatus.Fault;
import raftkv.monitoring.health.BackupStatus.Range;

/** Reports about backups, and the warnings that the health check derives from them. */
class BackupTrackerTest {
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;

  private final ObservationFixture cluster = new ObservationFixture(3);
  private long now = 1_000 * HOUR;
  private final LocalFacts local = new LocalFacts("", () -> 0, () -> 0, () -> now);
  private final BackupTracker backups = local.backups();
  private final HealthMonitor monitor =
      new HealthMonitor(ObservationFixture.OBSERVER, local, Duration.ZERO, () -> {});

  @BeforeEach
  void follow() throws InterruptedException {
    monitor.follow(() -> CompletableFuture.completedFuture(cluster.observation()));
    monitor.check();
  }

  private List<String> warningsAfter(long millis) throws InterruptedException {
    now += millis;
    monitor.check();
    assertThat(monitor.get().state()).isEqualTo(HealthState.HEALTHY);
    return monitor.get().problems().stream().map(Problem::description).toList();
  }

  private long write() {
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).committed++;
      cluster.node(id).reached++;
    }
    return cluster.node(1).committed;
  }

  @Test
  void deadBackupJobWarnsButAClusterWithoutBackupsDoesNot() throws InterruptedException {
    assertThat(warningsAfter(100 * HOUR)).isEmpty();

    backups.backupCompleted();
    assertThat(warningsAfter(26 * HOUR)).isEmpty();
    assertThat(warningsAfter(1))
        .containsExactly("the last backup is 26 h old, but one is due every 26 h");

    backups.backupCompleted();
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void operatorsLimitAppliesEvenBeforeTheFirstBackupAndCanBeTurnedOff()
      throws InterruptedException {
    backups.setMaxAge(2 * HOUR);
    assertThat(warningsAfter(2 * HOUR)).isEmpty();
    assertThat(warningsAfter(1)).containsExactly("no backup is known, but one is due every 2 h");

    backups.backupCompleted();
    backups.setMaxAge(0);
    assertThat(warningsAfter(500 * HOUR)).isEmpty();
  }

  @Test
  void anArchiveThatLosesItsEndIsBehindAgainAndWarnsUntilItIsWhole() throws InterruptedException {
    long last = write();
    warningsAfter(2 * MINUTE);
    backups.archived(last, new Range(1, 1, Fault.NONE), null);
    assertThat(warningsAfter(0)).isEmpty();

    backups.archived(last - 1, new Range(1, 1, Fault.DAMAGE), null);
    assertThat(warningsAfter(0))
        .containsExactly("the archive is 2 min behind", "the archive has a damaged file");

    backups.archived(last, new Range(last, now, Fault.GAP), null);
    assertThat(warningsAfter(0)).singleElement().asString().contains("has a gap");
    backups.archived(0, new Range(last, now, Fault.GAP), null);
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void aClusterThatWasRestoredFromAnArchiveWarnsUntilItIsArchived() throws InterruptedException {
    backups.resume(BackupStatus.restored(1, now), unsaved -> {});
    assertThat(warningsAfter(MINUTE + 1))
        .containsExactly("the cluster was restored, and is not archived again yet");
    assertThat(monitor.get().archiveLag()).isNull();

    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN, null);
    assertThat(warningsAfter(0)).isEmpty();
  }

  @Test
  void archiveSatisfiesOnlyTheDefaultLimit() throws InterruptedException {
    backups.backupCompleted();
    assertThat(warningsAfter(72 * HOUR)).hasSize(1);

    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN, null);
    assertThat(warningsAfter(0)).isEmpty();

    backups.setMaxAge(26 * HOUR);
    assertThat(warningsAfter(0)).singleElement().asString().contains("3 days old");
  }

  @Test
  void idleClusterHasNoLagButItsDeadArchiverWarnsUntilRetired() throws InterruptedException {
    for (int i = 0; i < 5; i++) {
      backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN, null);
      assertThat(warningsAfter(MINUTE)).isEmpty();
    }
    assertThat(warningsAfter(MINUTE)).containsExactly("the archiver has not reported for 2 min");
    assertThat(monitor.get().archiveLag()).isZero();

    backups.archived(0, Range.UNKNOWN, null);
    assertThat(warningsAfter(100 * HOUR)).isEmpty();
    assertThat(monitor.get().archiveLag()).isNull();
  }

  @Test
  void lagIsTheAgeOfTheArchivesEndEvenIfTheArchiverReports() throws InterruptedException {
    long first = write();
    assertThat(warningsAfter(HOUR)).isEmpty();
    long second = write();
    assertThat(warningsAfter(MINUTE)).isEmpty();
    write();

    backups.archived(first, Range.UNKNOWN, null);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(warningsAfter(1_000)).containsExactly("the archive is 61 s behind");

    backups.archived(second, Range.UNKNOWN, null);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(monitor.get().archiveLag()).hasSeconds(1);
  }

  @Test
  void copyThatFallsBehindWarnsAlsoAfterARestartOfTheArchiver() throws InterruptedException {
    long first = write();
    warningsAfter(0);
    backups.archived(first, Range.UNKNOWN, first);
    assertThat(warningsAfter(MINUTE)).isEmpty();
    assertThat(monitor.get().copyLag()).isZero();

    long second = write();
    now += 2 * MINUTE;
    backups.archived(second, Range.UNKNOWN, first);
    assertThat(warningsAfter(0)).containsExactly("the off-site copy is 2 min behind");
    backups.archived(second, Range.UNKNOWN, 0L);
    assertThat(warningsAfter(0)).containsExactly("the off-site copy is 2 min behind");

    backups.archived(second, Range.UNKNOWN, second);
    assertThat(warningsAfter(0)).isEmpty();
    backups.archived(second, Range.UNKNOWN, null);
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(monitor.get().copyLag()).isNull();
  }

  @Test
  void copyThatNeverReachesItsBucketWarns() throws InterruptedException {
    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN, 0L);
    now += 2 * MINUTE;
    backups.archived(ObservationFixture.COMMITTED, Range.UNKNOWN, 0L);

    assertThat(warningsAfter(0)).containsExactly("the off-site copy is 2 min behind");
  }

  @Test
  void samplesAreBoundedAndStillCoverOldIndexes() {
    long start = now;
    for (int i = 1; i <= 3 * BackupTracker.MAX_SAMPLES; i++) {
      now += 1_000;
      backups.sample(ObservationFixture.COMMITTED + i);
      assertThat(backups.sampleCount()).isLessThanOrEqualTo(BackupTracker.MAX_SAMPLES);
    }

    backups.archived(ObservationFixture.COMMITTED + 5_000, Range.UNKNOWN, null);

    assertThat(backups.status().archive().completeMillis())
        .isBetween(start + 4_000_000, start + 5_000_000);
  }

  @Test
  void retirementWinsOverAReportFromAFasterClock() {
    BackupTracker peer = new BackupTracker(() -> now + 30_000);
    peer.archived(7, Range.UNKNOWN, null);
    peer.setMaxAge(HOUR);
    backups.merge(peer.status());

    backups.archived(0, Range.UNKNOWN, null);
    backups.setMaxAge(0);
    backups.merge(peer.status());
    peer.merge(backups.status());

    assertThat(peer.status()).isEqualTo(backups.status());
    assertThat(peer.status().archive().index()).isZero();
    assertThat(peer.status().maxAge().millis()).isZero();
  }

  @Test
  void timeFromAWrongClockDoesNotHideADeadJob() throws InterruptedException {
    BackupTracker peer = new BackupTracker(() -> now + 9_000 * HOUR);
    peer.backupCompleted();
    backups.merge(peer.status());
    assertThat(backups.status()).isEqualTo(BackupStatus.NONE);

    backups.resume(peer.status(), status -> {});
    assertThat(warningsAfter(0)).isEmpty();
    assertThat(warningsAfter(27 * HOUR)).hasSize(1);
  }

  @Test
  void reportDuringACheckIsSavedBeforeItsWaiterRuns() throws InterruptedException {
    List<BackupStatus> saved = new ArrayList<>();
    List<Long> seen = new ArrayList<>();
    backups.resume(BackupStatus.NONE, saved::add);

    monitor.refresh(
        first -> {
          backups.backupCompleted();
          monitor.refresh(second -> seen.add(saved.get(saved.size() - 1).lastBackupMillis()));
        });
    monitor.check();

    assertThat(seen).containsExactly(now);
  }
}
