package raftkv.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.api.ApiServer;
import raftkv.api.CallMetrics;
import raftkv.api.ClientPort;
import raftkv.api.Endpoints;
import raftkv.api.GuardedMethods;
import raftkv.api.RecentClients;
import raftkv.api.etcd.EtcdServices;
import raftkv.api.json.Gateway;
import raftkv.api.kv.KvServices;
import raftkv.api.kv.StatusPoller;
import raftkv.boot.Node;
import raftkv.boot.Platform;
import raftkv.boot.Platform.Job;
import raftkv.boot.RequestLayer;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.monitoring.health.Observation;
import raftkv.net.NettyLoop;
import raftkv.net.inbound.Relay;
import raftkv.node.contract.Requests;
import raftkv.peers.GrpcTransport;
import raftkv.ports.EventLoop;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StreamHeap;
import raftkv.ports.TokenExpiries;
import raftkv.ports.Transport;
import raftkv.ports.Worker;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.server.runtime.ExecutorEventLoop;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.MachineRandom;
import raftkv.server.runtime.ThreadPool;
import raftkv.server.runtime.ThreadWorker;
import raftkv.service.KvService;
import raftkv.service.UserService;
import raftkv.service.auth.AuthMonitor;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.storage.wal.DamagedLog;
import raftkv.tls.NodeCertificate;

/**
 * What a node or the repair of its log runs on: the event loop, the port, the links to the other
 * members and the worker threads.
 */
final class NodeHost implements Platform.Host {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long CERTIFICATE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Enough for the point reads in flight, and for one list or backup beside them. */
  static final int FETCH_THREADS = 16;

  final NettyLoop netty;
  final ExpiringClients expiringClients = new ExpiringClients();
  final ExecutorEventLoop loop;
  final GrpcTransport transport;
  final KvStateMachine machine;
  final RecentClients recentClients;
  private final Startup startup;
  private final ServerConfig config;
  private final ThreadWorker authWorker;
  private final Map<Job, ThreadWorker> workers = new EnumMap<>(Job.class);
  private final ThreadPool fetchers;
  private @Nullable Node node;
  private @Nullable ApiServer api;
  private @Nullable ClientPort clientPort;
  private @Nullable ThreadWorker portWorker;
  private volatile @Nullable ClientLimit clientLimit;
  private boolean listens;
  private boolean isClosed;

  /**
   * Starts the threads, but does not open the port.
   *
   * @param run a random number by which peers distinguish this host from earlier ones
   * @param lastIndex the end of the log that the machine is about to apply
   */
  NodeHost(
      Startup startup, KvStateMachine machine, Incarnation incarnation, long run, long lastIndex) {
    Server.Dependencies dependencies = startup.dependencies();
    this.startup = startup;
    this.config = startup.config();
    this.machine = machine;
    this.netty =
        new NettyLoop(
            "kv-" + config.self() + "-loop", NodeSettings.security(config), dependencies.memory());
    this.loop = new ExecutorEventLoop(netty.executor(), dependencies.fatalListener());
    this.recentClients =
        new RecentClients(loop, MemoryPlan.recentClients(dependencies.heapBytes()));
    this.authWorker = dependencies.startWorker(config, "auth");
    this.fetchers =
        new ThreadPool(
            "kv-" + config.self() + "-fetch", FETCH_THREADS, dependencies.fatalListener());
    for (Job job : EnumSet.complementOf(EnumSet.of(Job.FETCH))) {
      String name = job.name().toLowerCase(Locale.ROOT).replace('_', '-');
      workers.put(job, dependencies.startWorker(config, name));
    }
    this.transport =
        new GrpcTransport(
            NodeSettings.peerSettings(startup, machine.newestLevel(), run),
            NodeSettings.peerSecurity(startup, machine, lastIndex),
            loop,
            netty,
            startup.directory().clusterId(),
            incarnation);
    netty.intercept(startup.monitoring().calls.peers.interceptor());
    monitorCertificates();
  }

  private void monitorCertificates() {
    ServerConfig.Tls tls = config.tls();
    NodeCertificate used = netty.certificate();
    if (tls != null && used != null) {
      CertificateWatch files =
          new CertificateWatch(
              () -> tls.files().read(config.self(), config.joining().address().host()),
              used,
              this::renew,
              MachineClock::wallMillis);
      loop.execute(() -> checkCertificates(files));
    }
  }

  private void checkCertificates(CertificateWatch files) {
    worker(Job.SNAPSHOT).execute(files::check);
    worker(Job.SNAPSHOT).execute(netty::closeUntrusted);
    expiringClients.check(netty.takeClientCertificates(), MachineClock.wallMillis());
    loop.schedule(() -> checkCertificates(files), CERTIFICATE_CHECK_NANOS);
  }

  private void renew(NodeCertificate own) {
    netty.renew(own);
    startup.monitoring().renew(own);
  }

  @Override
  public EventLoop loop() {
    return loop;
  }

  @Override
  public Transport transport() {
    return transport;
  }

  @Override
  public Worker worker(Job job) {
    return job == Job.FETCH ? fetchers : thread(job);
  }

  @Override
  public long connectionHeapBytes() {
    ClientLimit limit = clientLimit;
    return limit == null ? 0 : limit.usedBytes() + streamHeap().usedBytes();
  }

  @Override
  public StreamHeap streamHeap() {
    return netty.inbound().streamHeap();
  }

  private ThreadWorker thread(Job job) {
    return Objects.requireNonNull(workers.get(job));
  }

  @Override
  public void repairs(DamagedLog log, RequestLayer layer) {
    TokenExpiries none = new TokenExpiries(config.tokenTtl(), startup.dependencies().wallMillis());
    api = newApi(layer, none, () -> RebuildMonitor.Phase.EMPTY);
    listen();
    startup.health().follow(loop, layer.requests());
    startup.whenRepairing().run();
  }

  @Override
  public void opened(Node opened, DurableState found) {
    node = opened;
    RebuildMonitor monitor = new RebuildMonitor(machine, found, opened.isPartial(), loop);
    monitor.start(opened.requests(), startup.secret() != null || netty.usesNodeCertificates());
    api = newApi(opened.layer(), opened.tokenExpiries(), monitor::phase);
  }

  boolean hasNode() {
    return node != null;
  }

  Node node() {
    return Objects.requireNonNull(node);
  }

  ApiServer api() {
    return Objects.requireNonNull(api);
  }

  /** Creates the server that passes gRPC and JSON calls to this layer. */
  private ApiServer newApi(
      RequestLayer layer, TokenExpiries tokens, Supplier<RebuildMonitor.Phase> rebuild) {
    Requests requests = layer.requests();
    Monitoring monitoring = startup.monitoring();
    var builder = netty.server(NodeSettings.listenAddress(config));
    ApiServer created =
        new ApiServer(
            monitoring.calls.counting(builder),
            transport.service(),
            apiNode(requests),
            services(layer, tokens, rebuild),
            List.of(
                KvServices::of,
                (server, shared) -> EtcdServices.of(server, shared, config.etcdVersion())));
    netty.inbound().refuseEarly(EtcdServices.earlyRefusal(created.shedding(), monitoring.calls));
    netty
        .inbound()
        .refuseAfterPause(EtcdServices.pausedRefusal(monitoring.calls, created.refusals()));
    netty.serveHttp(startup.dependencies().wallMillis(), gateway(created.methods(), requests));
    return created;
  }

  private Gateway gateway(GuardedMethods methods, Requests requests) {
    Monitoring monitoring = startup.monitoring();
    return new Gateway(
        new Gateway.Node(
            methods,
            requests,
            netty.inbound(),
            worker(Job.READ),
            monitoring.calls,
            monitoring.apiPortPages,
            config.etcdVersion()));
  }

  /** Creates the client port, for the node to open. Null if there is none. */
  @Nullable ClientPort newClientPort() {
    ServerConfig.ClientPort options = config.clientPort();
    if (options == null) {
      return null;
    }
    Requests requests = node().requests();
    ApiServer.Node forClients =
        apiNode(
            requests,
            endpoints().withClientPorts(transport::clientPortOf),
            options.shedsWithoutLeader());
    GuardedMethods methods = api().methodsForClients(forClients);
    Relay relay = netty.startIoThreads("kv-" + config.self() + "-io");
    var address =
        new InetSocketAddress(NodeSettings.listenAddress(config).getAddress(), options.number());
    var builder =
        startup
            .monitoring()
            .calls
            .counting(netty.clientServer(address, gateway(methods, requests)));
    var sockets = new ClientPort.Sockets(builder, relay, netty::dismissClientPort);
    portWorker = startup.dependencies().startWorker(config, "port");
    clientPort = new ClientPort(forClients, methods, sockets, portWorker);
    return clientPort;
  }

  /** Closes both listeners, and sends the clients away. The task runs when all have left. */
  void dismissClients(Runnable whenLeft) {
    if (clientPort != null) {
      clientPort.stop();
    }
    loop.execute(() -> {
      // GOAWAY goes first, so that clients resume their streams elsewhere.
      netty.dismissClients(whenLeft);
      api().drain();
    });
  }

  private Endpoints endpoints() {
    return NodeSettings.endpoints(config, transport::advertisedBy);
  }

  private ApiServer.Node apiNode(Requests requests) {
    return apiNode(requests, endpoints(), false);
  }

  private ApiServer.Node apiNode(
      Requests requests, Endpoints endpoints, boolean shedsWithoutLeader) {
    String version = startup.dependencies().version();
    Monitoring monitoring = startup.monitoring();
    return new ApiServer.Node(
        requests,
        machine,
        loop,
        netty.connections(),
        netty.callers(),
        endpoints,
        maxElectionTimeoutNanos(),
        version,
        startup.timeMarks(),
        new DiagnosticTexts(config, startup.dependencies(), monitoring.pages::metricsText),
        netty::certificateEndMillis,
        monitoring.health,
        shedsWithoutLeader);
  }

  private long maxElectionTimeoutNanos() {
    return TimeUnit.MILLISECONDS.toNanos(config.times().electionTimeoutMaxMs());
  }

  /** Polls the members' status over the links to them. */
  Observation.Source statusPoller(Requests requests) {
    return new StatusPoller(
        apiNode(requests),
        transport.channels(),
        transport::movedTo,
        startup.monitoring().calls.peers);
  }

  private ApiServer.Services services(
      RequestLayer layer, TokenExpiries tokens, Supplier<RebuildMonitor.Phase> rebuild) {
    KvService data = layer.service();
    data.activity().logSlowRequests(config.slowRequestMs() * 1_000_000L, LOG::info);
    Authenticator authenticator =
        new Authenticator(
            machine,
            rebuild,
            loop,
            authWorker,
            new AuditFile(config.dataDirectory(), AuditFile.MAX_BYTES, LOG::warn),
            tokens,
            MachineRandom.secure());
    authenticator.audit().logWritesTo(config.auditPrefixes());
    boolean requiresTls = NodeSettings.requiresTls(config);
    layer.requests().onChange(new AuthMonitor(machine, requiresTls)::onChange);
    UserService users = new UserService(data, machine, authenticator, transport::authEnableRefusal);
    return new ApiServer.Services(
        data, layer.watches(), layer.locks(), users, authenticator, recentClients);
  }

  /**
   * Opens the port.
   *
   * @throws StartFailure if it cannot be used
   */
  void listen() {
    clientLimit = ClientLimit.start(this, startup);
    CallMetrics calls = startup.monitoring().calls;
    calls.register(api());
    calls.setWarmingUp(true);
    netty.beginWarmUp();
    try {
      String host = NodeAddress.isWildcard(config.listen()) ? Addresses.LOOPBACK : config.listen();
      api().start(netty.channelTo(config.self(), new NodeAddress(host, config.port())));
      calls.setWarmingUp(false);
      netty.endWarmUp();
      listens = true;
    } catch (IOException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new StartFailure(
          ExitCode.UNAVAILABLE,
          "port "
              + config.port()
              + " on "
              + config.listen()
              + " cannot be used: "
              + Causes.message(cause));
    }
  }

  /** Closes the links to the other members, the port and the log, and ends the threads. */
  @Override
  public void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    netty.cutOffClients();
    if (clientPort != null && portWorker != null) {
      clientPort.stop();
      portWorker.close();
    }
    if (listens) {
      loop.execute(transport::close);
      api().stop();
    }
    loop.close();
    thread(Job.SNAPSHOT).close();
    thread(Job.READ).close();
    thread(Job.LOAD).close();
    fetchers.close();
    authWorker.close();
    netty.close();
    thread(Job.LOG_READ).close();
    if (node != null) {
      node.log().close();
    }
    thread(Job.FILE).close();
    thread(Job.DISK).close();
  }
}
