package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import raftkv.errors.Outcome;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.state.KvStateMachine;

/** Creates clusters that take a snapshot after a few entries. */
final class SnapshotFixture {
  static final SnapshotPolicy SMALL =
      new SnapshotPolicy(
          1_000,
          2_000,
          20_000,
          1 << 30,
          Long.MAX_VALUE,
          8,
          500 * VirtualTime.MILLI,
          200 * VirtualTime.MILLI,
          new SnapshotPolicy.Checkpoints(1_000, 2));

  private SnapshotFixture() {}

  static FixedCluster formed(long seed) {
    return formed(seed, SMALL);
  }

  static FixedCluster formed(long seed, SnapshotPolicy policy) {
    return formed(seed, policy, 16 << 10);
  }

  static FixedCluster formed(long seed, SnapshotPolicy policy, int segmentBytes) {
    FixedCluster cluster = new FixedCluster(3, seed);
    cluster.tuning = config -> config.withSnapshots(policy);
    cluster.retainedLogBytes = 300;
    cluster.segmentsOf(segmentBytes);
    cluster.startAll();
    cluster.awaitLeader();
    return cluster;
  }

  static void fill(FixedCluster cluster, int writes) {
    KvNode leader = cluster.leaderNow();
    for (int i = 0; i < writes; i++) {
      assertThat(cluster.await(leader.write("k" + i % 10 + "=" + i))).matches(Outcome::isDone);
    }
  }

  /** Writes so slowly that the log is idle after each entry, and a snapshot takes a few entries. */
  static void trickle(FixedCluster cluster, int writes) {
    for (int i = 0; i < writes; i++) {
      fill(cluster, 1);
      cluster.pass(25);
    }
  }

  static void awaitEqual(FixedCluster cluster) {
    cluster.await("equal states", () -> areEqual(cluster));
  }

  private static boolean areEqual(FixedCluster cluster) {
    KvNode any = cluster.leader() == null ? cluster.running().get(0) : cluster.leaderNow();
    KvStateMachine first = any.machine;
    return cluster.running().stream()
        .allMatch(
            node ->
                node.machine.appliedIndex() == first.appliedIndex()
                    && node.machine.hash().equals(first.hash()));
  }
}
