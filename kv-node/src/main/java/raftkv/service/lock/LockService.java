package raftkv.service.lock;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.EventLoop;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Bytes;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.auth.Permit;
import raftkv.service.auth.Requester;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;

/** The calls of locks and elections that wait. One per node. */
public final class LockService {
  /** The most keys that a node tracks in all lines together, in any heap. */
  public static final int MAX_KEYS = 250_000;

  private final Lines lines;

  /** Receives the outcome of {@link #acquire}: at most one call of any method. */
  public interface Candidate extends Responder<Place> {
    /** The key was deleted before the lock was granted, by a client or with its lease. */
    void keyDeleted();
  }

  /** A call of {@link #acquire}. Its methods do nothing once the call has its outcome. */
  public interface Waiting {
    /** The caller has gone, so its key is withdrawn. */
    void abandon();

    /** Ends the call, but keeps its key for a retry through another node. */
    void refuse(Refusal refusal);
  }

  /** Receives the leaders of an election. */
  public interface LeaderSink extends Requester {
    /**
     * Delivers the entry of a new leader, or a new value of the leader.
     *
     * @param retry to run once the sink has capacity again
     * @return false if the entry was not accepted
     */
    boolean offer(KvEntry leader, Runnable retry);

    /** Ends the stream. */
    void refuse(Refusal refusal);

    /** See {@link Responder#fail}. */
    void fail(RuntimeException failure);
  }

  /**
   * Creates the service.
   *
   * @param maxKeys {@link #maxKeys} in production
   */
  public LockService(
      KvService service,
      KvStateMachine machine,
      WatchRegistry watches,
      EventLoop loop,
      int maxKeys) {
    this.lines = new Lines(service, machine, watches, loop, maxKeys);
  }

  /** The number of keys that a node with this heap tracks in all lines together. */
  public static int maxKeys(long heapBytes) {
    return (int) Math.min(MAX_KEYS, MemoryPlan.locks(heapBytes) / Lines.KEY_BYTES);
  }

  /**
   * Joins a line and waits to be first. Calls with the same lease share one place.
   *
   * @param value the value of a campaign; null for a lock
   * @param deadlineNanos for joining only
   */
  public Waiting acquire(
      Bytes name, long lease, @Nullable KvValue value, long deadlineNanos, Candidate candidate) {
    Waiter waiter = new Waiter(lines, name, lease, candidate);
    waiter.enter(value, deadlineNanos);
    return waiter;
  }

  /**
   * Reports the current leader of an election, and every later leader and value in order.
   *
   * @return stops the reports
   */
  public Runnable observe(Bytes name, LeaderSink sink) {
    Observation observation = new Observation(name, sink);
    lines.service.whenPermitted(
        Permit.read(LockCommands.line(name)),
        lines.loop.nowNanos() + RequestDeadline.DEFAULT_NANOS,
        new Callbacks<>(sink.credentials(), none -> {}, sink::refuse, sink::fail),
        observation::start);
    return observation::stop;
  }

  /** An observer that exists only once its caller is permitted, because it loads a whole line. */
  private final class Observation {
    private final Bytes name;
    private final LeaderSink sink;
    private @Nullable LeaderObserver observer;
    private boolean stopped;

    Observation(Bytes name, LeaderSink sink) {
      this.name = name;
      this.sink = sink;
    }

    void start() {
      if (!stopped) {
        observer = new LeaderObserver(lines, name, sink);
        observer.start();
      }
    }

    void stop() {
      stopped = true;
      if (observer != null) {
        observer.close();
      }
    }
  }
}
