package raftkv.peers;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
import raftkv.net.ChannelLimits;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/**
 * The settings of a node's links. Times are in nanoseconds, sizes in bytes.
 *
 * @param self this node
 * @param addresses the addresses in {@code --peers}, and this node's own apart from {@code
 *     --advertise}
 * @param advertised this node's {@code --advertise}, or null
 * @param clientPort its {@code --client-port}, or 0
 * @param contacts the addresses in {@code --join}
 * @param founders the nodes to link with until the log has a membership; empty for a joiner
 * @param run a random number that identifies this process
 * @param version of this program, which peers log
 * @param newestLevel the newest level of the replicated state that this program knows
 * @param heapBytes the maximum heap, which a leader checks before it adds this node
 * @param electionTimeoutMinNanos sent to peers, which warn if theirs differs
 * @param electionTimeoutMaxNanos likewise
 * @param heartbeatNanos likewise
 * @param limits bounds of queues and times
 */
public record PeerSettings(
    NodeId self,
    SortedMap<NodeId, NodeAddress> addresses,
    @Nullable NodeAddress advertised,
    int clientPort,
    List<NodeAddress> contacts,
    List<NodeId> founders,
    long run,
    String version,
    int newestLevel,
    long heapBytes,
    long electionTimeoutMinNanos,
    long electionTimeoutMaxNanos,
    long heartbeatNanos,
    Limits limits) {

  /** The most streams that are open from nodes outside the membership. */
  static final int MAX_GUESTS = 16;

  /** A link to a node outside the membership is closed after this many ping intervals unused. */
  static final int IDLE_PINGS = 15;

  /** Copies the collections. */
  public PeerSettings {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    contacts = List.copyOf(contacts);
    founders = founders.stream().sorted().toList();
    Check.that(addresses.containsKey(self), "a node has an address");
  }

  /** The address that this node's options give it. */
  NodeAddress ownAddress() {
    return advertised != null ? advertised : Check.present(addresses.get(self), "checked above");
  }

  /** An address book that knows only these addresses yet. */
  AddressBook<NodeAddress> addressBook(KnownMembers<NodeAddress> members) {
    return new AddressBook<>(
        members,
        new AddressBook.Settings<>(self, addresses, ownAddress()),
        NodeAddress::isLoopback);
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
            ChannelLimits.DEFAULT.messageBytes(),
            8 << 20,
            ChannelLimits.DEFAULT.connectNanos(),
            50 * MILLISECOND,
            250 * MILLISECOND,
            1_000 * MILLISECOND,
            3,
            256 << 10,
            256 << 20,
            60_000 * MILLISECOND);

    ChannelLimits channel() {
      return new ChannelLimits(inboundMessageBytes, connectNanos);
    }
  }
}
