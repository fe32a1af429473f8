package raftkv.simulation.busy;

import org.jspecify.annotations.Nullable;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/**
 * Checks two delays that random faults would hide: a follower applies a write without waiting for a
 * heartbeat (ADR 111), and disks that are slower than the election timeout cost no further election
 * (ADR 112).
 */
public final class PromptnessCheck {
  private static final int WRITES = 10;

  /** Far more than a write takes, and far less than a heartbeat interval. */
  private static final long APPLY_NANOS = 10 * Timeline.MILLI;

  /** Each fsync takes 310 to 620 ms. */
  private static final long SLOW_FSYNC_NANOS = 620 * Timeline.MILLI;

  /** Enough for the fsyncs of two elections. */
  private static final long ELECTION_NANOS = 4 * Timeline.SECOND;

  private PromptnessCheck() {}

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    BusyCluster cluster = new BusyCluster(seed, true);
    int leader = cluster.leader();
    for (int i = 0; i < WRITES; i++) {
      long index = cluster.status(leader).raft().lastIndex() + 1;
      write(cluster.awaitRequests(leader));
      cluster.runFor(APPLY_NANOS);
      if (cluster.status(1 + leader % 3).raft().appliedIndex() < index) {
        return "promptness: a follower has not applied entry " + index + " in time";
      }
      cluster.runFor(cluster.between(100, 200) * Timeline.MILLI);
    }

    cluster.slowDownDisks(SLOW_FSYNC_NANOS);
    cluster.kill(leader);
    long took = cluster.runUntil(() -> cluster.leader() != leader);
    return took <= ELECTION_NANOS
        ? null
        : "promptness: slow disks have no leader for " + took / Timeline.MILLI + " ms";
  }

  private static void write(Requests requests) {
    Bytes put = CommandCodec.encode(new Put(null, Bytes.wrap(new byte[] {'k'}), KvValue.text("v")));
    long deadline = requests.nowNanos() + Timeline.SECOND;
    requests.write(new WriteRequest(put, false, WriteRequest.Routing.ANY, deadline), done -> {});
  }
}
