package raftkv.simulation.node;

import java.util.List;
import java.util.function.Consumer;
import raftkv.node.NodeAssembly;
import raftkv.node.RaftRuntime;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.StorageFailure;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.raft.ClusterId;
import raftkv.raft.DurableState;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.SimThread;
import raftkv.simulation.time.SimWorker;
import raftkv.simulation.time.Timeline;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.values.FileValueStore;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;

/** One run of the server on a simulated node, like {@code Server} in production. */
final class NodeRun {
  private static final long IDENTITY_INTERVAL_NANOS = 50 * Timeline.MILLI;
  private static final long IDENTITY_RETRY_NANOS = Timeline.SECOND;
  private static final long TOKEN_KEY_NANOS = 7 * Timeline.SECOND;

  private final ProcessLifetime lifetime;
  private final SimEventLoop loop;
  private final SimThread diskThread;
  private final SimThread logReadThread;
  private final SimThread fileThread;
  private final SimThread snapshotThread;
  private final SimThread loadThread;
  private final ValueStore values;
  private final Storage storage;
  private final Consumer<NodeFailure> failures;
  private final SegmentedWal wal;
  private final ObservedStateMachine machine;
  private final RaftRuntime runtime;

  /** The locked data directory and its contents, and the newest level that the program knows. */
  record Storage(
      DataDirectory directory,
      RecoveredLog recovered,
      DurableState durable,
      KvStateMachine machine,
      int newestLevel,
      List<StoredSnapshot> snapshots) {}

  /** Assembles and starts the node. */
  NodeRun(
      NodeEnvironment environment,
      ProcessLifetime lifetime,
      SimEventLoop loop,
      long seed,
      Storage storage,
      Consumer<NodeFailure> failures) {
    DurableState found = storage.durable.inMemory();
    Timeline timeline = environment.timeline();
    this.lifetime = lifetime;
    this.loop = loop;
    this.storage = storage;
    this.failures = failures;
    this.logReadThread = new SimThread(timeline, lifetime, 2 * Timeline.MICRO);
    this.diskThread = new SimThread(timeline, lifetime, 2 * Timeline.MICRO);
    this.fileThread = new SimThread(timeline, lifetime, 2 * Timeline.MICRO);
    this.snapshotThread = new SimThread(timeline, lifetime, 2 * Timeline.MICRO);
    this.loadThread = new SimThread(timeline, lifetime, 2 * Timeline.MICRO);
    this.values = new FileValueStore(storage.directory.values(), new SimWorker(loadThread));
    environment.values().started(storage.machine, values);
    Worker fileWorker = new SimWorker(fileThread);
    NodeAssembly assembly =
        new NodeAssembly(environment.tuning().node(environment.id(), environment.launch()), loop);
    this.wal = startLog(environment, assembly, fileWorker);
    this.machine = new ObservedStateMachine(storage.machine, storage.newestLevel, environment);
    this.runtime =
        assembly.assemble(
            storage.durable, ports(environment, fileWorker, seed), new Xoshiro256(seed));
    reportStart(environment, found);
    keepIdentity(fileWorker);
    runtime.start();
  }

  private SegmentedWal startLog(
      NodeEnvironment environment, NodeAssembly assembly, Worker fileWorker) {
    return storage.recovered.start(
        new SegmentedWal.Dependencies(
            new SimWorker(diskThread),
            fileWorker,
            new SimWorker(logReadThread),
            new LoopWalTimer(loop),
            environment.warnings()),
        new ObservedLogStore.Completions(
            assembly.completions(),
            environment.id(),
            environment.observer(),
            environment.timeline(),
            lifetime,
            environment.disk()));
  }

  private NodePorts ports(NodeEnvironment environment, Worker fileWorker, long seed) {
    return new NodePorts(
        new ObservedLogStore(
            wal, environment.id(), environment.observer(), environment.timeline(), lifetime, loop),
        environment
            .network()
            .connect(environment.id(), environment.launch(), storage.newestLevel, lifetime, loop),
        machine,
        fences(environment, fileWorker),
        ObservedSnapshotStore.of(
            environment,
            lifetime,
            loop,
            snapshotThread,
            storage.machine,
            storage.directory.values(),
            storage.snapshots),
        values,
        environment.valuePlan().cacheBytes(),
        new TokenKeySource(new Xoshiro256(~seed), () -> 0, TOKEN_KEY_NANOS),
        failures);
  }

  /** Reports the start once the disk has finished it, unless the process ends before. */
  private void reportStart(NodeEnvironment environment, DurableState found) {
    environment
        .timeline()
        .after(
            0,
            () -> {
              if (lifetime.isRunning()) {
                environment.observer().started(environment.id(), found);
              }
            });
  }

  private ObservedFenceStore fences(NodeEnvironment environment, Worker fileWorker) {
    FileFenceStore store =
        FileFenceStore.open(
            environment.disk(),
            fileWorker,
            task -> loop.execute(() -> loop.schedule(task, FileFenceStore.RETRY_NANOS)),
            environment.warnings());
    if (store.raised() == null) {
      environment.observer().fenceLowered(environment.id());
    }
    return new ObservedFenceStore(store, environment, lifetime);
  }

  /** Writes the cluster id to the identity file, once the id is committed (safety rule 5.5). */
  private void keepIdentity(Worker fileWorker) {
    ClusterId committed = storage.machine.clusterId();
    if (committed == null) {
      loop.schedule(() -> keepIdentity(fileWorker), IDENTITY_INTERVAL_NANOS);
    } else {
      fileWorker.execute(() -> writeIdentity(fileWorker, committed));
    }
  }

  private void writeIdentity(Worker fileWorker, ClusterId committed) {
    try {
      if (!storage.directory.writeClusterId(committed)) {
        loop.execute(() -> loop.schedule(() -> keepIdentity(fileWorker), IDENTITY_RETRY_NANOS));
      }
    } catch (StorageFailure failure) {
      String sentence = String.valueOf(failure.getMessage());
      failures.accept(new NodeFailure(failure.exitCode(), sentence, failure));
    }
  }

  /** Transfers leadership, finishes open requests, and closes the log. */
  void stop(Runnable stopped) {
    runtime.stop(() -> wal.beginClose(stopped));
  }

  RecoveredLog.Facts facts() {
    return storage.recovered.facts();
  }

  Requests requests() {
    return runtime.requests();
  }

  int level() {
    return machine.level();
  }

  KvStateMachine machine() {
    return storage.machine;
  }

  SimEventLoop loop() {
    return loop;
  }

  ProcessLifetime lifetime() {
    return lifetime;
  }

  boolean isHung() {
    return diskThread.isHung()
        || logReadThread.isHung()
        || fileThread.isHung()
        || snapshotThread.isHung()
        || loadThread.isHung();
  }

  void flipMemory() {
    machine.flip();
  }

  boolean willFlip() {
    return machine.willFlip();
  }

  /** Pauses all threads. Disk calls under way continue. */
  void pause(long nanos) {
    loop.thread().pause(nanos);
    diskThread.pause(nanos);
    logReadThread.pause(nanos);
    fileThread.pause(nanos);
    snapshotThread.pause(nanos);
    loadThread.pause(nanos);
  }

  ValueStore values() {
    return values;
  }
}
