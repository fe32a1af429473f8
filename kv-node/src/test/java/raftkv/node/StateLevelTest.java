package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.LogEntry;
import raftkv.raft.RaftMessage;

/**
 * Nodes are replaced one at a time by a program that knows level 2 of the state (safety rules 5.7
 * to 5.9). Levels 1 and 2 stand for the served level and a future one.
 */
class StateLevelTest {
  private static final String RAISE = "level=2";

  /** A cluster of three that runs the old program. */
  private static FixedCluster formed(long seed, long delayMillis) {
    FixedCluster cluster = new FixedCluster(3, seed).supportingLevel(1);
    cluster.tuning = config -> config.withUpgradeDelay(delayMillis * VirtualTime.MILLI);
    cluster.startAll();
    cluster.awaitLeader();
    return cluster;
  }

  private static void replace(FixedCluster cluster, KvNode node, int newestLevel) {
    node.kill();
    node.newestLevel = newestLevel;
    node.start();
    cluster.awaitLeader();
    cluster.pass(500);
  }

  private static void replaceAll(FixedCluster cluster) {
    for (int id = 1; id <= 3; id++) {
      replace(cluster, cluster.node(id), 2);
    }
  }

  private static void awaitLevel(FixedCluster cluster, int level) {
    cluster.await(
        "level " + level + " everywhere",
        () -> cluster.running().stream().allMatch(node -> node.machine.level() == level));
  }

  static boolean isRaise(PeerMessage message) {
    return message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntries append
        && append.entries().stream().anyMatch(StateLevelTest::isRaise);
  }

  private static boolean isRaise(LogEntry entry) {
    return TextCommands.describe(entry).equals(Optional.of(RAISE));
  }

  private static boolean isAppendReply(PeerMessage message) {
    return message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntriesReply;
  }

  @Test
  void raisesTheLevelWhenTheLastOldProgramIsReplaced() {
    FixedCluster cluster = formed(301, 0);
    replace(cluster, cluster.node(1), 2);
    replace(cluster, cluster.node(2), 2);
    cluster.await(cluster.leaderNow().transfer(cluster.node(1).id));
    cluster.pass(1_000);
    assertThat(cluster.node(1).machine.level()).isEqualTo(1);
    assertThat(cluster.node(1).status().levelHeldBack())
        .isEqualTo("node 3 runs a program that knows level 1");

    replace(cluster, cluster.node(3), 2);
    awaitLevel(cluster, 2);

    cluster.pass(1_000);
    assertThat(cluster.leaderNow().status().levelHeldBack()).isEmpty();
    for (KvNode node : cluster.running()) {
      assertThat(Collections.frequency(node.commandsAndRaises(), RAISE)).isEqualTo(1);
    }
  }

  /** Its program may be an older one when it comes back. */
  @Test
  void waitsForAMemberThatIsSilent() {
    FixedCluster cluster = formed(302, 0);
    replace(cluster, cluster.node(1), 2);
    replace(cluster, cluster.node(2), 2);
    cluster.node(3).kill();
    cluster.awaitLeader();
    cluster.pass(2_000);

    KvNode leader = cluster.leaderNow();
    assertThat(leader.machine.level()).isEqualTo(1);
    assertThat(leader.status().levelHeldBack()).startsWith("node 3 does not respond");
  }

  /** Until then, the old version can come back. */
  @Test
  void waitsForAWhileAfterTheLastOldProgram() {
    FixedCluster cluster = formed(303, 60_000);
    cluster.await(cluster.leaderNow().write("a=1"));
    replaceAll(cluster);

    cluster.pass(50_000);
    assertThat(cluster.leaderNow().machine.level()).isEqualTo(1);
    assertThat(cluster.leaderNow().status().levelHeldBack())
        .startsWith("all members support level 2");
    cluster.pass(10_000);

    awaitLevel(cluster, 2);
  }

  @Test
  void raiseThatWasDroppedIsProposedOnceMore() {
    FixedCluster cluster = formed(306, 0);
    replace(cluster, cluster.node(1), 2);
    replace(cluster, cluster.node(2), 2);
    cluster.network.loses = (from, message) -> isRaise(message);
    replace(cluster, cluster.node(3), 2);
    KvNode first = cluster.leaderNow();
    cluster.await("the raise is in the log", () -> endsWithRaise(first));
    cluster.cutOff(first);
    cluster.network.loses = (from, message) -> false;
    cluster.awaitLeaderOtherThan(first);

    cluster.network.heal();
    awaitLevel(cluster, 2);

    cluster.pass(1_000);
    assertThat(Collections.frequency(first.commandsAndRaises(), RAISE)).isEqualTo(1);
  }

  /** An entry that was never handed to the disk is truncated without a cut in any write. */
  @Test
  void raiseThatWasDroppedBeforeItsWriteIsProposedOnceMore() {
    FixedCluster cluster = formed(312, 3_000);
    cluster.await(cluster.leaderNow().write("a=1"));
    replaceAll(cluster);
    KvNode first = cluster.leaderNow();
    first.probe.onRaiseProposed = first::pause;
    KvNode second = cluster.awaitLeaderOtherThan(first);
    first.probe.onRaiseProposed = () -> {};
    // While a member is down, the second leader proposes no raise of its own.
    KvNode third = cluster.otherThan(first, second);
    third.kill();
    first.resume();
    cluster.pass(100);
    assertThat(cluster.await(second.transfer(first.id))).matches(Outcome::isDone);
    assertThat(endsWithRaise(first)).isFalse();

    third.start();

    awaitLevel(cluster, 2);
  }

  private static boolean endsWithRaise(KvNode node) {
    return node.storedLog().entries().toList().stream().anyMatch(StateLevelTest::isRaise);
  }

  /**
   * Safety rule 5.8. A released program that takes the raise ends with exit code 13, and at each
   * later start again.
   */
  @Test
  void programThatDoesNotKnowTheLevelIsRefusedAndStaysUp() {
    FixedCluster cluster = formed(307, 0);
    replaceAll(cluster);
    awaitLevel(cluster, 2);
    KvNode old = cluster.otherThan(cluster.leaderNow());

    old.kill();
    old.wipe();
    old.newestLevel = 1;
    old.start();
    cluster.pass(2_000);
    assertThat(old.failures).isEmpty();
    assertThat(old.status().raft().lastIndex()).isZero();

    replace(cluster, old, 2);
    awaitLevel(cluster, 2);
  }

  /**
   * Safety rule 5.8. After a restart the raise is in the log, but not applied yet. The nodes do not
   * even know that it is committed.
   */
  @Test
  void isRefusedBeforeTheRaiseIsAppliedAgain() {
    FixedCluster cluster = formed(308, 0);
    replaceAll(cluster);
    awaitLevel(cluster, 2);
    KvNode old = cluster.node(3);
    cluster.node(1).kill();
    cluster.node(2).kill();
    old.kill();
    old.wipe();
    old.newestLevel = 1;

    old.start();
    cluster.node(1).start();
    cluster.node(2).start();
    cluster.await("level 2", () -> cluster.node(1).machine.level() == 2);
    cluster.pass(1_000);

    assertThat(old.failures).isEmpty();
    assertThat(old.status().raft().lastIndex()).isZero();
  }

  /** Safety rule 5.8. The log begins after the raise, so only the snapshot tells the level. */
  @Test
  void snapshotOfTheNewLevelIsNotSentToAnOlderProgram() {
    FixedCluster cluster = new FixedCluster(3, 311).supportingLevel(1);
    cluster.tuning = config -> config.withSnapshots(SnapshotFixture.SMALL).withUpgradeDelay(0);
    cluster.retainedLogBytes = 300;
    cluster.startAll();
    cluster.awaitLeader();
    replaceAll(cluster);
    awaitLevel(cluster, 2);
    SnapshotFixture.fill(cluster, 150);
    replaceAll(cluster);
    KvNode old = cluster.otherThan(cluster.leaderNow());

    old.kill();
    old.wipe();
    old.newestLevel = 1;
    old.start();
    cluster.pass(2_000);
    assertThat(old.failures).isEmpty();
    assertThat(old.probe.arrived).isZero();

    replace(cluster, old, 2);
    awaitLevel(cluster, 2);
    assertThat(old.probe.arrived).isEqualTo(1);
  }

  /**
   * Safety rule 5.9. The new leader has the raise in its log, but does not know yet that it is
   * committed.
   */
  @Test
  void newLeaderHoldsCommandsOfTheNewLevelBack() {
    FixedCluster cluster = formed(309, 0);
    replace(cluster, cluster.node(1), 2);
    replace(cluster, cluster.node(2), 2);
    boolean[] silent = new boolean[1];
    cluster.network.loses =
        (from, message) -> {
          silent[0] |= isRaise(message);
          return silent[0] && isAppendReply(message);
        };
    cluster.node(3).kill();
    cluster.node(3).newestLevel = 2;
    cluster.node(3).start();
    cluster.await("the raise is sent", () -> silent[0]);
    KvNode first = cluster.leaderNow();
    first.kill();
    KvNode leader = cluster.awaitLeaderOtherThan(first);

    Answer<Outcome<Written>> write = leader.write("new x=1", true, Routing.ANY, 5_000);
    cluster.pass(50);
    assertThat(write.isThere()).isFalse();
    assertThat(leader.machine.level()).isEqualTo(1);
    cluster.network.loses = (from, message) -> false;

    assertThat(cluster.await(write)).matches(Outcome::isDone);
  }

  @Test
  void operatorNeedNotWait() {
    FixedCluster cluster = formed(312, 60_000);
    cluster.await(cluster.leaderNow().write("a=1"));
    replaceAll(cluster);
    KvNode leader = cluster.leaderNow();
    assertThat(leader.machine.level()).isEqualTo(1);

    Answer<Outcome<String>> heldBack = new Answer<>();
    leader.requests().finishUpgrade(heldBack);

    assertThat(cluster.await(heldBack).get()).isEmpty();
    awaitLevel(cluster, 2);
  }

  @Test
  void commandOfANewLevelIsRefusedUntilTheStateHasIt() {
    FixedCluster cluster = formed(310, 60_000);
    cluster.await(cluster.leaderNow().write("a=1"));
    replaceAll(cluster);

    Outcome<Written> refused = cluster.await(cluster.leaderNow().write("new x=1"));

    assertThat(refused).matches(outcome -> outcome.isRefusedFor(Reason.LEVEL_TOO_LOW));
  }
}
