package raftkv.spring.lock;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.CannotAcquireLockException;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lease;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.Turn;
import raftkv.spring.internal.KnownCluster;

/**
 * The keys that one registry has in the cluster's lock queues, as a holder or a waiter. Retries
 * through outages, and tracks each key until it is gone, so that closing leaves none. Thread-safe.
 */
final class ClusterLocks {
  private static final Log LOG = LogFactory.getLog("raftkv.spring.lock.KvLockRegistry");
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** The time that the cluster gets to respond, even if the caller has none left. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final KvClient client;
  private final KnownCluster known;
  private final Duration ttl;
  private final KvValue holder;
  private final Executor callbacks = Fence.callbackThread();
  private final AtomicReference<String> lastFailure = new AtomicReference<>("");

  /** The attempts that may have a key. Guarded by this. */
  private final Set<Turn<Lock>> turns = new HashSet<>();

  /** The acquisitions among the attempts. Guarded by this. */
  private final Map<Fence, Turn<Lock>> fences = new HashMap<>();

  /** The names that stay locked until {@link #close}, even if their owners unlock them. */
  private final Set<String> kept = ConcurrentHashMap.newKeySet();

  private volatile boolean closed;

  /** A way to wait for an attempt, which never completes exceptionally. */
  private interface Wait<E extends Exception> {
    void until(CompletableFuture<?> done, Duration patience) throws E;
  }

  ClusterLocks(KvClient client, Duration ttl, KvValue holder) {
    this.holder = holder;
    this.client = client;
    this.known = KnownCluster.of(client);
    this.ttl = ttl;
  }

  /** Acquires a lock, ignoring interrupts. Returns null if the patience ran out. */
  @Nullable Fence acquire(String name, Duration patience) {
    return retry(name, patience, (done, left) -> done.join());
  }

  /** Acquires a lock. Returns null if the patience ran out, even if requests are in flight. */
  @Nullable Fence acquireInterruptibly(String name, Duration patience) throws InterruptedException {
    return retry(
        name,
        patience,
        (done, left) -> {
          try {
            limited(done, left.compareTo(GRACE) < 0 ? GRACE : left).get();
          } catch (ExecutionException e) {
            throw new IllegalStateException(e);
          }
        });
  }

  private <E extends Exception> @Nullable Fence retry(String name, Duration patience, Wait<E> wait)
      throws E {
    long start = System.nanoTime();
    Duration left = patience.isNegative() ? Duration.ZERO : patience;
    while (true) {
      Fence fence = attempt(name, left, wait);
      left = patience.minusNanos(System.nanoTime() - start);
      if (fence != null || left.isNegative() || left.isZero()) {
        return fence;
      }
      wait.until(limited(new CompletableFuture<>(), RETRY_PAUSE), left);
      left = patience.minusNanos(System.nanoTime() - start);
      if (left.isNegative()) {
        return null;
      }
    }
  }

  private <E extends Exception> @Nullable Fence attempt(
      String name, Duration patience, Wait<E> wait) throws E {
    Turn<Lock> turn = join(name, patience);
    Fence fence = null;
    try {
      wait.until(turn.handle((lock, failure) -> null), patience);
      turn.complete(null);
      requireOpen(name);
      String refusal = known.observe(turn);
      if (refusal != null) {
        warn(name, KvException.CLUSTER_MISMATCH, refusal);
        throw new CannotAcquireLockException(cannotAcquire(name, refusal));
      }
      Lock lock = turn.join();
      if (lock != null) {
        fence = hold(turn, lock);
      }
      if (lock != null || turn.blocker() != null) {
        lastFailure.set("");
      } else {
        warn(name, KvException.DEADLINE, "the cluster did not respond in time");
      }
    } catch (CompletionException e) {
      onFailure(name, e.getCause());
    } finally {
      if (fence == null) {
        limited(leave(turn), GRACE).join();
      }
    }
    return fence;
  }

  private synchronized Turn<Lock> join(String name, Duration patience) {
    requireOpen(name);
    Turn<Lock> turn = client.async().lock(name, holder, new LockOptions(ttl, patience));
    turns.add(turn);
    return turn;
  }

  private synchronized Fence hold(Turn<Lock> turn, Lock lock) {
    requireOpen(lock.name());
    Fence fence = Fence.of(lock, callbacks);
    fences.put(fence, turn);
    return fence;
  }

  void requireOpen(String name) {
    if (closed) {
      throw new CannotAcquireLockException(cannotAcquire(name, "the registry is closed"));
    }
  }

  /** Throws unless another attempt can succeed. */
  private void onFailure(String name, @Nullable Throwable failure) {
    if (!(failure instanceof KvException why)) {
      throw new CannotAcquireLockException(cannotAcquire(name, String.valueOf(failure)), failure);
    }
    warn(name, why.reason(), why.getMessage());
    boolean retryable =
        why.isTransient()
            || why.reason().equals(KvException.LEASE_NOT_FOUND)
            || why.reason().equals(KvException.CLUSTER_MISMATCH);
    if (!retryable || why.reason().equals(KvException.CLOSED)) {
      throw new CannotAcquireLockException(cannotAcquire(name, why.getMessage()), why);
    }
  }

  /** Logs when the reason changes. The leader initiator logs its failures only at debug level. */
  private void warn(String name, String reason, @Nullable String message) {
    if (!reason.equals(lastFailure.getAndSet(reason))) {
      LOG.warn(cannotAcquire(name, message));
    }
  }

  private static String cannotAcquire(String name, @Nullable String why) {
    return "Cannot acquire the lock '" + name + "': " + why;
  }

  /**
   * Releases a lock, and returns whether it was held until now. Does not wait for a lost lock's key
   * to be deleted: the cluster may be unreachable, and the caller must learn of the loss at once.
   */
  boolean release(String name, Fence fence) {
    if (kept.contains(name) && fence.isHeld()) {
      return true;
    }
    boolean held = fence.finish(client);
    CompletableFuture<Void> gone = leave(turnOf(fence));
    if (held) {
      gone.join();
    }
    return held;
  }

  private synchronized Turn<Lock> turnOf(Fence released) {
    return Objects.requireNonNull(fences.remove(released));
  }

  /** Stops waiting or holding. Completes when the key is deleted, or left to expire. */
  private CompletableFuture<Void> leave(Turn<Lock> turn) {
    turn.complete(null);
    Lock lock = turn.isCompletedExceptionally() ? null : turn.join();
    return (lock == null ? turn.left() : lock.release()).thenRun(() -> forget(turn));
  }

  private synchronized void forget(Turn<Lock> turn) {
    turns.remove(turn);
  }

  void keepUntilClosed(String name) {
    kept.add(name);
  }

  synchronized int size() {
    return turns.size();
  }

  /** Tells the owners first, so that they can stop before another process gets their locks. */
  void close() {
    List<Turn<Lock>> all;
    List<Fence> held;
    synchronized (this) {
      closed = true;
      all = List.copyOf(turns);
      held = List.copyOf(fences.keySet());
    }
    held.forEach(fence -> fence.lose(Lease.End.CLOSED));
    limited(CompletableFuture.runAsync(() -> {}, callbacks), ttl).join();
    all.stream().map(this::leave).toList().forEach(CompletableFuture::join);
  }

  /** Returns a future that completes with the given one, or when the limit has passed. */
  private static CompletableFuture<Boolean> limited(CompletableFuture<?> future, Duration limit) {
    return future
        .thenApply(result -> true)
        .completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS);
  }
}
