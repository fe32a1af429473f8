package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.service.auth.RebuildMonitor;
import raftkv.service.auth.RebuildMonitor.Phase;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.storage.MemoryDisk;

/** When a node that has started may authorize callers by its own state (safety rule 14.10). */
class RebuildMonitorTest extends ValueCluster {
  @BeforeEach
  void enableAuthentication() {
    start(keys(60));
    write(new AuthCommand(new AuthChange.AddUser("root", key("hash"))));
    write(new AuthCommand(new AuthChange.GrantRole("root", "root")));
    write(new AuthCommand(new AuthChange.Enable(key("k".repeat(AuthChange.TOKEN_SECRET_BYTES)))));
    awaitAgreement();
  }

  @Test
  void wipedNodeWaitsUntilItHasCaughtUpAndThenNeedsNoQuorum() {
    wipeThird();
    RebuildMonitor monitor = third.monitorRebuild(true);
    List<Phase> phases = new ArrayList<>();
    until(() -> {
      phases.add(monitor.phase());
      return monitor.phase() == Phase.DONE;
    });

    assertThat(phases.stream().distinct())
        .containsExactly(Phase.EMPTY, Phase.IN_PROGRESS, Phase.DONE);
    assertThat(third.machine.isAuthEnabled()).isTrue();
    loseQuorum();
    pass(10_000);
    assertThat(monitor.phase()).isEqualTo(Phase.DONE);
  }

  @Test
  void restartWhileCatchingUpDoesNotEndTheWait() {
    wipeThird();
    until(() -> third.machine.keyCount() > 0);
    loseQuorum();
    pass(100);
    third.restart();
    RebuildMonitor monitor = third.monitorRebuild(true);
    pass(10_000);

    assertThat(third.machine.keyCount()).isPositive();
    assertThat(third.machine.isAuthEnabled()).isFalse();
    assertThat(monitor.phase()).isEqualTo(Phase.IN_PROGRESS);
  }

  @Test
  void wipedNodeThatCannotProveMembershipDoesNotWait() {
    loseQuorum();
    wipeThird();

    assertThat(third.monitorRebuild(false).phase()).isEqualTo(Phase.DONE);
  }

  @Test
  void restartedNodeWaitsForAnEnableThatItNoLongerKnowsToBeCommitted() {
    loseQuorum();
    third.restart();
    RebuildMonitor monitor = third.monitorRebuild(true);
    pass(3_000);
    assertThat(third.machine.isAuthEnabled()).isFalse();
    assertThat(monitor.phase()).isEqualTo(Phase.IN_PROGRESS);

    second.start();
    until(() -> monitor.phase() == Phase.DONE);
    assertThat(third.machine.isAuthEnabled()).isTrue();
  }

  @Test
  void ordinaryRestartWaitsOnlyForTheReplay() {
    until(() -> third.machine.auth().tokenKeys().size() == 2);
    loseQuorum();
    third.restart();
    RebuildMonitor monitor = third.monitorRebuild(true);
    assertThat(monitor.phase()).isEqualTo(Phase.IN_PROGRESS);

    until(() -> monitor.phase() == Phase.DONE);
    assertThat(third.machine.isAuthEnabled()).isTrue();
  }

  private void wipeThird() {
    third.kill();
    third.disk = new MemoryDisk();
    third.start();
  }

  private void loseQuorum() {
    leader.kill();
    second.kill();
  }
}
