package raftkv.ports;

import java.util.SortedMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * The links to the other members. Each node opens one stream to each peer and sends all its
 * messages on it. If either side restarts, messages from before do not arrive any more (safety rule
 * 1.4).
 *
 * <p>Links to the members are kept open; until there is a membership, those to the founders. Any
 * other node can be addressed too, such as a departing member or one that this node has not heard
 * of yet (safety rule 13.5): the first message to it is dropped and opens a link, which is closed
 * again when it is idle. Addresses are written as {@code host:port}.
 */
public interface Transport {
  /** The value of {@link #linkState} for a working link. */
  String CONNECTED = "connected";

  /** The value of {@link #linkState} if the peer's kernel accepts connections, but nothing more. */
  String UNRESPONSIVE = "no answer after connecting";

  /** The number of forwarded writes that may be under way from one node to another. */
  int MAX_FORWARDS = 2_048;

  /** The total size of their commands; one write is always allowed. */
  int MAX_FORWARD_BYTES = 16 << 20;

  /** See {@link Receiver#arriving}. */
  long ARRIVING_NANOS = 25_000_000L;

  /** The size of the largest membership request or response. */
  int MAX_MEMBER_REQUEST_BYTES = 256 << 10;

  /** Begins to connect and to receive messages. Called once, on the loop. */
  void start(Receiver receiver);

  /**
   * Sends a message, or drops it if there is no link or its queue is full. Raft tolerates lost
   * messages, so a loss is not reported. Called on the loop; does not block.
   */
  void send(NodeId to, PeerMessage message);

  /**
   * Sets the cluster id, once it is known. It is announced on open streams and sent in later
   * hellos.
   */
  void clusterIdKnown(ClusterId clusterId);

  /**
   * Sets this node's incarnation, whenever it changes (safety rule 13.8). Called on the loop, also
   * before {@link #start}.
   */
  void incarnationKnown(Incarnation incarnation);

  /**
   * Sets the latest membership in the log, committed or not. The links follow it (safety rule
   * 13.11). Called on the loop, also before {@link #start}.
   */
  void membershipChanged(Membership latest);

  /**
   * Sets the latest membership that is known to be committed. A node that it lists as removed, and
   * that the latest membership does not list again, is notified (safety rule 13.10), and its
   * forwarded writes and requests for log entries are refused (13.16). Called on the loop, also
   * before {@link #start}.
   */
  void membershipCommitted(Membership committed);

  /**
   * The addresses from this node's options, including its own, for the first CONFIG entry (safety
   * rule 13.11).
   */
  SortedMap<NodeId, String> startupAddresses();

  /**
   * The address at which the peer was dialled, spelled as in the membership if it is that one
   * (safety rule 13.15). Null if there is no link, or if the latest messages from that id came from
   * another process. For this node itself, an address at which a member has dialled it, or null if
   * none has said so. Called on the loop.
   */
  @Nullable String reachedAt(NodeId peer);

  /**
   * Finds out which node listens at an address. If that node has no known address and belongs to no
   * other cluster, it can be addressed by its id afterwards. {@code answer} is called on the loop,
   * exactly once, within a few seconds.
   */
  void probe(String address, Consumer<Probe> answer);

  /**
   * Asks the node at an address, whatever its id, to let this node join (safety rule 13.15). It
   * arrives at {@link Receiver#joinRequested}. {@code answer} is called on the loop, exactly once:
   * with the response, or with a refusal that says why none arrived in time.
   */
  void join(String address, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer);

  /**
   * Forwards a membership request to the leader, where it arrives at {@link
   * Receiver#memberRequested}. {@code answer} is called on the loop, exactly once: with the
   * response; with {@link Refusal.Reason#NOT_READY} if the request certainly did not arrive; else
   * with {@link Refusal.Reason#OUTCOME_UNKNOWN}.
   */
  void forwardMemberRequest(
      NodeId to, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer);

  /**
   * Sets the level of the state that this node's log and snapshots contain, which is 1 until then.
   * Peers whose programs do not know it are refused, and their links end (safety rule 5.8). Called
   * on the loop, also before {@link #start}.
   */
  void requireLevel(int level);

  /**
   * Forwards a client's write to the leader, which does not forward it again. The leader refuses it
   * if there are more than {@link #MAX_FORWARDS} or {@link #MAX_FORWARD_BYTES}. {@code answer} is
   * called on the loop, exactly once; with {@link Refusal.Reason#OUTCOME_UNKNOWN} if no answer
   * arrives before the deadline.
   */
  void forward(NodeId to, ForwardRequest request, Consumer<Outcome<Written>> answer);

  /**
   * Sends a snapshot beside the stream of messages, one at a time to each peer. It is sent slowly
   * enough not to delay messages, and abandoned when the link breaks. Called on the loop.
   *
   * @param term the term in which this node leads
   * @param source the snapshot's bytes; the caller closes it after {@code done}
   * @param done called on the loop, exactly once
   */
  void sendSnapshot(
      NodeId to, long term, SnapshotFile file, SnapshotSource source, Consumer<Delivery> done);

  /**
   * The result of sending a snapshot.
   *
   * @param delivered whether the snapshot is durable on the peer
   * @param missingBytes see {@link SnapshotAnswer.Declined}
   */
  record Delivery(boolean delivered, long missingBytes) {
    public static final Delivery FAILED = new Delivery(false, 0);
  }

  /** Abandons the snapshot under way to the peer, if there is one. */
  void abandonSnapshot(NodeId to);

  /**
   * Asks a peer for entries that this node's log has lost, one question at a time to each peer.
   * {@code answer} is called on the loop, exactly once; with {@link LogPage.Unanswered} after a
   * timeout.
   */
  void fetchLog(NodeId to, LogQuestion question, Consumer<LogPage> answer);

  /**
   * The state of the link to a peer: {@link #CONNECTED}, or in a few words why there is no link.
   */
  String linkState(NodeId peer);

  /**
   * How long ago the peer last responded on this node's link to it, which is pinged once a second;
   * {@code Long.MAX_VALUE} if there is no link. Called on the loop.
   */
  long pongAgeNanos(NodeId peer);

  /** Receives what arrives on the links. All methods are called on the loop and return at once. */
  interface Receiver {
    /**
     * Receives a message from a peer. Its ranges and checksums are checked, and its entries are
     * contiguous.
     */
    void received(NodeId from, PeerMessage message, int sizeBytes);

    /**
     * A part of a long message from the peer has arrived. Called at most every {@link
     * #ARRIVING_NANOS}, and only while such a message makes progress.
     */
    default void arriving(NodeId from) {}

    /**
     * An established link to or from the peer broke. All messages that arrived on it were received
     * before. When a peer ends, both links break, in any order.
     */
    void linkLost(NodeId peer);

    /** A link to the peer is established. */
    void linkEstablished(NodeId peer);

    /**
     * The leader of a term offers a snapshot. {@code answer} is called on any thread. After {@link
     * SnapshotAnswer.Take} it may be called again with {@link SnapshotAnswer.Declined}, which ends
     * the transfer.
     */
    void snapshotOffered(
        NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer);

    /** A follower forwards a write. {@code answer} is called exactly once, on the loop. */
    void forwarded(NodeId from, ForwardRequest request, Consumer<Outcome<Written>> answer);

    /**
     * A peer asks for entries that its log has lost. {@code answer} is called exactly once, on any
     * thread.
     */
    void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer);

    /**
     * A node asks to join. With TLS its certificate has proven {@code from}, and authorizes nothing
     * but joining under that id (safety rule 13.16). {@code answer} is called exactly once, on any
     * thread; of a refusal, only the sentence reaches the sender. A node that is not running
     * refuses.
     */
    default void joinRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
      answer.accept(Outcome.refused(Refusal.notReady("recovering")));
    }

    /**
     * A member forwards a membership request. {@code answer} is called exactly once, on any thread.
     * A refusal means that the request had no effect, and reaches the sender as NOT_READY; every
     * other result belongs in the response.
     */
    default void memberRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
      answer.accept(Outcome.refused(Refusal.notReady("recovering")));
    }

    /**
     * A peer knows that this node's id was removed by the committed entry at that index (safety
     * rule 13.10). May be repeated.
     */
    default void removedAt(NodeId from, long index) {}

    /**
     * A node that is not among this node's founders has shown a cluster id, so the cluster has
     * formed already (safety rule 13.6). May be repeated.
     */
    default void formedClusterSeen(NodeId from, ClusterId clusterId) {}

    /**
     * The peers keep refusing this process, because another one runs with the same incarnation
     * (safety rule 13.8). May be repeated.
     */
    default void refusedAsCopy(String reason) {}
  }

  /**
   * A client's write on its way to the leader.
   *
   * @param command the encoded command
   * @param identified whether the command has (client_id, seq_num), so that sending it twice is
   *     safe
   * @param remainingNanos the time the receiver may take, which is shorter than the caller's
   * @param onlyInTerm the only term in which the receiver may propose it; 0 for any
   * @param abandoned whether the write's caller has gone. The receiver may learn it late, or never
   */
  record ForwardRequest(
      Bytes command,
      boolean identified,
      long remainingNanos,
      long onlyInTerm,
      BooleanSupplier abandoned) {
    /** A write whose caller stays until it has the answer. */
    public ForwardRequest(Bytes command, boolean identified, long remainingNanos, long onlyInTerm) {
      this(command, identified, remainingNanos, onlyInTerm, () -> false);
    }

    /** A write that may be proposed in any term. */
    public ForwardRequest(Bytes command, boolean identified, long remainingNanos) {
      this(command, identified, remainingNanos, 0);
    }
  }
}
