package raftkv.server;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.admin.http.NodeSource;
import raftkv.api.ApiServer;
import raftkv.net.NettyLoop;
import raftkv.node.NodeAssembly;
import raftkv.node.RaftRuntime;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.recovery.RepairSources;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.EventLoop;
import raftkv.ports.ExitCode;
import raftkv.ports.FenceStore;
import raftkv.ports.LogStore;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StorageFailure;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.Xoshiro256;
import raftkv.server.runtime.FatalListener;
import raftkv.server.runtime.MachineClock;
import raftkv.server.runtime.MachineRandom;
import raftkv.server.runtime.ThreadWorker;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileDisk;
import raftkv.storage.FileFenceStore;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;
import raftkv.storage.wal.WalConfig;
import raftkv.storage.wal.WalTimer;
import raftkv.tls.ClusterSecret;

/** A running node: creates all its parts, starts and stops them. */
public final class Server {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  /** The time for answering requests at a stop; the node itself takes at most one second. */
  private static final long DRAIN_MILLIS = 1_200;

  private final NodeHost host;
  private final EventLoop loop;
  private final ThreadWorker diskWorker;
  private final ThreadWorker logReadWorker;
  private final ThreadWorker fileWorker;
  private final LogStore log;
  private final RaftRuntime runtime;
  private final ApiServer api;
  private final HealthFile health;
  private final Monitoring monitoring;

  /**
   * What a server needs besides its options.
   *
   * @param version the program's version, for logs and status
   * @param seed of the random numbers
   * @param failures called when the node cannot go on
   * @param wallMillis dates tokens and the audit log
   */
  record Dependencies(
      String version, long seed, Consumer<NodeFailure> failures, LongSupplier wallMillis) {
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

  /** The log's clock and timer, which are the loop's. */
  private record LoopTimer(EventLoop loop) implements WalTimer {
    @Override
    public long nowNanos() {
      return loop.nowNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      loop.execute(() -> loop.schedule(task, delayNanos));
    }
  }

  /** What was read from this node's log and snapshots. */
  private record Storage(
      RecoveredLog recovered,
      DurableState durable,
      KvStateMachine machine,
      List<StoredSnapshot> snapshots) {
    Incarnation incarnation() {
      return recovered.hardState().incarnation();
    }

    long lastIndex() {
      return durable.base().index() + durable.entries().size();
    }
  }

  private Server(Startup startup, Storage storage) {
    ServerConfig config = startup.config();
    Dependencies dependencies = startup.dependencies();
    KvStateMachine machine = storage.machine();
    Xoshiro256 random = new Xoshiro256(dependencies.seed());
    this.health = startup.health();
    this.monitoring = startup.monitoring();
    this.host =
        new NodeHost(
            startup, machine, storage.incarnation(), random.nextLong(), storage.lastIndex());
    this.loop = host.loop;
    this.diskWorker = dependencies.startWorker(config, "disk");
    this.logReadWorker = dependencies.startWorker(config, "log-read");
    this.fileWorker = dependencies.startWorker(config, "file");
    NodeAssembly assembly = new NodeAssembly(NodeSettings.nodeConfig(config), loop);
    this.log =
        storage
            .recovered()
            .start(
                new SegmentedWal.Dependencies(
                    diskWorker, fileWorker, logReadWorker, new LoopTimer(loop), LOG::warn),
                assembly.completions());
    FenceStore fences = fences(startup.directory());
    this.runtime =
        assembly.assemble(
            storage.durable(),
            new NodePorts(
                log,
                host.transport,
                machine,
                fences,
                host.snapshots(storage.snapshots()),
                host.values,
                NodeSettings.valueCacheBytes(),
                TokenKeySource.daily(MachineRandom.secure(), dependencies.wallMillis()),
                dependencies.failures()),
            random);
    this.api = host.api(requests(), host.monitor(requests(), storage.durable(), fences)::phase);
    loop.execute(new ClusterIdWriter(startup.directory(), machine, loop, fileWorker)::watch);
  }

  private FenceStore fences(DataDirectory directory) {
    return FileFenceStore.open(
        directory.disk(),
        fileWorker,
        task -> loop.execute(() -> loop.schedule(task, FileFenceStore.RETRY_NANOS)),
        LOG::warn);
  }

  /**
   * Starts a node: opens the directory, reads the log, opens the port, and starts the loop.
   *
   * @param whenLocked called when the data directory is locked and known to be this node's
   * @throws StorageFailure if the directory cannot be used
   * @throws StartFailure if the port or the options cannot be used
   */
  static Server start(ServerConfig config, Dependencies dependencies, Runnable whenLocked) {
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
      return start(config, dependencies, whenLocked, monitoring, secret);
    } catch (StorageFailure | StartFailure failure) {
      monitoring.close();
      throw failure;
    }
  }

  private static Server start(
      ServerConfig config,
      Dependencies dependencies,
      Runnable whenLocked,
      Monitoring monitoring,
      @Nullable ClusterSecret secret) {
    DataDirectory directory = DataDirectory.open(monitoring.disk, config.self(), LOG::warn);
    whenLocked.run();
    LOG.info(StartupLog.configuration(config, dependencies.version()));
    warnIfOpen(config);
    warnIfUnreachable(config.joining());
    DiskProbe.run(monitoring.disk);
    HealthFile health =
        new HealthFile(
            config.dataDirectory(), dependencies.startWorker(config, "health"), MachineClock::now);
    health.notServing("starting");
    Server server;
    try {
      Startup startup = new Startup(config, dependencies, directory, health, monitoring, secret);
      server = new Server(startup, recover(startup));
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

  private static Storage recover(Startup startup) {
    Storage storage;
    do {
      storage = maybeRecover(startup);
    } while (storage == null);
    return storage;
  }

  /**
   * Reads snapshots and log. Returns null if a peer has sent a snapshot that covers what the log
   * has lost: then both have to be read again.
   */
  private static @Nullable Storage maybeRecover(Startup startup) {
    ServerConfig config = startup.config();
    KvStateMachine machine = NodeSettings.machine(config);
    SnapshotRecovery.Found found =
        SnapshotRecovery.recover(
            startup.directory(),
            new FileSnapshotStore.Readers(machine::reader, machine::checker),
            LOG::warn);
    SnapshotFile newest = found.newest();
    StateImage image = found.image();
    SnapshotMeta snapshot = newest == null ? null : newest.meta();
    RecoveredLog recovered = healed(startup, found.stored());
    if (recovered == null) {
      return null;
    }
    LOG.info(StartupLog.log(config, recovered.facts()));
    DurableState durable = recovered.startingFrom(snapshot);
    if (newest != null && image != null) {
      machine.restore(image);
      LOG.info(StartupLog.snapshot(config, newest, machine.summary(), durable));
    }
    ClusterSettings.check(machine, recovered.entries().controlEntries(), config, LOG::warn);
    return new Storage(recovered, durable, machine, found.stored());
  }

  /**
   * Reads the log. Asks the peers for what a damaged log has lost; if neither the options nor the
   * intact data name any, damage ends the start (safety rule 13.18).
   */
  private static @Nullable RecoveredLog healed(Startup startup, List<StoredSnapshot> snapshots) {
    DataDirectory directory = startup.directory();
    SnapshotFile newest = snapshots.isEmpty() ? null : snapshots.get(0).file();
    SnapshotMeta snapshot = newest == null ? null : newest.meta();
    try {
      RecoveredLog found = LogRecovery.recover(directory, WalConfig.DEFAULT, LOG::warn);
      found.checkReaches(snapshot);
      return found;
    } catch (StorageFailure failure) {
      if (failure.exitCode() != ExitCode.DAMAGED) {
        throw failure;
      }
      DamagedLog damaged = DamagedLog.examine(directory, WalConfig.DEFAULT, snapshot);
      if (!RepairSources.exist(
          NodeSettings.nodeConfig(startup.config()), newest, damaged.fragments())) {
        throw failure;
      }
      LOG.warn("{}; asking the other members for the lost entries", failure.getMessage());
      return HealingServer.heal(startup, snapshots, damaged);
    }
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

  /** The requests to this node, for tests. */
  Requests requests() {
    return runtime.requests();
  }

  private void serve() {
    host.listen(api);
    runtime.start();
    health.follow(loop, runtime.requests());
    monitoring.health.follow(host.statusPoller(runtime.requests()));
    monitoring.pages.follow(
        new NodeSource(
            runtime.requests(),
            host.machine,
            host.netty.connections(),
            api::watchCount,
            host.netty::certificateEndMillis));
  }

  /**
   * Stops the node: hands over leadership, answers the current requests, closes the connections and
   * then the log, and releases the directory's lock.
   *
   * @return the disk's failure during the stop, or null
   */
  @Nullable NodeFailure stop() {
    api.announceStop();
    loop.execute(health::stop);
    CountDownLatch drained = new CountDownLatch(1);
    runtime.stop(drained::countDown);
    try {
      if (!drained.await(DRAIN_MILLIS, TimeUnit.MILLISECONDS)) {
        LOG.warn("stopping with requests still in flight");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    host.disconnect(api);
    close();
    return runtime.diskFailure();
  }

  /** Ends the threads and closes the files; releases the lock last. */
  private void close() {
    host.close();
    logReadWorker.close();
    log.close();
    fileWorker.close();
    diskWorker.close();
    health.close();
    monitoring.close();
  }
}
