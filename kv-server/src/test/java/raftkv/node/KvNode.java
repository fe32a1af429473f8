package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.ByteArrayOutputStream;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Instrumentation;
import raftkv.boot.Node;
import raftkv.boot.Platform;
import raftkv.boot.Platform.Job;
import raftkv.node.contract.Backup;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.EventLoop;
import raftkv.ports.Fence;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.ports.ValueHandle;
import raftkv.ports.ValueLocation;
import raftkv.ports.ValueStore;
import raftkv.ports.ValueUnavailable;
import raftkv.ports.Worker;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/**
 * The platform of a node in tests: a disk in memory, workers in virtual time, and no value cache.
 * Everything else is the production node.
 */
public final class KvNode implements Platform {
  static final long TOKEN_KEY_NANOS = 10_000 * MILLI;

  public final NodeId id;
  public MemoryDisk disk = new MemoryDisk();
  KvStateMachine machine = new KvStateMachine();

  /** The latency of a task on the loader, and on the snapshot worker. */
  long loadNanos = MILLI;

  long snapshotNanos = MILLI;
  int loads;

  /** The options of the next start. */
  String address;

  int newestLevel = 3;
  WalConfig wal = segmentsOf(64 << 10);
  UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  private final KvCluster cluster;
  private DataDirectory directory;
  private NodeConfig config;
  private VirtualTime.Loop loop;
  private @Nullable Node node;
  private @Nullable Requests requests;
  private DurableState durable = DurableState.BLANK;

  KvNode(KvCluster cluster, NodeId id) {
    this.cluster = cluster;
    this.id = id;
    this.address = MemoryHost.addressOf(id);
    this.loop = cluster.time.new Loop();
  }

  static WalConfig segmentsOf(int bytes) {
    return new WalConfig(bytes, 4 << 10, 20 * MILLI, 1_000 * MILLI);
  }

  void start() {
    directory = DataDirectory.open(disk, id, this::warn);
    directory.values().configure(64 << 10, 0);
    config = tuning.apply(cluster.configOf(id));
    TokenKeySource tokenKeys =
        new TokenKeySource(new Xoshiro256(id.value()), cluster::wallMillis, TOKEN_KEY_NANOS);
    Node.open(this, new Node.Settings(config, wal, 0, tokenKeys));
  }

  @Override
  public DataDirectory directory() {
    return directory;
  }

  @Override
  public KvStateMachine newMachine() {
    return new KvStateMachine(newestLevel, 16 << 20);
  }

  @Override
  public Host newHost(KvStateMachine state, Incarnation incarnation, long lastIndex) {
    machine = state;
    loop = cluster.time.new Loop();
    MemoryHost.Options options =
        new MemoryHost.Options(
            id, address, config.raft().founders(), newestLevel, config.snapshots().heapBytes());
    return new VirtualHost(loop, cluster.network.connect(options));
  }

  @Override
  public void resume(Runnable step) {
    loop.execute(step);
  }

  @Override
  public RandomGenerator random() {
    return new Xoshiro256(cluster.time.nowNanos() + id.value());
  }

  @Override
  public void recovered(
      RecoveredLog log, DurableState found, @Nullable SnapshotFile snapshot, KvStateMachine state) {
    durable = found;
  }

  @Override
  public void warn(String line) {}

  @Override
  public void fail(NodeFailure failure) {
    cluster.failures.add(failure);
  }

  @Override
  public Instrumentation instrumentation() {
    return Instrumentation.NONE;
  }

  private final class VirtualHost implements Host {
    private final VirtualTime.Loop on;
    private final Transport transport;
    private final Map<Job, Worker> workers = new EnumMap<>(Job.class);

    VirtualHost(VirtualTime.Loop on, Transport transport) {
      this.on = on;
      this.transport = transport;
    }

    @Override
    public EventLoop loop() {
      return on;
    }

    @Override
    public Transport transport() {
      return transport;
    }

    @Override
    public Worker worker(Job job) {
      return workers.computeIfAbsent(job, missing -> task -> submit(job, task));
    }

    private void submit(Job job, Runnable task) {
      loads += job == Job.LOAD ? 1 : 0;
      long latencyNanos =
          switch (job) {
            case DISK, FILE, LOG_READ -> MILLI / 5;
            case LOAD -> loadNanos;
            case SNAPSHOT -> snapshotNanos;
          };
      on.schedule(task, latencyNanos);
    }

    @Override
    public void repairs(DamagedLog log, Requests meanwhile, ValueStore values) {
      requests = meanwhile;
    }

    @Override
    public void close() {
      on.kill();
      cluster.network.gone(address);
    }

    @Override
    public void opened(Node opened, DurableState found) {
      node = opened;
      requests = opened.requests();
      opened.start();
    }
  }

  /** The fence on the disk, or null. */
  @Nullable Fence storedFence() {
    return FileFenceStore.find(disk);
  }

  boolean isPartial() {
    return FileFenceStore.isPartial(disk);
  }

  /** Called directly after {@link #start}. Returns once the monitor has seen the node's status. */
  RebuildMonitor monitorRebuild(boolean provesMembership) {
    RebuildMonitor monitor = new RebuildMonitor(machine, durable, isPartial(), loop);
    monitor.start(requests(), provesMembership);
    status();
    return monitor;
  }

  void kill() {
    loop.kill();
    node = null;
    requests = null;
    cluster.network.gone(address);
    disk = disk.crash(PowerCutOutcome.none());
  }

  /** Stops the node as SIGTERM does. */
  void stop() {
    Answer<Boolean> stopped = new Answer<>();
    Objects.requireNonNull(node).stop(() -> stopped.accept(true));
    cluster.await(stopped);
    kill();
  }

  boolean isUp() {
    return requests != null;
  }

  void restart() {
    kill();
    start();
  }

  Requests requests() {
    return Objects.requireNonNull(requests, "the node is down");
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
    return directory.values().nameOf(ValueLocation.file(handle.location()));
  }

  /** Reads as a client would, which reports any damage. Returns null if that fails. */
  byte @Nullable [] read(ValueHandle handle) {
    try {
      return directory.values().read(handle);
    } catch (ValueUnavailable damaged) {
      return null;
    }
  }

  /** Whether the value is intact on disk, and takes no heap. */
  boolean stores(ValueHandle handle) {
    return handle.cached() == null && read(handle) != null;
  }
}
