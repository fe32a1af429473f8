package raftkv.server;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.address.NodeAddress;
import raftkv.api.ApiServer;
import raftkv.api.CallMetrics;
import raftkv.api.etcd.EtcdServices;
import raftkv.api.json.Gateway;
import raftkv.api.kv.KvServices;
import raftkv.api.kv.StatusPoller;
import raftkv.health.Observation;
import raftkv.net.NettyLoop;
import raftkv.node.contract.Requests;
import raftkv.peers.GrpcTransport;
import raftkv.ports.Causes;
import raftkv.ports.ExitCode;
import raftkv.ports.FenceStore;
import raftkv.ports.SnapshotStore;
import raftkv.ports.ValueStore;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.server.runtime.ExecutorEventLoop;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.MachineRandom;
import raftkv.server.runtime.ThreadWorker;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.UserService;
import raftkv.service.auth.AuthMonitor;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.snapshot.WriteThrottle;
import raftkv.storage.values.FileValueStore;
import raftkv.tls.NodeCertificate;

/**
 * What both a {@link Server} and a {@link HealingServer} run on: the event loop, the port, the
 * links to the other members and the threads for snapshots and large reads.
 */
final class NodeHost implements AutoCloseable {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long CERTIFICATE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

  final NettyLoop netty;
  final ExecutorEventLoop loop;
  final GrpcTransport transport;
  final KvStateMachine machine;
  final ValueStore values;
  private final Startup startup;
  private final ServerConfig config;
  private final ThreadWorker snapshotWorker;
  private final ThreadWorker readWorker;
  private final ThreadWorker loadWorker;
  private final ThreadWorker authWorker;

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
    this.netty = new NettyLoop("kv-" + config.self() + "-loop", NodeSettings.security(config));
    this.loop = new ExecutorEventLoop(netty.executor(), dependencies.fatalListener());
    this.snapshotWorker = dependencies.startWorker(config, "snapshot");
    this.readWorker = dependencies.startWorker(config, "read");
    this.loadWorker = dependencies.startWorker(config, "load");
    this.authWorker = dependencies.startWorker(config, "auth");
    this.values = new FileValueStore(startup.directory().values(), loadWorker);
    this.transport =
        new GrpcTransport(
            NodeSettings.peerSettings(config, dependencies.version(), machine.newestLevel(), run),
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
    snapshotWorker.execute(files::check);
    snapshotWorker.execute(netty::closeUntrusted);
    loop.schedule(() -> checkCertificates(files), CERTIFICATE_CHECK_NANOS);
  }

  private void renew(NodeCertificate own) {
    netty.renew(own);
    startup.monitoring().renew(own);
  }

  SnapshotStore snapshots(List<StoredSnapshot> stored) {
    return new FileSnapshotStore(
        startup.directory().values(),
        snapshotWorker,
        WriteThrottle.of(loop),
        new FileSnapshotStore.Readers(machine::reader, machine::checker),
        stored,
        LOG::warn);
  }

  /** Starts to track how far the node has rebuilt its state from what it found on disk. */
  RebuildMonitor monitor(Requests requests, DurableState found, FenceStore fences) {
    RebuildMonitor monitor = new RebuildMonitor(machine, found, fences.isPartial(), loop);
    monitor.start(requests, startup.secret() != null || netty.usesNodeCertificates());
    return monitor;
  }

  /** Creates the server that passes gRPC and JSON calls to these requests. */
  ApiServer api(Requests requests, Supplier<RebuildMonitor.Phase> rebuild) {
    Monitoring monitoring = startup.monitoring();
    var builder = netty.server(NodeSettings.listenAddress(config));
    ApiServer api =
        new ApiServer(
            monitoring.calls.counting(builder),
            transport.service(),
            node(requests),
            services(requests, rebuild),
            List.of(KvServices::of, EtcdServices::of));
    netty.serveHttp(
        new Gateway(
            new Gateway.Node(
                api.methods(),
                requests,
                netty.inbound(),
                readWorker,
                monitoring.calls,
                monitoring.clientPortPages)));
    return api;
  }

  private ApiServer.Node node(Requests requests) {
    String version = startup.dependencies().version();
    Monitoring monitoring = startup.monitoring();
    return new ApiServer.Node(
        requests,
        machine,
        loop,
        netty.connections(),
        netty.callers(),
        NodeSettings.endpoints(config),
        TimeUnit.MILLISECONDS.toNanos(config.times().electionTimeoutMaxMs()),
        version,
        new DiagnosticTexts(config, version, monitoring.pages::metricsText),
        netty::certificateEndMillis,
        monitoring.health);
  }

  /** Polls the members' status over the links to them. */
  Observation.Source statusPoller(Requests requests) {
    return new StatusPoller(node(requests), transport.channels(), startup.monitoring().calls.peers);
  }

  private ApiServer.Services services(Requests requests, Supplier<RebuildMonitor.Phase> rebuild) {
    KvService data = service(requests);
    Authenticator authenticator =
        new Authenticator(
            machine,
            rebuild,
            loop,
            authWorker,
            new AuditFile(config.dataDirectory(), AuditFile.MAX_BYTES, LOG::warn),
            startup.dependencies().wallMillis(),
            MachineRandom.secure());
    boolean requiresTls = NodeSettings.endpoints(config).requireTls();
    requests.onChange(new AuthMonitor(machine, requiresTls)::onChange);
    UserService users = new UserService(data, machine, authenticator, transport::authEnableRefusal);
    return new ApiServer.Services(data, users, authenticator);
  }

  /** Responses get half of the direct memory. Requests, peers and the log share the rest. */
  private KvService service(Requests requests) {
    OutboundBudget budget =
        new OutboundBudget(loop, OutboundBudget.Limits.of(NettyLoop.directMemoryBytes() / 2));
    return new KvService(
        requests,
        machine,
        loop,
        budget,
        new KvService.Reads(values, readWorker, KvService.READ_WORK_PER_TURN));
  }

  /**
   * Opens the port.
   *
   * @throws StartFailure if it cannot be used
   */
  void listen(ApiServer api) {
    ClientLimit.start(this, config.peers().size(), startup.directory().values());
    CallMetrics calls = startup.monitoring().calls;
    calls.register(api);
    calls.setWarmingUp(true);
    try {
      String host = NodeAddress.isWildcard(config.listen()) ? Addresses.LOOPBACK : config.listen();
      api.start(netty.channelTo(config.self(), new NodeAddress(host, config.port())));
      calls.setWarmingUp(false);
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

  /** Closes the links to the other members, and the port. */
  void disconnect(ApiServer api) {
    loop.execute(transport::close);
    api.stop();
  }

  @Override
  public void close() {
    loop.close();
    snapshotWorker.close();
    readWorker.close();
    loadWorker.close();
    authWorker.close();
    netty.close();
  }
}
