package raftkv.client;

import com.google.protobuf.MessageLite;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.client.session.LeaderMap;
import raftkv.client.session.Sighting;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Runs the requests of one client. Any thread may call {@link #submit} and {@link #close}; all else
 * happens on the loop's thread, which owns the state here and in the pending requests.
 */
final class Engine implements AutoCloseable {
  /** Later than a command line call ends, and early in the life of a service. */
  private static final long WARM_UP_DELAY_NANOS = 500_000_000L;

  /** How long a node that hangs can delay {@link #close}. */
  private static final long PIPELINE_END_NANOS = 500_000_000L;

  /** An outage causes many connection attempts, and a CA bundle can be large. */
  private static final long TLS_RELOAD_NANOS = 1_000_000_000L;

  private final ClientConfig config;
  private final ClientLoop loop;
  private final Contract contract;
  private final @Nullable String tlsServerName;
  private final List<Endpoint> configured;

  /** The discovered endpoints, by their number in the leader map. Removed ones stay, closed. */
  private final Map<Integer, Endpoint> discovered = new HashMap<>();

  private final @Nullable Discovery discovery;
  private final LeaderMap leaders;
  private final LeaderQuestions questions;
  private final Login login;
  private final ClusterCheck cluster;
  private final RandomGenerator random = new SplittableRandom();
  private final SessionPool sessions;
  private final SeenIndex seenIndex;
  private final SharedTimer timer;
  private final Set<PendingRequest<?, ?, ?>> pending = new LinkedHashSet<>();

  private @Nullable ClientTls tls;
  private long tlsReadNanos = System.nanoTime();

  final LocalQueues localQueues = new LocalQueues();
  final KeepAlives keepAlives = new KeepAlives();
  final SleepDetector sleepDetector;

  Engine(ClientConfig config) {
    this(config, false, null, null, System::currentTimeMillis);
  }

  Engine(
      ClientConfig config,
      boolean discovers,
      @Nullable Credentials credentials,
      @Nullable String tlsServerName,
      LongSupplier wallMillis) {
    this.config = config;
    this.tlsServerName = tlsServerName;
    if (config.tls() == null) {
      NodeAddress.checkPlaintext(config.endpoints());
    }
    this.tls = config.tls() == null ? null : ClientTls.read(config.tls());
    this.loop = new ClientLoop(wallMillis); // After the checks, or a failure leaks its selector.
    this.contract = new Contract(loop, config.timeout());
    this.sleepDetector = new SleepDetector(loop);
    this.configured =
        config.endpoints().stream()
            .map(address -> endpointAt(address, Endpoint.Origin.CONFIGURED))
            .toList();
    this.leaders = new LeaderMap(configured.stream().map(Endpoint::toString).toList());
    this.questions = new LeaderQuestions(this);
    this.login = new Login(this, credentials);
    this.cluster = new ClusterCheck(config.endpoints(), credentials != null);
    this.sessions = new SessionPool(this);
    this.seenIndex = new SeenIndex(this);
    this.timer = new SharedTimer(loop, this::wakePending);
    loop.schedule(Engine::warmUp, WARM_UP_DELAY_NANOS);
    this.discovery = discovers ? new Discovery(this, configured) : null;
    if (discovery != null) {
      loop.execute(discovery::startRound);
    }
  }

  /** Loads the classes that the first error needs, on a thread of its own, before there is one. */
  private static void warmUp() {
    Thread thread = new Thread(ErrorReader::warmUp, "kv-client-warm-up");
    thread.setDaemon(true);
    thread.start();
  }

  ClientConfig config() {
    return config;
  }

  ClientLoop loop() {
    return loop;
  }

  Contract contract() {
    return contract;
  }

  LeaderMap leaders() {
    return leaders;
  }

  RandomGenerator random() {
    return random;
  }

  ClusterCheck cluster() {
    return cluster;
  }

  Login login() {
    return login;
  }

  LeaderQuestions questions() {
    return questions;
  }

  /** Returns what a new connection uses, which may be a renewed certificate or CA. */
  @Nullable ClientTls reloadTls() {
    if (tls != null && System.nanoTime() - tlsReadNanos >= TLS_RELOAD_NANOS) {
      tls = tls.renewed(Objects.requireNonNull(config.tls()));
      tlsReadNanos = System.nanoTime();
    }
    return tls;
  }

  @Nullable String tlsServerName() {
    return tlsServerName;
  }

  SessionPool sessions() {
    return sessions;
  }

  SeenIndex seenIndex() {
    return seenIndex;
  }

  /** An endpoint, by its number in the leader map. */
  Endpoint node(int endpoint) {
    return endpoint < configured.size()
        ? configured.get(endpoint)
        : Objects.requireNonNull(discovered.get(endpoint));
  }

  /** The number in the leader map of an endpoint that is in use. */
  int numberOf(Endpoint endpoint) {
    return numbersInUse().filter(number -> node(number) == endpoint).findFirst().orElseThrow();
  }

  private IntStream numbersInUse() {
    return IntStream.iterate(0, leaders::following).limit(leaders.size());
  }

  /** The configured endpoints and the discovered ones that are in use. */
  List<Endpoint> nodesInUse() {
    return numbersInUse().mapToObj(this::node).toList();
  }

  List<Endpoint> configured() {
    return configured;
  }

  @Nullable Discovery discovery() {
    return discovery;
  }

  Endpoint endpointAt(String address, Endpoint.Origin origin) {
    return new Endpoint(this, Address.parse(address), origin);
  }

  /** Starts to send requests to a discovered member. */
  void addEndpoint(int nodeId, Endpoint node) {
    discovered.put(leaders.add(nodeId, node.toString()), node);
  }

  /** Stops using a discovered member. Its requests in flight fail, and are retried elsewhere. */
  void removeEndpoint(int nodeId) {
    node(leaders.remove(nodeId)).close();
  }

  SharedTimer timer() {
    return timer;
  }

  /** Whether there is a listener; without one, no line need be made for each request. */
  boolean isTraced() {
    return config.isTraced();
  }

  void trace(String line) {
    if (isTraced()) {
      contract.callOrLog("the trace listener", () -> config.trace().accept(line));
    }
  }

  /** Starts a request, from any thread. */
  <Q extends MessageLite, A, R> CompletableFuture<R> submit(
      Operation<Q, A, R> operation, CallStyle style) {
    return submit(operation, style, config.timeout());
  }

  /** Starts a request that has a timeout of its own, from any thread. */
  <Q extends MessageLite, A, R> CompletableFuture<R> submit(
      Operation<Q, A, R> operation, CallStyle style, Duration timeout) {
    Reply<R> reply = replyWithin(timeout.toNanos());
    reply.setGivenId(operation.given().requestId());
    contract.admit(() -> launch(operation, style, reply), reply);
    return reply;
  }

  /** Creates the future of a request that may take this long from now. */
  <R> Reply<R> replyWithin(long nanos) {
    return new Reply<>(contract, loop.nowNanos() + nanos);
  }

  /** Starts a request, on the loop. */
  <Q extends MessageLite, A, R> void launch(
      Operation<Q, A, R> operation, CallStyle style, Reply<R> reply) {
    PendingRequest<Q, A, R> request = new PendingRequest<>(this, style, operation, reply);
    if (!loop.isOpen()) {
      request.fail(Contract.closed());
      return;
    }
    pending.add(request);
    request.begin();
  }

  /** Forgets a request that has ended. */
  void remove(PendingRequest<?, ?, ?> request) {
    pending.remove(request);
  }

  private long wakePending(long now) {
    for (PendingRequest<?, ?, ?> request : List.copyOf(pending)) {
      if (request.isUnderWay() && request.wakeNanos() - now <= 0) {
        request.onTimer();
      }
    }
    long pause = SharedTimer.NEVER;
    for (PendingRequest<?, ?, ?> request : pending) {
      pause = Math.min(pause, request.wakeNanos() - now);
    }
    return SharedTimer.pauseFor(pending.size(), pause);
  }

  /**
   * Learns who leads from the header of a response. A retired connection says nothing about the
   * node that its endpoint reaches now.
   */
  void learn(int endpoint, NodeChannel connection, ResponseHeader header) {
    leaders.heard(endpoint);
    cluster.learn(header);
    if (header.getNodeId() != 0) {
      seenIndex.onResponse(header.getAppliedIndex());
    }
    if (discovery != null) {
      discovery.onConfigurationIndex(header.getConfigurationIndex());
    }
    if (!node(endpoint).isCurrent(connection)
        || leaders.knows(endpoint, header.getNodeId(), header.getTerm(), header.getLeaderId())) {
      return;
    }
    learn(
        endpoint,
        new Sighting(
            header.getNodeId(),
            header.getTerm(),
            header.getLeaderId(),
            header.getLeaderEndpoint()));
  }

  /** The same for a refusal. The connection is null if the call was never sent. */
  void learn(int endpoint, @Nullable NodeChannel connection, ErrorReader.ParsedError error) {
    if (discovery != null) {
      discovery.onConfigurationIndex(error.number("configuration_index"));
    }
    if (node(endpoint).isCurrent(connection)) {
      learn(endpoint, error.sighting());
    }
  }

  private void learn(int endpoint, @Nullable Sighting sighting) {
    if (sighting == null || !leaders.learn(endpoint, sighting)) {
      return;
    }
    int leader = leaders.leader();
    String who = leader == LeaderMap.NONE ? "none of the endpoints" : node(leader).toString();
    trace(node(endpoint) + " says: term " + leaders.term() + ", leader " + who);
    for (PendingRequest<?, ?, ?> request : List.copyOf(pending)) {
      request.onLeaderChange();
    }
  }

  @Override
  public void close() {
    contract.close(
        () -> CompletableFuture.allOf(sessions.acknowledge(), endIdlePipelines()), this::stop);
  }

  /** A node counts a stream that ends with its connection as a cancelled call. */
  private CompletableFuture<Void> endIdlePipelines() {
    CompletableFuture<Void> ended =
        CompletableFuture.allOf(
            nodesInUse().stream()
                .map(Endpoint::endIdlePipeline)
                .toArray(CompletableFuture<?>[]::new));
    Runnable unused = loop.schedule(() -> ended.complete(null), PIPELINE_END_NANOS);
    return ended;
  }

  /** Ends all requests, then the connections and the thread. */
  private void stop() {
    sessions.close();
    seenIndex.close();
    login.close();
    List.copyOf(pending).forEach(PendingRequest::onClosed);
    if (discovery != null) {
      discovery.close();
    }
    configured.forEach(Endpoint::close);
    discovered.values().forEach(Endpoint::close);
    loop.close();
  }
}
