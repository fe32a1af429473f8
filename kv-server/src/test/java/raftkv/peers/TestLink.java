package raftkv.peers;

import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.net.NettyLoop;
import raftkv.net.inbound.AbortableCalls;
import raftkv.ports.FormatLevel;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.server.runtime.ExecutorEventLoop;

/** The transport of one node on loopback sockets. Puts everything that it receives into a queue. */
final class TestLink implements AutoCloseable, Transport.Receiver {
  static final long PATIENCE_SECONDS = 20;
  static final long HEAP_BYTES = 1 << 30;
  static final PeerSettings.Limits LIMITS =
      limits(
          PeerSettings.Limits.DEFAULT.snapshotBytesPerSecond(),
          PeerSettings.Limits.DEFAULT.snapshotPatienceNanos());

  final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  final BlockingQueue<PeerMessage> messages = new LinkedBlockingQueue<>();
  final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  final AtomicInteger arrivals = new AtomicInteger();
  final ExecutorEventLoop loop;
  final GrpcTransport transport;
  volatile Consumer<Consumer<Outcome<Written>>> onForward =
      answer -> answer.accept(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
  volatile Transport.@Nullable ForwardRequest forwarded;
  volatile Consumer<Consumer<SnapshotAnswer>> onSnapshot =
      answer -> answer.accept(new SnapshotAnswer.Declined("not expected"));

  /** The response to joins and membership requests. */
  volatile Consumer<Consumer<Outcome<Bytes>>> onMemberRequest =
      answer -> answer.accept(Outcome.of(Bytes.wrap(new byte[] {42})));

  /** What has arrived about the membership; kept apart from the events of the links. */
  final BlockingQueue<String> notices = new LinkedBlockingQueue<>();

  private final NettyLoop netty;
  private final Server server;

  TestLink(PeerSettings settings, int port, @Nullable ClusterId clusterId) {
    this(settings, port, clusterId, null, Secrets.NONE);
  }

  TestLink(
      PeerSettings settings,
      int port,
      @Nullable ClusterId clusterId,
      NettyLoop.@Nullable Security security,
      PeerSecurity peers) {
    netty = new NettyLoop("kv-" + settings.self() + "-loop", security);
    loop = new ExecutorEventLoop(netty.executor(), (thread, failure) -> failures.add(failure));
    transport = new GrpcTransport(settings, peers, loop, netty, clusterId, new Incarnation(7, 7));
    ServerBuilder<?> builder =
        netty.server(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)).get();
    try {
      server =
          builder
              .intercept(new AbortableCalls())
              .addService(transport.service().get())
              .build()
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The default limits, with timeouts that outlast the pauses of a busy machine. */
  static PeerSettings.Limits limits(long snapshotBytesPerSecond, long snapshotPatienceNanos) {
    PeerSettings.Limits usual = PeerSettings.Limits.DEFAULT;
    return new PeerSettings.Limits(
        usual.inboundMessageBytes(),
        usual.queuedBytes(),
        TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS),
        usual.redialNanos(),
        usual.slowRedialNanos(),
        usual.pingNanos(),
        1_000,
        usual.snapshotPieceBytes(),
        snapshotBytesPerSecond,
        snapshotPatienceNanos);
  }

  static PeerSettings settings(int self, long run, Map<Integer, Integer> peerPorts) {
    return settings(self, run, peerPorts, LIMITS);
  }

  static PeerSettings settings(
      int self, long run, Map<Integer, Integer> peerPorts, PeerSettings.Limits limits) {
    return settings(self, run, peerPorts, limits, FormatLevel.SERVED.number());
  }

  /** The settings of a program that knows the levels of the state up to that one. */
  static PeerSettings settings(
      int self,
      long run,
      Map<Integer, Integer> peerPorts,
      PeerSettings.Limits limits,
      int newestLevel) {
    TreeMap<NodeId, NodeAddress> peers = new TreeMap<>();
    peerPorts.forEach((id, port) -> peers.put(new NodeId(id), new NodeAddress("127.0.0.1", port)));
    peers.put(new NodeId(self), new NodeAddress("127.0.0.1", 1));
    return new PeerSettings(
        new NodeId(self),
        peers,
        null,
        0,
        List.of(),
        List.copyOf(peers.keySet()),
        run,
        "test",
        newestLevel,
        HEAP_BYTES,
        150_000_000,
        300_000_000,
        50_000_000,
        limits);
  }

  /** The answer to peers that have lost log entries. */
  volatile Function<LogQuestion, LogPage> pages = question -> new LogPage.NoAnchor();

  LogPage fetchLog(int from, LogQuestion question) throws Exception {
    CompletableFuture<LogPage> page = new CompletableFuture<>();
    loop.execute(() -> transport.fetchLog(new NodeId(from), question, page::complete));
    return page.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  TestLink start() {
    loop.execute(() -> transport.start(this));
    return this;
  }

  <T> T onLoop(Supplier<T> task) throws Exception {
    CompletableFuture<T> result = new CompletableFuture<>();
    loop.execute(() -> result.complete(task.get()));
    return result.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  /** Makes a call on the loop, and waits for its answer. */
  <T> T await(Consumer<Consumer<T>> call) throws Exception {
    CompletableFuture<T> answer = new CompletableFuture<>();
    loop.execute(() -> call.accept(answer::complete));
    return answer.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  @Nullable String nextNotice() throws InterruptedException {
    return notices.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  void send(int to, PeerMessage message) {
    loop.execute(() -> transport.send(new NodeId(to), message));
  }

  String linkState(int peer) throws Exception {
    return onLoop(() -> transport.linkState(new NodeId(peer)));
  }

  long pongAgeNanos(int peer) throws Exception {
    return onLoop(() -> transport.pongAgeNanos(new NodeId(peer)));
  }

  @Nullable String nextEvent() throws InterruptedException {
    return events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  @Nullable PeerMessage nextMessage() throws InterruptedException {
    return messages.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void received(NodeId from, PeerMessage message, int sizeBytes) {
    messages.add(message);
  }

  @Override
  public void arriving(NodeId from) {
    arrivals.incrementAndGet();
  }

  @Override
  public void linkLost(NodeId peer) {
    events.add("lost " + peer);
  }

  @Override
  public void linkEstablished(NodeId peer) {
    events.add("established " + peer);
  }

  @Override
  public void forwarded(
      NodeId from, Transport.ForwardRequest request, Consumer<Outcome<Written>> answer) {
    forwarded = request;
    onForward.accept(answer);
  }

  @Override
  public void snapshotOffered(
      NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
    events.add("offered " + from + "@" + term + " " + file);
    onSnapshot.accept(answer);
  }

  @Override
  public void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
    answer.accept(pages.apply(question));
  }

  @Override
  public void joinRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
    notices.add("join of " + from + ", " + request.length() + " bytes");
    onMemberRequest.accept(answer);
  }

  @Override
  public void memberRequested(NodeId from, Bytes request, Consumer<Outcome<Bytes>> answer) {
    notices.add("request of " + from + ", " + request.length() + " bytes");
    onMemberRequest.accept(answer);
  }

  @Override
  public void removedAt(NodeId from, long index) {
    notices.add("removed at " + index + ", says " + from);
  }

  @Override
  public void formedClusterSeen(NodeId from, ClusterId clusterId) {
    notices.add("formed cluster of " + from);
  }

  @Override
  public void refusedAsCopy(String reason) {
    notices.add(reason);
  }

  /** Frees the port, and tells peers to make new calls on another connection. Streams go on. */
  void stopListening() {
    server.shutdown();
  }

  /** Closes everything at once, like a killed process. */
  @Override
  public void close() {
    loop.execute(transport::close);
    loop.close();
    server.shutdownNow();
    netty.close();
  }
}
