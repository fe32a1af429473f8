package raftkv.peers;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.ports.StreamControl;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * The streams that peers have opened to this node. Only the newest stream of each peer delivers
 * messages (safety rule 1.4). Nodes outside this node's membership, the guests, are heard too
 * (safety rule 13.5); above {@link PeerSettings#MAX_GUESTS}, the quietest loses its stream. Owned
 * by the loop.
 */
final class InboundLinks {
  private final LinkContext context;
  private final KnownMembers<NodeAddress> members;
  private final Handshake handshake;
  private final ExpectedCluster expected;
  private final Consumer<Remote> peerHeard;

  private final TreeMap<NodeId, InboundLink> current = new TreeMap<>();

  /** The processes that this node's own links lead to. */
  private final Map<NodeId, Remote> dialled = new TreeMap<>();

  /** Set before the first delivery; until then streams are refused. */
  private Transport.@Nullable Receiver receiver;

  /**
   * Creates the object, without any stream.
   *
   * @param peerHeard called on the loop with each peer whose Hello was accepted
   */
  InboundLinks(LinkContext context, ExpectedCluster expected, Consumer<Remote> peerHeard) {
    this.expected = expected;
    this.context = context;
    this.members = context.members();
    this.handshake = context.handshake();
    this.peerHeard = peerHeard;
  }

  void start(Transport.Receiver target) {
    receiver = target;
  }

  /** Whether this node accepts messages: after its start, and before its stop. */
  boolean isOpen() {
    return receiver != null;
  }

  Transport.@Nullable Receiver receiver() {
    return receiver;
  }

  /**
   * Handles a new stream. Its first message names the peer.
   *
   * @param whenMembers called if the peer is a member of this cluster
   */
  StreamObserver<ExchangeRequest> open(
      StreamObserver<ExchangeResponse> responses, Runnable whenMembers) {
    InboundLink link = new InboundLink(this, context, responses, whenMembers);
    StreamControl stream = context.netty().connections().startingStream();
    if (stream != null) {
      stream.onMemberData(link::onData);
    }
    // With a cancel handler, sending to a peer that has just closed the stream does not throw.
    ((ServerCallStreamObserver<ExchangeResponse>) responses).setOnCancelHandler(link::gone);
    return link;
  }

  /**
   * Accepts a stream as its peer's newest, and ends the previous one.
   *
   * @return the refusal, or null; UNAVAILABLE if the peer should just dial again
   */
  @Nullable Status accept(InboundLink link, Hello hello, Remote sender) {
    NodeId peer = sender.node();

    Status refusal = refusal(hello, sender);
    if (refusal != null) {
      return refusal;
    }
    InboundLink before = current.get(peer);
    if (before != null && before.isNewerThan(hello)) {
      return unfit("a newer stream of node " + peer + " is open");
    }
    current.put(peer, link);
    if (before != null) {
      before.superseded();
    }
    limitGuests();
    context.warnings().warnIfPresent("times of node " + peer, handshake.warning(hello));
    return null;
  }

  private @Nullable Status refusal(Hello hello, Remote sender) {
    String refusal = handshake.refusal(hello, null);
    if (refusal == null) {
      refusal = rivalRefusal(sender);
    }
    Remote holder = dialled.getOrDefault(sender.node(), runningAs(sender.node()));
    if (refusal == null && holder != null && holder.sharesDataWith(sender)) {
      refusal = copyRefusal(holder);
    }
    if (refusal != null) {
      return unfit(refusal);
    }
    // A founder must not form a cluster while it finds out whether this one is its own.
    ClusterId shown = WireBytes.clusterId(hello.getClusterId());
    if (receiver != null
        && shown != null
        && members.isBlank()
        && !members.isMember(sender.node())) {
      receiver.formedClusterSeen(sender.node(), shown);
    }
    return expected.refusal(sender.node(), shown);
  }

  /** Like {@link #accept}, for the Hello of a process that was dialled as that peer. */
  @Nullable Status refusalOfDialled(NodeId peer, Hello hello, Remote reached) {
    String refusal = handshake.refusal(hello, peer);
    if (refusal == null) {
      refusal = rivalRefusal(reached);
    }
    return refusal != null
        ? unfit(refusal)
        : expected.refusalOfDialled(reached, WireBytes.clusterId(hello.getClusterId()));
  }

  /**
   * Sets the process that this node's link to a peer leads to, or null if the link has ended. That
   * process holds the id against copies of its data (safety rule 13.8). A copy that has connected
   * earlier loses its stream: a link tries the configured address first, and carries all replies.
   */
  void dialled(NodeId peer, @Nullable Remote reached) {
    dialled.compute(peer, (node, before) -> reached);
    InboundLink link = current.get(peer);
    if (reached != null && link != null && link.remote().sharesDataWith(reached)) {
      link.refuse(copyRefusal(reached));
    }
  }

  private static String copyRefusal(Remote holder) {
    NodeAddress address = holder.address();
    return "%s: node %s is already running%s; stop the copy, or make it a cluster of its own with kv-server restore"
        .formatted(LinkFailure.COPY, holder.node(), address == null ? "" : " at " + address);
  }

  private static Status unfit(String sentence) {
    return Status.FAILED_PRECONDITION.withDescription(sentence);
  }

  /**
   * Why a process may not use its id, or null: one with a stronger claim is running (safety rule
   * 13.8). A stream that has gone silent protects nothing, so a wiped node soon takes its place.
   */
  private @Nullable String rivalRefusal(Remote process) {
    Remote holder = runningAs(process.node());
    if (holder == null || !holder.outranks(process, members)) {
      return null;
    }
    NodeAddress address = holder.address();
    return "another process is running as node %s%s: each node needs a unique --id"
        .formatted(process.node(), address == null ? "" : " at " + address);
  }

  /** The process whose stream is open under that id and has not gone silent, or null. */
  @Nullable Remote runningAs(NodeId peer) {
    InboundLink link = current.get(peer);
    return link != null && link.isAlive() ? link.remote() : null;
  }

  /** Whether the latest messages under that process's id came from it. */
  boolean hasDeliveredFrom(Remote process) {
    InboundLink link = current.get(process.node());
    return link != null && link.hasDelivered() && link.remote().run() == process.run();
  }

  /** The cluster id in the Hello of the peer's stream, or null. */
  @Nullable ClusterId clusterIdOf(NodeId peer) {
    InboundLink link = current.get(peer);
    return link == null ? null : link.clusterId();
  }

  private void limitGuests() {
    List<InboundLink> guests = links();
    guests.removeIf(link -> members.isMember(link.remote().node()));
    if (guests.size() > PeerSettings.MAX_GUESTS) {
      Collections.min(guests, Comparator.comparingLong(InboundLink::lastUsedNanos)).evicted();
    }
  }

  /**
   * Called when both sides have sent their Hello. This may dial the peer, so it runs in a task of
   * its own: a call that starts inside a gRPC handler is cancelled with the handler's call.
   */
  void opened(Remote sender, Hello hello, @Nullable NodeAddress dialled) {
    context
        .loop()
        .execute(() -> {
          context
              .addresses()
              .heard(sender.node(), sender.addresses(), hello.getConfigurationIndex(), dialled);
          peerHeard.accept(sender);
        });
  }

  /** Why a call beside the stream is refused, or null. A guest must have an open stream. */
  @Nullable String callRefusal(NodeId sender, int addressee, @Nullable ClusterId theirs) {
    NodeId self = context.settings().self();
    if (sender.equals(self) || (!members.isMember(sender) && current.get(sender) == null)) {
      return "node " + sender + " is not a member";
    }
    if (addressee != self.value()) {
      return "the call is for node " + addressee;
    }
    return handshake.clusterRefusal(sender.value(), theirs);
  }

  /** Like {@link #callRefusal}, for calls that a removed node may not make (safety rule 13.16). */
  @Nullable String dataCallRefusal(NodeId sender, int addressee, @Nullable ClusterId theirs) {
    long removedAt = members.removedAt(sender);
    return removedAt > 0
        ? "node " + sender + " was removed at index " + removedAt
        : callRefusal(sender, addressee, theirs);
  }

  /**
   * Called when a stream has ended. If it was its peer's newest, the receiver is told that the link
   * is lost, after the stream's last message.
   */
  void closed(NodeId peer, InboundLink link) {
    if (current.remove(peer, link) && receiver != null) {
      receiver.linkLost(peer);
    }
  }

  void warn(String subject, String sentence) {
    context.warnings().warn(subject, sentence);
  }

  /** Sends the cluster id to every open stream, since it was not known at the Hello. */
  void announce(ClusterId clusterId) {
    for (InboundLink link : links()) {
      link.announce(clusterId);
    }
  }

  /** Ends the streams of peers that cannot read this node's data any more. */
  void checkLevels() {
    for (InboundLink link : links()) {
      link.checkLevel();
    }
  }

  /** Tells the connected nodes whose removal is committed (safety rule 13.10). */
  void notifyRemoved() {
    links().forEach(InboundLink::notifyIfRemoved);
  }

  /** Ends all streams because the node stops. */
  void close() {
    receiver = null;
    for (InboundLink link : links()) {
      link.stopping();
    }
  }

  private List<InboundLink> links() {
    return new ArrayList<>(current.values());
  }
}
