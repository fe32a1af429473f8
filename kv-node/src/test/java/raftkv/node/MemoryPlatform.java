package raftkv.node;

import static raftkv.node.VirtualTime.MILLI;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Instrumentation;
import raftkv.boot.Node;
import raftkv.boot.Platform;
import raftkv.boot.Platform.Job;
import raftkv.boot.RequestLayer;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.ClientListener;
import raftkv.ports.EventLoop;
import raftkv.ports.FormatLevel;
import raftkv.ports.LimitBook;
import raftkv.ports.SnapshotFile;
import raftkv.ports.TokenExpiries;
import raftkv.ports.Transport;
import raftkv.ports.Worker;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/**
 * The platform of a node in tests: a disk in memory, workers in virtual time, and by default no
 * value cache. Everything else is the production node.
 */
public abstract class MemoryPlatform implements Platform {
  static final long TOKEN_KEY_NANOS = 10_000 * MILLI;

  public final NodeId id;
  public final NodeProbe probe = new NodeProbe();
  public final List<NodeFailure> failures = new ArrayList<>();
  public MemoryDisk disk = new MemoryDisk();
  KvStateMachine machine = KvStateMachine.empty();

  /** The latency of a task on each worker. */
  public long forceNanos = MILLI / 5;

  long logReadNanos = MILLI / 5;
  long loadNanos = MILLI;
  long snapshotNanos = MILLI;
  int loads;

  /** The options of the next start. */
  String address;

  @Nullable Port clientPort;
  int newestLevel = FormatLevel.NEWEST.number();
  long valueCacheBytes;
  long historyBytes = 16 << 20;
  long historyFloorBytes = LimitBook.MIN_BYTES_ON_FULL_DISK;
  WalConfig wal = segmentsOf(64 << 10);
  RequestLayer.Limits requestLimits = RequestLayer.Limits.of(1 << 30, 32 << 20);
  UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  /** Lowered to the newest level, as in an old program. A higher newest level is a future one. */
  int servedLevel = FormatLevel.SERVED.number();

  Consumer<KvStateMachine> onNewMachine = created -> {};

  final KvCluster cluster;

  /** The tasks that wait for each worker that hangs. */
  private final Map<Job, List<Runnable>> hanging = new EnumMap<>(Job.class);

  private int runs;
  private boolean paused;
  private DataDirectory directory;
  private NodeConfig config;
  VirtualTime.Loop loop;
  private @Nullable Node node;
  private @Nullable RequestLayer layer;
  DurableState durable = DurableState.BLANK;

  MemoryPlatform(KvCluster cluster, NodeId id) {
    this.cluster = cluster;
    this.id = id;
    this.address = MemoryHost.addressOf(id);
    this.loop = cluster.time.new Loop();
  }

  static WalConfig segmentsOf(int bytes) {
    return new WalConfig(bytes, 4 << 10, 20 * MILLI, 1_000 * MILLI);
  }

  public void start() {
    runs++;
    directory = DataDirectory.open(disk, id, this::warn);
    directory.values().configure(64 << 10, 0);
    config = tuning.apply(cluster.configOf(id));
    TokenKeySource tokenKeys =
        new TokenKeySource(new Xoshiro256(id.value()), cluster::wallMillis, TOKEN_KEY_NANOS);
    Node.open(this, new Node.Settings(config, wal, requestLimits, valueCacheBytes, tokenKeys));
  }

  @Override
  public DataDirectory directory() {
    return directory;
  }

  @Override
  public KvStateMachine newMachine() {
    KvStateMachine created =
        new KvStateMachine(
            Math.min(servedLevel, newestLevel), newestLevel, historyBytes, historyFloorBytes);
    onNewMachine.accept(created);
    return created;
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
  public RandomGenerator random() {
    return new Xoshiro256(cluster.seedOf(id, runs));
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
    failures.add(failure);
    cluster.failures.add(failure);
  }

  @Override
  public Instrumentation instrumentation() {
    return probe;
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
      loads += job == Job.LOAD || job == Job.FETCH ? 1 : 0;
      long latencyNanos =
          switch (job) {
            case DISK -> forceNanos;
            case FILE, READ -> MILLI / 5;
            case LOG_READ -> logReadNanos;
            case LOAD, FETCH -> loadNanos;
            case SNAPSHOT -> snapshotNanos;
          };
      on.schedule(() -> run(job, task), latencyNanos);
    }

    private void run(Job job, Runnable task) {
      if (hanging.containsKey(job)) {
        hanging.get(job).add(task);
      } else {
        task.run();
      }
    }

    @Override
    public void repairs(DamagedLog log, RequestLayer meanwhile) {
      layer = meanwhile;
    }

    @Override
    public void close() {
      on.kill();
      cluster.network.gone(address);
    }

    @Override
    public void opened(Node opened, DurableState found) {
      node = opened;
      layer = opened.layer();
      if (clientPort != null) {
        clientPort.request(false);
        clientPort.closings = 0;
      }
      opened.start(clientPort);
    }
  }

  /** Blocks a worker, also after a restart. */
  public void hang(Job job) {
    hanging.putIfAbsent(job, new ArrayList<>());
  }

  public void unhang(Job job) {
    Objects.requireNonNullElse(hanging.remove(job), List.<Runnable>of()).forEach(loop::execute);
  }

  boolean isWaitingFor(Job job) {
    return !hanging.getOrDefault(job, List.of()).isEmpty();
  }

  /** Pauses the process, as SIGSTOP does. */
  public void pause() {
    paused = true;
    loop.pause();
  }

  /** Continues the process, as SIGCONT does. */
  public void resume() {
    paused = false;
    loop.resume();
  }

  @Override
  public void resume(Runnable step) {
    loop.execute(step);
  }

  /** Deletes all data of a node that is down. */
  void wipe() {
    disk = new MemoryDisk();
  }

  /** Leaves no space for a new snapshot, until the next restart. */
  void rejectSnapshots() {
    disk.guard(call -> {
      if (call.startsWith("create ") && call.contains(".saved")) {
        throw new IOException("No space left on device");
      }
    });
  }

  void acceptSnapshots() {
    disk.guard(call -> {});
  }

  public void kill() {
    loop.kill();
    hanging.values().forEach(List::clear);
    paused = false;
    node = null;
    layer = null;
    cluster.network.gone(address);
    disk = disk.crash(PowerCutOutcome.none());
  }

  /** Begins to stop. The process remains. */
  void stop(Runnable drained) {
    drain(drained);
    onClientsLeft();
  }

  void drain(Runnable drained) {
    Objects.requireNonNull(node).drain(drained);
  }

  void onClientsLeft() {
    Objects.requireNonNull(node).onClientsLeft();
  }

  /** A client port that records the node's decisions. */
  static final class Port implements ClientListener {
    int closings;
    private final boolean shedsWithoutLeader;
    private boolean isOpen;

    Port(boolean shedsWithoutLeader) {
      this.shedsWithoutLeader = shedsWithoutLeader;
    }

    @Override
    public boolean shedsWithoutLeader() {
      return shedsWithoutLeader;
    }

    @Override
    public void request(boolean open) {
      isOpen = open;
      closings += open ? 0 : 1;
    }

    @Override
    public boolean isOpen() {
      return isOpen;
    }
  }

  boolean isUp() {
    return layer != null && !paused;
  }

  boolean isRepairingLog() {
    return layer != null && node == null;
  }

  void restart() {
    kill();
    start();
  }

  Requests requests() {
    return layer().requests();
  }

  TokenExpiries tokenExpiries() {
    return Objects.requireNonNull(node, "the node is down").tokenExpiries();
  }

  RequestLayer layer() {
    return Objects.requireNonNull(layer, "the node is down");
  }
}
