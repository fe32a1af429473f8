package raftkv.monitoring.health;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * Keeps the cluster's health up to date. A thread of its own calls {@link #check}, so that a
 * stalled event loop is reported too. All other methods may be called on any thread, and never
 * block.
 */
public final class HealthMonitor implements Supplier<ClusterHealth> {
  /** The time between two checks. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /** An event loop that does not complete a poll in this time is stalled. */
  public static final Duration STALL = Duration.ofSeconds(2);

  /** An older result means that the check itself is stuck, such as on a hung file system. */
  static final Duration MAX_AGE = Duration.ofSeconds(10);

  private record Result(ClusterHealth health, long nanos) {}

  private final NodeId self;
  private final LocalFacts local;
  private final Duration stall;
  private final Runnable wake;
  private final Queue<Consumer<ClusterHealth>> waiters = new ConcurrentLinkedQueue<>();
  private volatile Observation.@Nullable Source source;
  private volatile @Nullable Result latest;

  /** Owned by the checking thread, like the field below. */
  private final CommitHistory commits = new CommitHistory();

  /** The last poll. Only one is in flight, so that none pile up on a stalled loop. */
  private @Nullable CompletableFuture<Observation> poll;

  /**
   * Creates the monitor of a node that is starting.
   *
   * @param stall normally {@link #STALL}
   * @param wake makes the checking thread call {@link #check} soon
   */
  public HealthMonitor(NodeId self, LocalFacts local, Duration stall, Runnable wake) {
    this.self = self;
    this.local = local;
    this.stall = stall;
    this.wake = wake;
  }

  /** What this node adds to its own status. */
  public LocalFacts local() {
    return local;
  }

  /** Starts to poll, once the node runs. */
  public void follow(Observation.Source members) {
    source = members;
    wake.run();
  }

  /** The result of the last check. */
  @Override
  public ClusterHealth get() {
    Result result = latest;
    if (result == null) {
      return ClusterHealth.STARTING;
    }
    return local.nanos() - result.nanos() > MAX_AGE.toNanos()
        ? ClusterHealth.unknown("the health check is stuck: check this node's disk")
        : result.health();
  }

  /** Passes on the result of the check in progress, or of a new one, on the checking thread. */
  public void refresh(Consumer<ClusterHealth> waiter) {
    waiters.add(waiter);
    wake.run();
  }

  /** Polls the members and evaluates their reports. */
  public void check() throws InterruptedException {
    local.measureDisk();
    Observation.Source members = source;
    if (members != null) {
      ClusterHealth health = observe(members);
      latest = new Result(health, local.nanos());
    }
    local.backups().save();
    for (var waiter = waiters.poll(); waiter != null; waiter = waiters.poll()) {
      // The waiter may have changed the status a moment ago, and expects it to be saved.
      local.backups().save();
      waiter.accept(get());
    }
  }

  private ClusterHealth observe(Observation.Source members) throws InterruptedException {
    CompletableFuture<Observation> current = poll == null || poll.isDone() ? members.poll() : poll;
    poll = current;
    try {
      return evaluate(current.get(stall.toNanos(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException stalled) {
      Result before = latest;
      return HealthRules.stalled(self, before == null ? ClusterHealth.STARTING : before.health());
    } catch (ExecutionException bug) {
      throw new IllegalStateException(bug);
    }
  }

  private ClusterHealth evaluate(Observation observation) {
    observation.reports().forEach(report -> local.backups().merge(report.backups()));
    Long commitIndex = observation.commitIndex();
    if (commitIndex != null) {
      local.backups().sample(commitIndex);
    }
    long dueIndex = commitIndex == null ? 0 : commits.dueIndex(local.nanos(), commitIndex);
    return HealthRules.evaluate(
        observation,
        new HealthRules.Context(dueIndex, local.wallMillis(), local.backups().status()));
  }
}
