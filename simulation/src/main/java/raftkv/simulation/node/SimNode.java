package raftkv.simulation.node;

import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.boot.RequestLayer;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.ports.DiskBudget;
import raftkv.raft.NodeId;
import raftkv.service.OutboundBudget;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.Program;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.values.ValueChecker;
import raftkv.state.KvStateMachine;
import raftkv.storage.wal.RecoveredLog;

/** One machine of the cluster. Its disk survives the processes that run on it. */
public final class SimNode {
  /** How a process is ended from outside. */
  public enum End {
    /** Only the process is killed: the page cache survives, and the peers notice at once. */
    KILLED,
    /** The machine loses its power: unforced data may be lost, and the peers notice later. */
    POWER_CUT
  }

  private NodeEnvironment environment;
  private final long seed;
  private final int drift;
  private final BiConsumer<SimNode, NodeFailure> failures;
  private @Nullable NodeRun process;
  private @Nullable ProcessLifetime lifetime;
  private @Nullable SimEventLoop loop;
  private @Nullable RequestLayer layer;
  private @Nullable NodeFailure exit;
  private boolean served;
  private int starts;
  private Program program = Program.serving(1);

  /**
   * A machine on which no process runs yet.
   *
   * @param seed seed of the random numbers of its processes
   * @param drift how much too fast its clock runs, in 1/1,024
   * @param failures called when a process exits because of a failure, or cannot start
   */
  public SimNode(
      NodeEnvironment environment,
      long seed,
      int drift,
      BiConsumer<SimNode, NodeFailure> failures) {
    this.environment = environment;
    this.seed = seed;
    this.drift = drift;
    this.failures = failures;
  }

  /** The node's id. */
  public NodeId id() {
    return environment.id();
  }

  /** The machine's disk. */
  public SimDisk disk() {
    return environment.disk();
  }

  /** The checker of the large values on this machine. */
  public ValueChecker values() {
    return environment.values();
  }

  /** Whether a process runs or is starting. */
  public boolean isUp() {
    return lifetime != null;
  }

  /** Whether the process has finished its start. */
  public boolean isServing() {
    return process != null;
  }

  public boolean isClientPortOpen() {
    return process != null && process.isClientPortOpen();
  }

  /** Whether a thread of the process waits for a call that never returns. */
  public boolean isHung() {
    return process != null && process.isHung();
  }

  /** Why the last process has exited; null if it runs or was ended from outside. */
  public @Nullable NodeFailure exit() {
    return exit;
  }

  /** Whether the last process has finished its start. */
  public boolean hasServed() {
    return served;
  }

  /** How many processes were started on this machine. */
  public int starts() {
    return starts;
  }

  /** The node runs this program from its next start on. */
  public void installProgram(Program next) {
    program = next;
  }

  /** The options of the next process. */
  public Launch launch() {
    return environment.launch();
  }

  /** Changes the options, from the next start on. */
  public void launchWith(Launch launch) {
    environment = environment.with(launch);
  }

  /** The level of the node's state; 0 while no process runs. */
  public int level() {
    return process == null ? 0 : process.observedMachine().level();
  }

  /** Starts a process; none may be running. */
  public void start() {
    starts++;
    exit = null;
    served = false;
    ProcessLifetime begun = new ProcessLifetime(environment.timeline());
    lifetime = begun;
    SimEventLoop begunLoop = new SimEventLoop(environment.timeline(), begun, drift);
    loop = begunLoop;
    new NodeRun(environment, begun, begunLoop, seed + starts, program, new StartProgress(begun))
        .begin();
  }

  /** Records the progress of a start. */
  private final class StartProgress implements NodeRun.Listener {
    private final ProcessLifetime of;

    StartProgress(ProcessLifetime of) {
      this.of = of;
    }

    @Override
    public void runs(NodeRun run) {
      process = run;
      served = true;
    }

    @Override
    public void answers(RequestLayer opened) {
      layer = opened;
    }

    @Override
    public void fails(NodeFailure failure) {
      onFailure(of, failure);
    }
  }

  private void onFailure(ProcessLifetime of, NodeFailure failure) {
    environment
        .timeline()
        .after(
            0,
            () -> {
              if (of.isRunning()) {
                exit = failure;
                failures.accept(this, failure);
              }
            });
  }

  /** Kills the running process. */
  public void end(End how) {
    ProcessLifetime ending = lifetime;
    if (ending == null) {
      throw new IllegalStateException("no process runs on this node");
    }
    ending.end();
    lifetime = null;
    process = null;
    loop = null;
    layer = null;
    environment.network().processEnded(id(), how == End.KILLED);
    if (how == End.KILLED) {
      disk().kill();
    } else {
      disk().losePower();
    }
    environment.values().ended();
    environment.observer().ended(id());
  }

  /** Asks the process to stop, and calls back when it is about to exit. */
  public void stop(Runnable stopped) {
    if (process != null) {
      process.stop(stopped);
    }
  }

  /** Replaces the volume by an empty one. No process may run. */
  public void wipe() {
    disk().wipe();
    environment.observer().wiped(id());
  }

  /** Pauses all threads of the process. */
  public void pause(long nanos) {
    if (process != null) {
      process.pause(nanos);
    }
  }

  /** Flips a bit of a value that the process stores later. */
  public void flipMemory() {
    if (process != null) {
      process.observedMachine().flip();
    }
  }

  /** Whether {@link #flipMemory} has not taken effect yet. */
  public boolean willFlip() {
    return process != null && process.observedMachine().willFlip();
  }

  /** Pauses the event loop in the middle of a turn, at the given number of port calls from now. */
  public void pauseInTurn(int calls, long nanos) {
    SimEventLoop running = loop;
    if (running != null) {
      running.pauseAfter(calls, nanos);
    }
  }

  /** The interface for requests; null while no process takes requests. */
  public @Nullable Requests requests() {
    return layer == null ? null : layer.requests();
  }

  /** The request layer that both APIs use in production; null exactly when {@link #requests} is. */
  public @Nullable RequestLayer layer() {
    return layer;
  }

  /** What the request layer of the running node passes on. */
  public ObservedRequests observedRequests() {
    return Objects.requireNonNull(process).observedRequests();
  }

  /** How the running node divides its disk. */
  public DiskBudget diskBudget() {
    return Objects.requireNonNull(process).node().values().budget();
  }

  /** The memory for responses and watch events; null exactly when {@link #requests} is. */
  public @Nullable OutboundBudget budget() {
    return layer == null ? null : layer.service().budget();
  }

  /** The event loop of the running process, or null. */
  public @Nullable SimEventLoop loop() {
    return loop;
  }

  /** The node's replica of the state. Read it only in callbacks of {@link #requests()}. */
  public KvStateMachine machine() {
    NodeRun running = process;
    if (running == null) {
      throw new IllegalStateException("no process runs on this node");
    }
    return running.node().machine();
  }

  /** What the last start found in the log; null until the start is finished. */
  public RecoveredLog.@Nullable Facts facts() {
    return process == null ? null : process.facts();
  }
}
