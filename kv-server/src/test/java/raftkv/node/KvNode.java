package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.ByteArrayOutputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.Backup;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.ports.ValueHandle;
import raftkv.ports.ValueLocation;
import raftkv.ports.ValueUnavailable;
import raftkv.ports.Worker;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.values.FileValueStore;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;

/**
 * A node with the production state machine and storage, on a disk in memory and without a value
 * cache.
 */
final class KvNode {
  static final long TOKEN_KEY_NANOS = 10_000 * MILLI;

  final NodeId id;
  final MemoryFence fence = new MemoryFence();
  MemoryDisk disk = new MemoryDisk();
  KvStateMachine machine = new KvStateMachine();
  int newestLevel = 3;

  /** The latency of a task on the loader, and on the snapshot worker. */
  long loadNanos = MILLI;

  long snapshotNanos = MILLI;
  int loads;

  /** The options of the next start. */
  String address;

  UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  private final KvCluster cluster;
  private ValueFiles files = new ValueFiles(disk);
  private VirtualTime.Loop loop;
  private @Nullable RaftRuntime runtime;
  private DurableState durable = DurableState.BLANK;

  KvNode(KvCluster cluster, NodeId id) {
    this.cluster = cluster;
    this.id = id;
    this.address = MemoryHost.addressOf(id);
    this.loop = cluster.time.new Loop();
  }

  void start() {
    VirtualTime.Loop on = cluster.time.new Loop();
    loop = on;
    machine = new KvStateMachine(newestLevel, 16 << 20);
    DataDirectory directory = DataDirectory.open(disk, id, warning -> {});
    files = directory.values();
    files.configure(64 << 10, 0);
    var readers = new FileSnapshotStore.Readers(machine::reader, machine::checker);
    SnapshotRecovery.Found found = SnapshotRecovery.recover(directory, readers, warning -> {});
    Optional.ofNullable(found.image()).ifPresent(machine::restore);
    RecoveredLog recovered = LogRecovery.recover(directory, DiskNode.WAL, warning -> {});
    SnapshotFile newest = found.newest();
    durable = recovered.startingFrom(newest == null ? null : newest.meta());
    NodeConfig config = tuning.apply(cluster.configOf(id));
    NodeAssembly assembly = new NodeAssembly(config, on);
    Worker io = task -> on.schedule(task, MILLI / 5);
    Worker saver = task -> on.schedule(task, snapshotNanos);
    var dependencies = new SegmentedWal.Dependencies(io, io, DiskNode.timer(on), warning -> {});
    NodePorts ports =
        new NodePorts(
            recovered.start(dependencies, assembly.completions()),
            connect(config),
            machine,
            fence,
            new FileSnapshotStore(files, saver, Runnable::run, readers, found.stored(), line -> {}),
            new FileValueStore(files, this::load),
            0,
            new TokenKeySource(new Xoshiro256(id.value()), cluster::wallMillis, TOKEN_KEY_NANOS),
            cluster.failures::add);
    runtime = assembly.assemble(durable, ports, new Xoshiro256(on.nowNanos() + id.value()));
    runtime.start();
  }

  /** Called directly after {@link #start}. Returns once the monitor has seen the node's status. */
  RebuildMonitor monitorRebuild(boolean provesMembership) {
    RebuildMonitor monitor = new RebuildMonitor(machine, durable, fence.isPartial(), loop);
    monitor.start(requests(), provesMembership);
    status();
    return monitor;
  }

  private Transport connect(NodeConfig config) {
    return cluster.network.connect(
        new MemoryHost.Options(
            id, address, config.raft().founders(), newestLevel, config.snapshots().heapBytes()));
  }

  private void load(Runnable task) {
    loads++;
    loop.schedule(task, loadNanos);
  }

  void kill() {
    loop.kill();
    runtime = null;
    cluster.network.gone(address);
    disk = disk.crash(PowerCutOutcome.none());
  }

  /** Stops the node as SIGTERM does. */
  void stop() {
    Answer<Boolean> stopped = new Answer<>();
    Objects.requireNonNull(runtime).stop(() -> stopped.accept(true));
    cluster.await(stopped);
    kill();
  }

  boolean isUp() {
    return runtime != null;
  }

  void restart() {
    kill();
    start();
  }

  Requests requests() {
    return Objects.requireNonNull(runtime).requests();
  }

  NodeStatus status() {
    Answer<NodeStatus> answer = new Answer<>();
    requests().status(answer);
    return cluster.await(answer);
  }

  Answer<Outcome<Written>> submit(KvCommand command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    requests()
        .write(
            new WriteRequest(
                CommandCodec.encode(command), false, WriteRequest.Routing.ANY, cluster.deadline()),
            answer);
    return answer;
  }

  void checkpoint() {
    Answer<Outcome<SnapshotFile>> answer = new Answer<>();
    requests().snapshot(new SnapshotRequest(cluster.deadline()), answer);
    assertThat(cluster.await(answer).refusal()).isNull();
  }

  /** Reads a whole backup in pieces of that size. */
  byte[] backup(int pieceBytes) {
    Answer<Outcome<Backup>> answer = new Answer<>();
    requests().backup(new SnapshotRequest(cluster.deadline()), answer);
    Backup backup = cluster.await(answer).get();
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (all.size() < backup.file().sizeBytes()) {
      Answer<Bytes> piece = new Answer<>();
      backup.source().read(all.size(), pieceBytes, piece);
      all.writeBytes(cluster.await(piece).toByteArray());
    }
    backup.source().close();
    return all.toByteArray();
  }

  /** Whether a backup can be read to its end. */
  boolean backsUp() {
    return backupFailure().isEmpty();
  }

  Optional<Refusal> backupFailure() {
    Answer<Outcome<Backup>> answer = new Answer<>();
    requests().backup(new SnapshotRequest(cluster.deadline()), answer);
    Backup backup = cluster.await(answer).get();
    Answer<Optional<Refusal>> failure = new Answer<>();
    backup
        .source()
        .read(
            0,
            Integer.MAX_VALUE,
            bytes ->
                failure.accept(
                    bytes == null ? Optional.of(backup.source().failure()) : Optional.empty()));
    cluster.await(failure);
    backup.source().close();
    return failure.get();
  }

  ValueHandle handle(String key) {
    return Objects.requireNonNull(
        Objects.requireNonNull(machine.get(ValueCluster.key(key))).handle());
  }

  /** Flips a bit in the current value of the key. */
  ValueHandle corrupt(String key) {
    ValueHandle handle = handle(key);
    byte[] contents = disk.contents(fileOf(handle));
    contents[(int) ValueLocation.offset(handle.location())] ^= 1;
    disk.damage(fileOf(handle), contents);
    return handle;
  }

  String fileOf(ValueHandle handle) {
    return files.nameOf(ValueLocation.file(handle.location()));
  }

  /** Reads as a client would, which reports any damage. Returns null if that fails. */
  byte @Nullable [] read(ValueHandle handle) {
    try {
      return files.read(handle);
    } catch (ValueUnavailable damaged) {
      return null;
    }
  }

  /** Whether the value is intact on disk, and takes no heap. */
  boolean stores(ValueHandle handle) {
    return handle.cached() == null && read(handle) != null;
  }
}
