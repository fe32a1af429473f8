package raftkv.spring.lock;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.EnvironmentAware;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;
import raftkv.client.HolderName;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.LockOptions;

/**
 * A bean that campaigns in an election while the application runs, so that one instance at a time
 * does a job. Thread-safe.
 *
 * <pre>{@code
 * leader.runIfLeader(fence -> storage.write(report(), fence.token()));
 * }</pre>
 *
 * <p>At shutdown it resigns after the other lifecycle beans have stopped, and never while work from
 * {@link #runIfLeader} is running. If Spring stops waiting for that work, the leadership expires.
 */
public final class KvLeader implements SmartLifecycle, EnvironmentAware {
  /** Far below the phases of schedulers, web servers and message listeners. */
  private static final int PHASE = Integer.MIN_VALUE / 2;

  private final KvClient client;
  private final String name;
  private final LockOptions options;
  private final List<Consumer<Fence>> listeners = new CopyOnWriteArrayList<>();
  private volatile KvValue holder = HolderName.ofThisProcess();
  private volatile @Nullable Campaign campaign;

  /** Creates a candidate with a TTL of 10 s. */
  public KvLeader(KvClient client, String name) {
    this(client, name, LockOptions.DEFAULT.ttl());
  }

  /**
   * Creates a candidate.
   *
   * @param name the election's name in the cluster, as {@code kv-cli elect} takes it. Store no
   *     other keys under it
   * @param ttl how long the leadership outlives a leader that has died or cannot reach the cluster
   * @throws IllegalArgumentException if the name is empty, or the TTL is not between a second and a
   *     year
   */
  public KvLeader(KvClient client, String name, Duration ttl) {
    KvLocks.requireValidTtl("the TTL", ttl);
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the election's name is empty");
    }
    this.client = client;
    this.name = name;
    this.options = LockOptions.DEFAULT.withTtl(ttl);
  }

  /**
   * Runs work on the calling thread if this instance leads, and returns whether it did. The fence
   * and its callbacks last until the work returns. Calls from several threads run concurrently.
   */
  public boolean runIfLeader(Consumer<Fence> work) {
    Campaign current = campaign;
    return current != null && current.runIfLeader(work);
  }

  /** Whether this instance leads right now. Use {@link #runIfLeader} to act on it. */
  public boolean isLeader() {
    return runIfLeader(fence -> {});
  }

  /**
   * Adds a listener for each later election that this instance wins, so add it while the beans are
   * created. It may start continuous work, and stop it in {@link Fence#onLost}: that also runs at
   * shutdown, and this instance resigns only when it has returned. Listeners must not block.
   */
  public void onElected(Consumer<Fence> listener) {
    listeners.add(listener);
  }

  @Override
  public void setEnvironment(Environment environment) {
    holder = KvLocks.holderIn(environment);
  }

  @Override
  public synchronized void start() {
    if (campaign == null) {
      Campaign started = new Campaign(client, name, holder, options, listeners);
      campaign = started;
      started.start();
    }
  }

  /** Waits for running work, so do not call it from there. */
  @Override
  public void stop() {
    resign().join();
  }

  @Override
  public void stop(Runnable callback) {
    var unused = resign().thenRun(callback);
  }

  private synchronized CompletableFuture<Void> resign() {
    Campaign stopped = campaign;
    campaign = null;
    return stopped == null ? CompletableFuture.completedFuture(null) : stopped.stop();
  }

  @Override
  public boolean isRunning() {
    return campaign != null;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}
