package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;

/** Creates clusters that take a snapshot after a few entries. */
final class SnapshotFixture {
  static final SnapshotPolicy SMALL =
      new SnapshotPolicy(
          1 << 30,
          Long.MAX_VALUE,
          8,
          500 * VirtualTime.MILLI,
          200 * VirtualTime.MILLI,
          new SnapshotPolicy.Checkpoints(1_000, 0));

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
    cluster.form();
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

  /** A cluster whose keys take half of each node's heap, and which writes no checkpoint unasked. */
  static FixedCluster halfFull(long seed, long heapBytes) {
    FixedCluster cluster = formed(seed, SnapshotPolicy.DEFAULT.withinHeap(heapBytes), 512 << 10);
    KvNode leader = cluster.leaderNow();
    for (int i = 0; leader.machine.dataBytes() < heapBytes / 2; i++) {
      assertThat(cluster.await(leader.write(longKey(i) + "=1"))).matches(Outcome::isDone);
    }
    return cluster;
  }

  /** Large values leave the heap, but keys do not. */
  static String longKey(int number) {
    return number + "k".repeat(1_000);
  }

  /** Begins a checkpoint that does not end before the node's snapshot worker is released. */
  static void hangInCheckpoint(FixedCluster cluster, KvNode node) {
    awaitEqual(cluster);
    node.hang(Job.SNAPSHOT);
    cluster.await(node.snapshot(100));
  }

  /** Overwrites the keys of {@link #halfFull} until a write is refused, and returns the refusal. */
  static Outcome<Written> overwriteUntilRefused(FixedCluster cluster) {
    KvNode leader = cluster.leaderNow();
    // A few hot keys would pin almost nothing.
    int keys = (int) Math.max(100, leader.machine.dataBytes() / 1_200);
    for (int i = 0; i < 20_000; i++) {
      Outcome<Written> outcome =
          cluster.await(leader.write(longKey(i % keys) + "=2", false, Routing.ANY, 100));
      if (!outcome.isDone()) {
        return outcome;
      }
    }
    throw new AssertionError("no write was refused");
  }

  static void awaitEqual(FixedCluster cluster) {
    cluster.await("equal states", () -> areEqual(cluster));
  }

  private static boolean areEqual(FixedCluster cluster) {
    KvNode any = cluster.leader() == null ? cluster.running().get(0) : cluster.leaderNow();
    KvStateMachine first = any.machine;
    return cluster.running().stream()
        .allMatch(node ->
            node.machine.appliedIndex() == first.appliedIndex()
                && node.machine.hash().equals(first.hash()));
  }
}
