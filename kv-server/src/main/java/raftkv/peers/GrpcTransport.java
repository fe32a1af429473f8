package raftkv.peers;

import io.grpc.ManagedChannel;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.ports.EventLoop;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.Outcome;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.FetchLogRequest;
import raftkv.proto.raft.v1.InstallSnapshotRequest;
import raftkv.proto.raft.v1.InstallSnapshotResponse;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/**
 * The links to the other members, over gRPC. Their calls arrive through {@link #service}, on the
 * port that clients use too. Owned by the event loop, except {@link #service}.
 */
public final class GrpcTransport implements Transport, AutoCloseable {
  private final PeerSettings settings;
  private final EventLoop loop;
  private final NettyLoop netty;
  private final Handshake handshake;
  private final RateLimitedLog warnings;
  private final InboundLinks inbound;
  private final ForwardServer forwardServer;
  private final SnapshotServer snapshotServer;
  private final FetchLogServer fetchLogServer;

  /** Empty until the start. */
  private final SortedMap<NodeId, Peer> peers = new TreeMap<>();

  /** The outgoing link to a peer, and the clients that use it. */
  private record Peer(
      PeerLink link, ForwardClient forwards, SnapshotClient snapshots, FetchLogClient questions) {}

  /**
   * Creates the links, without dialling.
   *
   * @param clusterId the cluster in this node's identity, or null if it is not known yet
   * @param incarnation of this node's data, which peers log
   */
  public GrpcTransport(
      PeerSettings settings,
      EventLoop loop,
      NettyLoop netty,
      @Nullable ClusterId clusterId,
      Incarnation incarnation) {
    this.settings = settings;
    this.loop = loop;
    this.netty = netty;
    this.handshake = new Handshake(settings, clusterId);
    this.handshake.incarnationKnown(incarnation);
    this.warnings = new RateLimitedLog(loop::nowNanos);
    this.inbound =
        new InboundLinks(
            settings, handshake, warnings, peer -> loop.execute(() -> peerHeard(peer)));
    this.forwardServer = new ForwardServer(loop, handshake, inbound);
    this.snapshotServer = new SnapshotServer(settings, handshake, inbound);
    this.fetchLogServer = new FetchLogServer(handshake, inbound);
  }

  /**
   * The service that peers call, to be added to this node's server before it starts. It is a
   * supplier so that {@code server} can pass it on without using gRPC.
   */
  public Supplier<ServerServiceDefinition> service() {
    return this::definition;
  }

  private ServerServiceDefinition definition() {
    SenderCheck senders = new SenderCheck(netty.callers(), warnings);
    return ServerServiceDefinition.builder(PeerMethods.SERVICE)
        .addMethod(
            PeerMethods.EXCHANGE,
            senders.before(
                (call, headers) ->
                    ServerCalls.<ExchangeRequest, ExchangeResponse>asyncBidiStreamingCall(
                            responses -> inbound.open(responses, () -> markAsMember(call)))
                        .startCall(call, headers),
                frame -> frame.hasHello() ? frame.getHello().getSender() : SenderCheck.UNNAMED))
        .addMethod(
            PeerMethods.FORWARD,
            senders.before(
                ServerCalls.asyncBidiStreamingCall(forwardServer::open),
                raftkv.proto.raft.v1.ForwardRequest::getSender))
        .addMethod(
            PeerMethods.INSTALL_SNAPSHOT,
            senders.before(
                (call, headers) ->
                    ServerCalls
                        .<InstallSnapshotRequest, InstallSnapshotResponse>asyncBidiStreamingCall(
                            responses -> snapshotServer.open(responses, () -> markAsMember(call)))
                        .startCall(call, headers),
                frame -> frame.hasOffer() ? frame.getOffer().getSender() : SenderCheck.UNNAMED))
        .addMethod(
            PeerMethods.FETCH_LOG,
            senders.before(
                ServerCalls.asyncUnaryCall(fetchLogServer::fetch), FetchLogRequest::getSender))
        .build();
  }

  private void markAsMember(ServerCall<?, ?> call) {
    netty.markAsMember(call.getAttributes());
  }

  @Override
  public void start(Receiver receiver) {
    Check.that(peers.isEmpty(), "links are started once");
    settings.peers().forEach((peer, address) -> peers.put(peer, peer(peer, address, receiver)));
    inbound.start(receiver);
    for (Peer peer : peers.values()) {
      peer.link().dial();
    }
  }

  private Peer peer(NodeId peer, NodeAddress address, Receiver receiver) {
    PeerSettings.Limits limits = settings.limits();
    Supplier<ManagedChannel> channels =
        netty.channelsTo(peer, address, limits, () -> linkState(peer).equals(Transport.CONNECTED));
    PeerLink link = new PeerLink(peer, loop, handshake, channels, limits, receiver, warnings);
    return new Peer(
        link,
        new ForwardClient(settings.self(), peer, loop, handshake, link),
        new SnapshotClient(settings.self(), peer, loop, channels, link, limits),
        new FetchLogClient(settings.self(), peer, loop, handshake, link));
  }

  @Override
  public void send(NodeId to, PeerMessage message) {
    peer(to).link().send(message);
  }

  @Override
  public void clusterIdKnown(ClusterId clusterId) {
    ClusterId before = handshake.clusterId();
    if (clusterId.equals(before)) {
      return;
    }
    handshake.clusterIdKnown(clusterId);
    for (Peer peer : peers.values()) {
      peer.link().announce(clusterId);
    }
    inbound.announce(clusterId);
  }

  @Override
  public void requireLevel(int level) {
    handshake.requireLevel(level);
    for (Peer peer : peers.values()) {
      peer.link().checkLevel();
    }
    inbound.checkLevels();
  }

  @Override
  public void forward(NodeId to, ForwardRequest request, Consumer<Outcome<Written>> answer) {
    peer(to).forwards().forward(request, answer);
  }

  @Override
  public void sendSnapshot(
      NodeId to, long term, SnapshotFile file, SnapshotSource source, Consumer<Boolean> done) {
    peer(to).snapshots().send(term, file, source, done);
  }

  @Override
  public void abandonSnapshot(NodeId to) {
    peer(to).snapshots().abandon("given up");
  }

  @Override
  public void fetchLog(NodeId to, LogQuestion question, Consumer<LogPage> answer) {
    peer(to).questions().ask(question, answer);
  }

  @Override
  public String linkState(NodeId peer) {
    Peer known = peers.get(peer);
    return known == null ? "not dialled" : known.link().state();
  }

  /** Closes all links in both directions. Called on the loop. */
  @Override
  public void close() {
    inbound.close();
    for (Peer peer : peers.values()) {
      peer.link().close();
    }
  }

  private void peerHeard(NodeId peer) {
    Peer known = peers.get(peer);
    if (known != null) {
      known.link().peerHeard();
    }
  }

  private Peer peer(NodeId to) {
    Peer known = peers.get(to);
    if (known == null) {
      throw new IllegalArgumentException(
          "node " + to + " is not a peer, or the transport was not started");
    }
    return known;
  }
}
