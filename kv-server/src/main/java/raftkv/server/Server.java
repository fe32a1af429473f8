package raftkv.server;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.api.TimeMarks;
import raftkv.boot.Node;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.monitoring.NodeSource;
import raftkv.monitoring.health.BackupStatusFile;
import raftkv.net.NettyLoop;
import raftkv.net.NodeMemory;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.ports.ClientListener;
import raftkv.server.runtime.FatalListener;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.ThreadWorker;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;
import raftkv.storage.wal.WalConfig;
import raftkv.tls.ClusterSecret;

/** A running node: creates all its parts, starts and stops them. */
public final class Server {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  /** The wait for a stop, in case the loop hangs. The node itself gives up a little earlier. */
  static final long STOP_NANOS = ClientListener.DRAIN_NANOS + 300_000_000L;

  private final NodeHost host;
  private final Node node;
  private final HealthFile health;
  private final TimeMarks timeMarks;
  private final Monitoring monitoring;

  /**
   * What a server needs besides its options.
   *
   * @param version the program's version, for logs and status
   * @param seed of the random numbers
   * @param failures called when the node cannot go on
   * @param wallMillis dates tokens and the audit log
   * @param memory what the node may use of the memory of the process
   */
  record Dependencies(
      String version,
      long seed,
      Consumer<NodeFailure> failures,
      LongSupplier wallMillis,
      NodeMemory memory,
      WalConfig wal) {
    long heapBytes() {
      return memory.heapBytes();
    }

    ThreadWorker startWorker(ServerConfig config, String job) {
      return ThreadWorker.start("kv-" + config.self() + "-" + job, fatalListener());
    }

    /** Reports a thread that has died as a failure of the node. */
    FatalListener fatalListener() {
      return (threadName, thrown) -> {
        ExitCode code = ExitCode.INVARIANT;
        if (thrown instanceof StorageFailure storage) {
          code = storage.exitCode();
        } else if (thrown instanceof OutOfMemoryError) {
          code = ExitCode.MEMORY;
        }
        LOG.error("uncaught exception in thread {}: {}", threadName, thrown.toString(), thrown);
        failures.accept(new NodeFailure(code, "thread " + threadName + " failed", thrown));
      };
    }
  }

  private Server(Startup startup, NodeHost host) {
    this.host = host;
    this.node = host.node();
    this.health = startup.health();
    this.timeMarks = startup.timeMarks();
    this.monitoring = startup.monitoring();
  }

  /**
   * Starts a node: opens the directory, reads the log, opens the port, and starts the loop.
   *
   * @param whenLocked called when the data directory is locked and known to be this node's
   * @param whenRepairing called when the port is open but the log is damaged. This method then
   *     returns only after other members have repaired the log
   * @throws StorageFailure if the directory cannot be used
   * @throws StartFailure if the port or the options cannot be used
   */
  static Server start(
      ServerConfig config, Dependencies dependencies, Runnable whenLocked, Runnable whenRepairing) {
    NodeSettings.listenAddress(config);
    NettyLoop.Security security = NodeSettings.security(config);
    ClusterSecret secret = NodeSettings.secret(config);
    Monitoring monitoring =
        Monitoring.open(
            config,
            security == null ? null : security.own(),
            dependencies.version(),
            FileDisk.open(config.dataDirectory(), config.snapshots().diskQuotaBytes()));
    try {
      return start(config, dependencies, whenLocked, whenRepairing, monitoring, secret);
    } catch (StorageFailure | StartFailure failure) {
      monitoring.close();
      throw failure;
    }
  }

  private static Server start(
      ServerConfig config,
      Dependencies dependencies,
      Runnable whenLocked,
      Runnable whenRepairing,
      Monitoring monitoring,
      @Nullable ClusterSecret secret) {
    DataDirectory directory = DataDirectory.open(monitoring.disk, config.self(), LOG::warn);
    whenLocked.run();
    LOG.info(StartupLog.configuration(config, dependencies));
    warnIfOpen(config);
    warnIfUnreachable(config.joining());
    DiskProbe.run(monitoring.disk);
    BackupStatusFile backups = new BackupStatusFile(config.dataDirectory(), LOG::warn);
    monitoring.health.local().backups().resume(backups.read(), backups::write);
    ThreadWorker healthWorker = dependencies.startWorker(config, "health");
    HealthFile health = new HealthFile(config.dataDirectory(), healthWorker, MachineClock::now);
    health.notServing("starting");
    Server server;
    try {
      NodeSettings.checkClientPort(config);
      TimeMarks marks = openTimeMarks(config, directory, healthWorker);
      Startup startup =
          new Startup(
              config, dependencies, directory, health, marks, monitoring, secret, whenRepairing);
      server = new Server(startup, new RealPlatform(startup).open());
    } catch (StorageFailure | StartFailure failure) {
      health.close();
      directory.close();
      throw failure;
    }
    try {
      server.serve();
    } catch (StartFailure failure) {
      server.close();
      throw failure;
    }
    return server;
  }

  private static TimeMarks openTimeMarks(
      ServerConfig config, DataDirectory directory, ThreadWorker worker) {
    TimeMarkFile file =
        new TimeMarkFile(config.dataDirectory(), TimeMarks.CAPACITY, worker, LOG::warn);
    return new TimeMarks(file.load(directory.clusterId()), file, MachineClock::wallMillis);
  }

  private static void warnIfOpen(ServerConfig config) {
    ServerConfig.Secret secret = config.secret();
    if (secret != null && secret.isOptional()) {
      LOG.warn("--cluster-secret-optional: anyone who can connect can act as a member");
    }
    ServerConfig.Tls tls = config.tls();
    if (tls != null) {
      if (tls.isOptional()) {
        LOG.warn(
            "--tls-optional: anyone who connects without TLS has full access unless"
                + " authentication is enabled");
      }
      return;
    }
    if (!new NodeAddress(config.listen(), config.port()).isLoopback()) {
      LOG.warn(
          "no TLS: traffic is unencrypted, and anyone who can reach {} has full access unless"
              + " authentication is enabled",
          config.listen());
    }
  }

  private static void warnIfUnreachable(ServerConfig.Joining joining) {
    if (joining.isRequested()
        && joining.address().isLoopback()
        && joining.contacts().stream().noneMatch(NodeAddress::isLoopback)) {
      LOG.warn(
          "members on other machines cannot reach this node at {}: set --listen or --advertise",
          joining.address());
    }
  }

  /** Changes options of the JVM, so it is only for a node that has the process to itself. */
  void releaseUnusedHeap() {
    HeapRelease.start(host.loop, host.machine::heapBytes);
  }

  /** Read on the loop only. */
  KvStateMachine machine() {
    return host.machine;
  }

  /** Whether no client's call is open, and none holds memory. Called on the loop. */
  boolean holdsNothingForClients() {
    return host.netty.inbound().isIdle() && node.layer().service().budget().usedBytes() == 0;
  }

  /** The requests to this node. */
  Requests requests() {
    return node.requests();
  }

  private void serve() {
    host.listen();
    node.start(host.newClientPort());
    health.follow(host.loop, node.requests());
    timeMarks.follow(host.loop, node.requests());
    monitoring.health.follow(host.statusPoller(node.requests()));
    monitoring.pages.follow(
        new NodeSource(
            node.requests(),
            host.machine,
            timeMarks,
            host.netty.connections(),
            host.api()::watchCount,
            host.netty::certificateEndMillis,
            host.expiringClients::count));
  }

  /**
   * Stops the node: sends the clients away, hands over leadership, answers the current requests,
   * closes the links and then the log, and releases the directory's lock.
   *
   * @return the disk's failure during the stop, or null
   */
  @Nullable NodeFailure stop() {
    CountDownLatch stopped = new CountDownLatch(1);
    node.drain(stopped::countDown);
    host.loop.execute(health::stop);
    host.dismissClients(node::onClientsLeft);
    try {
      if (!stopped.await(STOP_NANOS, TimeUnit.NANOSECONDS)) {
        LOG.warn("stopping although the event loop does not respond");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    close();
    return node.diskFailure();
  }

  /** Ends the threads and closes the files; releases the lock last. */
  void close() {
    host.close();
    timeMarks.flush();
    health.close();
    monitoring.close();
  }
}
