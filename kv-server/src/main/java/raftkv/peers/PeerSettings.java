package raftkv.peers;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import raftkv.address.NodeAddress;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * The settings of a node's links. Times are in nanoseconds, sizes in bytes.
 *
 * @param self this node
 * @param peers the addresses of the other members
 * @param run a random number that identifies this process
 * @param version of this program, which peers log
 * @param newestLevel the newest level of the replicated state that this program knows
 * @param electionTimeoutMinNanos sent to peers, which warn if theirs differs
 * @param electionTimeoutMaxNanos likewise
 * @param heartbeatNanos likewise
 * @param limits bounds of queues and times
 */
public record PeerSettings(
    NodeId self,
    SortedMap<NodeId, NodeAddress> peers,
    long run,
    String version,
    int newestLevel,
    long electionTimeoutMinNanos,
    long electionTimeoutMaxNanos,
    long heartbeatNanos,
    Limits limits) {

  /** Copies the map. */
  public PeerSettings {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    Check.that(!peers.containsKey(self), "a node is not its own peer");
  }

  /**
   * The limits of links and snapshots.
   *
   * @param inboundMessageBytes the largest message that is accepted
   * @param queuedBytes the most that one link queues; new messages are dropped above it
   * @param connectNanos timeout of a connection, and again of the answer to the first message
   * @param redialNanos time between two attempts after a link was lost
   * @param slowRedialNanos time between two attempts after many have failed
   * @param pingNanos time between two pings
   * @param pingsUnanswered the number of unanswered pings that ends a link
   * @param snapshotPieceBytes the largest piece of a snapshot; two are in memory at a time
   * @param snapshotBytesPerSecond the highest speed at which a snapshot is sent
   * @param snapshotPatienceNanos a snapshot without progress for this long is abandoned
   */
  public record Limits(
      int inboundMessageBytes,
      int queuedBytes,
      long connectNanos,
      long redialNanos,
      long slowRedialNanos,
      long pingNanos,
      int pingsUnanswered,
      int snapshotPieceBytes,
      long snapshotBytesPerSecond,
      long snapshotPatienceNanos) {
    private static final long MILLISECOND = 1_000_000;

    /** The documented defaults. */
    public static final Limits DEFAULT =
        new Limits(
            4 << 20,
            8 << 20,
            1_500 * MILLISECOND,
            50 * MILLISECOND,
            250 * MILLISECOND,
            1_000 * MILLISECOND,
            3,
            256 << 10,
            256 << 20,
            60_000 * MILLISECOND);
  }
}
