package raftkv.simulation.node;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Instrumentation;
import raftkv.boot.Node;
import raftkv.boot.Platform;
import raftkv.boot.Platform.Job;
import raftkv.boot.RequestLayer;
import raftkv.errors.StorageFailure;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.ClientListener;
import raftkv.ports.FenceStore;
import raftkv.ports.LogStore;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateMachine;
import raftkv.ports.Transport;
import raftkv.ports.Worker;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.net.Program;
import raftkv.simulation.time.HungCall;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.SimThread;
import raftkv.simulation.time.SimWorker;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValuePlan;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;

/** One process on a simulated machine: the platform on which the production code opens its node. */
final class NodeRun implements Platform, Platform.Host, Instrumentation {
  private static final long TOKEN_KEY_NANOS = 7 * Timeline.SECOND;
  private static final int POOL_THREADS = 3;

  private final NodeEnvironment environment;
  private final ClientPort clientPort = new ClientPort();
  private final ProcessLifetime lifetime;
  private final SimEventLoop loop;
  private final long seed;
  private final RandomGenerator random;
  private final Program program;
  private final Listener listener;
  private final HeapChecker heap;
  private final Map<Job, List<SimThread>> threads = new EnumMap<>(Job.class);
  private int poolTasks;
  private @Nullable DataDirectory directory;
  private @Nullable Transport transport;
  private @Nullable ObservedStateMachine observedMachine;
  private @Nullable ObservedRequests observedRequests;
  private RecoveredLog.@Nullable Facts facts;
  private @Nullable DurableState foundInMemory;
  private @Nullable Node node;

  /** Told how far the start has come. */
  interface Listener {
    /** The process answers requests. While it repairs its log, it only refuses them. */
    void answers(RequestLayer layer);

    /** The node runs. */
    void runs(NodeRun run);

    /** The node cannot start or go on. */
    void fails(NodeFailure failure);
  }

  /** A process that has not begun yet. */
  NodeRun(
      NodeEnvironment environment,
      ProcessLifetime lifetime,
      SimEventLoop loop,
      long seed,
      Program program,
      Listener listener) {
    this.environment = environment;
    this.lifetime = lifetime;
    this.loop = loop;
    this.seed = seed;
    this.random = new Xoshiro256(seed);
    this.program = program;
    this.listener = listener;
    this.heap = new HeapChecker(environment);
    for (Job job : Job.values()) {
      long taskNanos = job == Job.READ ? 2 * Timeline.MILLI : 2 * Timeline.MICRO;
      threads.put(
          job,
          Stream.generate(() -> new SimThread(environment.timeline(), lifetime, taskNanos))
              .limit(job == Job.FETCH ? POOL_THREADS : 1)
              .toList());
    }
  }

  /** Begins the start, which takes as long as its disk calls. */
  void begin() {
    guarded(this::open);
  }

  private void open() {
    directory = DataDirectory.open(environment.disk(), environment.id(), environment.warnings());
    environment.reportDurable(DataDirectory.IDENTITY);
    ValuePlan values = environment.valuePlan();
    directory.values().configure(values.fileBytes(), values.openFiles());
    Node.open(
        this,
        new Node.Settings(
            environment.tuning().node(environment.id(), environment.launch()),
            environment.tuning().wal(),
            environment.tuning().pressure().requests(),
            values.cacheBytes(),
            new TokenKeySource(new Xoshiro256(~seed), () -> 0, TOKEN_KEY_NANOS)));
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (StorageFailure refusal) {
      fail(new NodeFailure(refusal.exitCode(), String.valueOf(refusal.getMessage()), refusal));
    } catch (HungCall hung) {
      // The start hangs until the process is killed.
      warn("the disk hangs");
    }
  }

  /** Runs a task once the disk has finished the calls so far, unless the process ends before. */
  private void afterDiskCalls(Runnable task) {
    environment
        .timeline()
        .after(
            0,
            () -> {
              if (lifetime.isRunning()) {
                task.run();
              }
            });
  }

  // The platform.

  @Override
  public DataDirectory directory() {
    return Objects.requireNonNull(directory);
  }

  @Override
  public KvStateMachine newMachine() {
    return new KvStateMachine(1, 1, 0, environment.tuning().historyFloorBytes());
  }

  /** Each phase gets new links, and keeps the threads. */
  @Override
  public Host newHost(KvStateMachine machine, Incarnation incarnation, long lastIndex) {
    transport =
        environment
            .network()
            .connect(environment.id(), environment.launch(), program, lifetime, loop);
    return this;
  }

  @Override
  public void resume(Runnable step) {
    afterDiskCalls(() -> guarded(step));
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void recovered(
      RecoveredLog log,
      DurableState found,
      @Nullable SnapshotFile snapshot,
      KvStateMachine machine) {
    facts = log.facts();
    foundInMemory = found.inMemory();
  }

  @Override
  public void warn(String line) {
    environment.warnings().accept(line);
  }

  @Override
  public void fail(NodeFailure failure) {
    listener.fails(failure);
  }

  @Override
  public Instrumentation instrumentation() {
    return this;
  }

  // The host.

  @Override
  public SimEventLoop loop() {
    return loop;
  }

  @Override
  public Transport transport() {
    return Objects.requireNonNull(transport);
  }

  @Override
  public Worker worker(Job job) {
    List<SimThread> own = Objects.requireNonNull(threads.get(job));
    return job == Job.FETCH
        ? task -> own.get(poolTasks++ % POOL_THREADS).execute(task)
        : new SimWorker(own.get(0));
  }

  @Override
  public void repairs(DamagedLog log, RequestLayer layer) {
    if (log.fragments().hardStateLost()) {
      environment.observer().hardStateLost(environment.id());
    }
    listener.answers(layer);
  }

  @Override
  public void close() {
    // The next connection to the network replaces the links.
  }

  @Override
  public void opened(Node opened, DurableState found) {
    node = opened;
    DurableState reported = Objects.requireNonNull(foundInMemory);
    foundInMemory = null;
    environment.values().started(opened.machine(), opened.values());
    afterDiskCalls(() -> environment.observer().started(environment.id(), reported));
    opened.start(clientPort);
    listener.runs(this);
    listener.answers(opened.layer());
  }

  // What the checkers observe.

  @Override
  public LogStore log(SegmentedWal log) {
    return new ObservedLogStore(
        log, environment.id(), environment.observer(), environment.timeline(), lifetime, loop);
  }

  @Override
  public LogStore.Listener completions(LogStore.Listener completions) {
    return new ObservedLogStore.Completions(
        completions,
        environment.id(),
        environment.observer(),
        environment.timeline(),
        lifetime,
        environment.disk());
  }

  @Override
  public StateMachine machine(KvStateMachine machine) {
    observedMachine = new ObservedStateMachine(machine, program, environment, heap);
    return observedMachine;
  }

  @Override
  public FenceStore fences(FenceStore fences) {
    if (fences.raised() == null) {
      environment.observer().fenceLowered(environment.id());
    } else {
      environment.observer().fenceFound(environment.id());
    }
    return new ObservedFenceStore(fences, environment, lifetime);
  }

  @Override
  public SnapshotStore snapshots(SnapshotStore snapshots) {
    return new ObservedSnapshotStore(snapshots, environment, lifetime, heap);
  }

  @Override
  public Requests requests(Requests requests) {
    observedRequests = new ObservedRequests(requests);
    return observedRequests;
  }

  @Override
  public void replacesLog(LogRestoration.Result result) {
    environment.observer().healed(environment.id(), result instanceof LogRestoration.Result.Healed);
    environment.disk().logRepaired();
  }

  // The running node.

  Node node() {
    return Objects.requireNonNull(node);
  }

  /** The state machine as the node sees it. */
  ObservedStateMachine observedMachine() {
    return Objects.requireNonNull(observedMachine);
  }

  ObservedRequests observedRequests() {
    return Objects.requireNonNull(observedRequests);
  }

  /** Transfers leadership, finishes open requests, and closes the log. */
  void stop(Runnable stopped) {
    node().drain(() -> node().log().beginClose(() -> afterDiskCalls(stopped)));
    node().onClientsLeft();
  }

  boolean isClientPortOpen() {
    return clientPort.isOpen();
  }

  /** Only records the node's decision. Simulated clients use the other port. */
  private static final class ClientPort implements ClientListener {
    private boolean isOpen;

    @Override
    public boolean shedsWithoutLeader() {
      return false;
    }

    @Override
    public void request(boolean open) {
      isOpen = open;
    }

    @Override
    public boolean isOpen() {
      return isOpen;
    }
  }

  RecoveredLog.@Nullable Facts facts() {
    return facts;
  }

  boolean isHung() {
    return threads.values().stream().flatMap(List::stream).anyMatch(SimThread::isHung);
  }

  /** Pauses all threads. Disk calls under way continue. */
  void pause(long nanos) {
    loop.thread().pause(nanos);
    threads.values().stream().flatMap(List::stream).forEach(thread -> thread.pause(nanos));
  }
}
