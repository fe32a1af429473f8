package raftkv.peers;

import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.errors.Outcome;
import raftkv.net.NettyLoop;
import raftkv.net.RateLimitedLog;
import raftkv.ports.EventLoop;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.Probe;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * The links to the other members, over gRPC. Their calls arrive through {@link #service}, on the
 * port that clients use too. Owned by the loop.
 */
public final class GrpcTransport implements Transport, AutoCloseable {
  private final LinkContext context;
  private final KnownMembers<NodeAddress> members;
  private final Handshake handshake;
  private final InboundLinks inbound;
  private final MemberClient calls;
  private final OutboundLinks outbound;

  /**
   * Creates the links, without dialling.
   *
   * @param clusterId the cluster in this node's identity, or null if it is not known yet
   * @param incarnation of this node's data
   */
  public GrpcTransport(
      PeerSettings settings,
      PeerSecurity security,
      EventLoop loop,
      NettyLoop netty,
      @Nullable ClusterId clusterId,
      Incarnation incarnation) {
    this.members = new KnownMembers<>(settings.founders(), NodeAddress::parse);
    PeerRules rules = new PeerRules(settings.self(), security, netty, this::isSoleMember);
    this.handshake = new Handshake(settings, members, clusterId, rules::requiresAuthentication);
    this.handshake.incarnationKnown(incarnation);
    this.context =
        new LinkContext(
            settings,
            loop,
            netty,
            members,
            settings.addressBook(members),
            new AdvertisedAddresses(settings),
            handshake,
            rules,
            new RateLimitedLog(loop::nowNanos));
    this.calls = new MemberClient(context);
    this.inbound = new InboundLinks(context, new ExpectedCluster(context, calls), this::peerHeard);
    this.outbound = new OutboundLinks(context, inbound, calls);
  }

  /**
   * The service that peers call, to be added to this node's server before it starts. It is a
   * supplier so that {@code server} can pass it on without using gRPC.
   */
  public Supplier<ServerServiceDefinition> service() {
    return new PeerService(context, inbound)::definition;
  }

  @Override
  public void start(Receiver receiver) {
    inbound.start(receiver);
    outbound.start(receiver);
  }

  @Override
  public void send(NodeId to, PeerMessage message) {
    if (handshake.clusterId() == null && members.ids().isEmpty()) {
      // A joiner keeps the cluster id of the first accepted node that it replies to (safety rule
      // 13.6).
      ClusterId shown = inbound.clusterIdOf(to);
      if (shown != null) {
        clusterIdKnown(shown);
      }
    }
    outbound.use(to).link.send(message);
  }

  @Override
  public void clusterIdKnown(ClusterId clusterId) {
    if (clusterId.equals(handshake.clusterId())) {
      return;
    }
    handshake.clusterIdKnown(clusterId);
    outbound.forEach(link -> link.announce(clusterId));
    inbound.announce(clusterId);
  }

  @Override
  public void incarnationKnown(Incarnation incarnation) {
    handshake.incarnationKnown(incarnation);
  }

  @Override
  public void membershipChanged(Membership latest) {
    context.addresses().membershipChanged(latest);
    outbound.followMembers();
    inbound.notifyRemoved();
  }

  @Override
  public void membershipCommitted(Membership committed) {
    members.committed(committed);
    inbound.notifyRemoved();
  }

  @Override
  public SortedMap<NodeId, String> startupAddresses() {
    return context.addresses().startupAddresses();
  }

  @Override
  public @Nullable String reachedAt(NodeId peer) {
    if (peer.equals(context.settings().self())) {
      List<NodeAddress> own = context.addresses().ownReached();
      return own.isEmpty() ? null : own.get(0).toString();
    }
    Remote reached = outbound.remote(peer);
    if (reached == null || !inbound.hasDeliveredFrom(reached)) {
      return null;
    }
    return reached.isAtRecordedAddress(members)
        ? members.recordedText(peer)
        : String.valueOf(reached.address());
  }

  @Override
  public void probe(String address, Consumer<Probe> answer) {
    withAddress(
        address,
        reason -> answer.accept(new Probe.Unanswered(reason)),
        parsed -> calls.probe(parsed, probe -> answer.accept(noted(parsed, probe))));
  }

  private Probe noted(NodeAddress address, Probe probe) {
    if (probe instanceof Probe.Answered found
        && handshake.clusterRefusal(found.node().value(), found.clusterId()) == null) {
      context.addresses().probed(found.node(), address);
    }
    return probe;
  }

  @Override
  public void join(
      String address, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    withAddress(
        address,
        reason -> answer.accept(MemberClient.refused(reason)),
        parsed -> calls.join(parsed, request, timeoutNanos, answer));
  }

  /** Addresses come from operators and other nodes, so a malformed one is no broken invariant. */
  private void withAddress(String text, Consumer<String> ifMalformed, Consumer<NodeAddress> call) {
    NodeAddress address;
    try {
      address = NodeAddress.parse(text);
    } catch (IllegalArgumentException malformed) {
      context.loop().execute(() -> ifMalformed.accept(String.valueOf(malformed.getMessage())));
      return;
    }
    call.accept(address);
  }

  @Override
  public void forwardMemberRequest(
      NodeId to, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    calls.forward(outbound.use(to).link, request, timeoutNanos, answer);
  }

  @Override
  public void requireLevel(int level) {
    handshake.requireLevel(level);
    outbound.forEach(PeerLink::checkLevel);
    inbound.checkLevels();
  }

  @Override
  public void forward(NodeId to, ForwardRequest request, Consumer<Outcome<Written>> answer) {
    outbound.use(to).forwards.forward(request, answer);
  }

  @Override
  public void sendSnapshot(
      NodeId to, long term, SnapshotFile file, SnapshotSource source, Consumer<Delivery> done) {
    outbound.use(to).snapshots.send(term, file, source, done);
  }

  @Override
  public void abandonSnapshot(NodeId to) {
    OutboundLinks.Peer known = outbound.find(to);
    if (known != null) {
      known.snapshots.abandon("given up");
    }
  }

  @Override
  public void fetchLog(NodeId to, LogQuestion question, Consumer<LogPage> answer) {
    outbound.use(to).questions.ask(question, answer);
  }

  @Override
  public String linkState(NodeId peer) {
    OutboundLinks.Peer known = outbound.find(peer);
    return known == null ? "not dialled" : known.link.state();
  }

  @Override
  public long pongAgeNanos(NodeId peer) {
    OutboundLinks.Peer known = outbound.find(peer);
    return known == null ? Long.MAX_VALUE : known.link.pongAgeNanos();
  }

  /**
   * Why authentication cannot be enabled yet, or null if it can: every member must have reported
   * that it authenticates its peers. A sole member has none, and refuses new ones afterwards unless
   * it can authenticate them. Called on the loop.
   */
  public @Nullable String authEnableRefusal() {
    if (members.ids().equals(List.of(context.settings().self()))) {
      return null;
    }
    List<NodeId> open = new ArrayList<>();
    List<NodeId> unknown = new ArrayList<>();
    for (NodeId member : members.ids()) {
      Hello hello = latestHelloOf(member);
      if (hello == null) {
        unknown.add(member);
      } else if (!hello.getRequiresAuthentication()) {
        open.add(member);
      }
    }
    if (!open.isEmpty()) {
      return ("members %s accept unauthenticated peers, which could bypass all permissions: restart"
              + " them with the same --cluster-secret-file, and without --cluster-secret-optional")
          .formatted(open);
    }
    return unknown.isEmpty()
        ? null
        : "members %s are unreachable, so they may accept unauthenticated peers: start or remove them"
            .formatted(unknown);
  }

  private @Nullable Hello latestHelloOf(NodeId member) {
    if (member.equals(context.settings().self())) {
      return handshake.hello(member, 0);
    }
    OutboundLinks.Peer known = outbound.find(member);
    return known == null ? null : known.link.hello();
  }

  private boolean isSoleMember() {
    return handshake.isSoleMember();
  }

  /**
   * Finds the channel of the link to a peer, or null if there is no link. Applied on the loop. It
   * is a function for the same reason as {@link #service}.
   */
  public Function<NodeId, @Nullable Channel> channels() {
    return peer -> {
      OutboundLinks.Peer known = outbound.find(peer);
      return known == null ? null : known.link.channel();
    };
  }

  /** Where a member runs, if it is not found at its recorded address; else null. On the loop. */
  public @Nullable String movedTo(NodeId member) {
    return Objects.toString(outbound.moved.movedTo(member), null);
  }

  /** A member's {@code --advertise}; null if it has none, or was not reached since the start. */
  public @Nullable String advertisedBy(NodeId member) {
    return context.advertised().of(member);
  }

  /** A member's {@code --client-port}; 0 if it has none, or was not reached since the start. */
  public int clientPortOf(NodeId member) {
    return context.advertised().clientPortOf(member);
  }

  /** Closes all links in both directions. Called on the loop. */
  @Override
  public void close() {
    inbound.close();
    outbound.close();
    calls.close();
  }

  private void peerHeard(Remote sender) {
    OutboundLinks.Peer known = outbound.find(sender.node());
    if (known != null) {
      known.link.peerHeard(sender);
    }
  }
}
