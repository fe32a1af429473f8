package raftkv.spring.lock;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;
import raftkv.client.LockOptions;

/**
 * A reentrant lock that one thread in the cluster owns at a time. Its lease is renewed in the
 * background. All objects that a registry returns for one name are the same lock.
 *
 * <pre>{@code
 * KvLock lock = registry.obtain("report");
 * lock.lock();
 * try {
 *   storage.write(report, lock.fence().token());
 * } finally {
 *   lock.unlock();
 * }
 * }</pre>
 *
 * <p>The owner can lose the lock; see {@link Fence}. It must still unlock it, and until then the
 * registry's other threads wait. After a loss, the owner's last {@link #unlock} and its attempts to
 * lock again throw {@link ConcurrentModificationException}.
 *
 * <p>While the cluster is unreachable, the lock counts as unavailable. The methods that acquire it
 * throw {@link org.springframework.dao.CannotAcquireLockException} if the cluster rejects them
 * permanently, or the registry is closed.
 */
public final class KvLock implements Lock {
  private final KvLocks registry;
  private final String name;

  /** The lock's state in this process. It exists while a thread owns or awaits the lock. */
  static final class Local {
    /** Admits one thread at a time to the cluster's queue, and all once the registry is closed. */
    final Semaphore entry = new Semaphore(1, true);

    volatile @Nullable Thread owner;

    /** Counts reentries. Only the owner uses it. */
    int holds;

    /** Holds and calls in progress. Guarded by the registry's map. */
    int users;

    volatile @Nullable Fence fence;
  }

  private interface ClusterStep<E extends Exception> {
    @Nullable Fence acquire() throws E;
  }

  private interface LocalStep<E extends Exception> {
    boolean enter(Semaphore entry) throws E;
  }

  KvLock(KvLocks registry, String name) {
    this.registry = registry;
    this.name = name;
  }

  /** Returns the name in the cluster, as {@code kv-cli lock} and {@code etcdctl lock} take it. */
  public String name() {
    return name;
  }

  /**
   * Returns the current thread's acquisition, even if it has been lost.
   *
   * @throws IllegalMonitorStateException if the current thread does not own the lock
   */
  public Fence fence() {
    return Objects.requireNonNull(owned().fence);
  }

  /**
   * Returns the acquisition of whichever thread of this registry holds the lock; empty if none
   * does, or it has lost the lock. This suits leader election, where the initiator's thread owns
   * the lock and other threads do the work.
   */
  public Optional<Fence> fenceIfHeld() {
    return Optional.ofNullable(registry.find(name)).map(local -> local.fence).filter(Fence::isHeld);
  }

  @Override
  public void lock() {
    acquire(
        entry -> {
          entry.acquireUninterruptibly();
          return true;
        },
        () -> registry.cluster().acquire(name, LockOptions.FOREVER));
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    boolean unused = tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
  }

  /** Asks the cluster once. If it is unreachable, that takes the client's timeout. */
  @Override
  public boolean tryLock() {
    return acquire(Semaphore::tryAcquire, () -> registry.cluster().acquire(name, Duration.ZERO));
  }

  /**
   * Waits for the lock. However short the time is, the cluster gets a second to say whether the
   * lock is free, and another to remove a waiter that gives up.
   */
  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long start = System.nanoTime();
    Duration patience = Duration.ofNanos(Math.max(0, unit.toNanos(time)));
    return acquire(
        entry -> entry.tryAcquire(time, unit),
        () ->
            registry
                .cluster()
                .acquireInterruptibly(name, patience.minusNanos(System.nanoTime() - start)));
  }

  private <E extends Exception> boolean acquire(LocalStep<E> inProcess, ClusterStep<E> inCluster)
      throws E {
    Local local = registry.retain(name);
    boolean acquired = false;
    try {
      if (Thread.currentThread().equals(local.owner)) {
        reenter(local);
        acquired = true;
      } else {
        registry.cluster().requireOpen(name);
        acquired = inProcess.enter(local.entry) && takeOver(local, inCluster);
      }
      return acquired;
    } finally {
      if (!acquired) {
        registry.release(name);
      }
    }
  }

  private void reenter(Local local) {
    if (!Objects.requireNonNull(local.fence).isHeld()) {
      // LockRegistryLeaderInitiator unlocks after an exception, but not after a false result.
      throw lost();
    }
    local.holds++;
  }

  /** Runs with the entry's permit, and passes that on unless this thread becomes the owner. */
  private <E extends Exception> boolean takeOver(Local local, ClusterStep<E> inCluster) throws E {
    Fence fence = null;
    try {
      fence = inCluster.acquire();
    } finally {
      if (fence == null) {
        local.entry.release();
      }
    }
    if (fence != null) {
      local.fence = fence;
      local.holds = 1;
      local.owner = Thread.currentThread();
    }
    return fence != null;
  }

  /**
   * Releases one hold. If the cluster is unreachable, the lock expires after its TTL.
   *
   * @throws IllegalMonitorStateException if the current thread does not own the lock
   * @throws ConcurrentModificationException if this was the last hold, and the lock had been lost.
   *     The thread no longer owns it
   */
  @Override
  public void unlock() {
    Local local = owned();
    try {
      if (local.holds == 1) {
        Fence fence = Objects.requireNonNull(local.fence);
        local.fence = null;
        if (!registry.cluster().release(name, fence)) {
          throw lost();
        }
      }
    } finally {
      if (--local.holds == 0) {
        local.owner = null;
        local.entry.release();
      }
      registry.release(name);
    }
  }

  /** Throws {@link UnsupportedOperationException}. */
  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("a distributed lock has no conditions");
  }

  private Local owned() {
    Local local = registry.find(name);
    if (local == null || !Thread.currentThread().equals(local.owner)) {
      throw new IllegalMonitorStateException(
          "the current thread does not own the lock '" + name + "'");
    }
    return local;
  }

  private ConcurrentModificationException lost() {
    return new ConcurrentModificationException(
        "the lock '" + name + "' was lost, so another client may have changed what it protects");
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  public boolean equals(@Nullable Object other) {
    return other instanceof KvLock lock && registry == lock.registry && name.equals(lock.name);
  }

  @Override
  public int hashCode() {
    return name.hashCode();
  }

  @Override
  public String toString() {
    return "KvLock[" + name + "]";
  }
}
