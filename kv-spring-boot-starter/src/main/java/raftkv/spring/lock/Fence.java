package raftkv.spring.lock;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import raftkv.client.Compare;
import raftkv.client.Election;
import raftkv.client.KvClient;
import raftkv.client.Lease;
import raftkv.client.Lock;
import raftkv.client.Txn;
import raftkv.client.WriteOptions;
import raftkv.spring.internal.LostLocks;

/**
 * One acquisition of a {@link KvLock} or one term of a {@link KvLeader}, with its fencing token.
 * Thread-safe, so the owner can pass it to the threads that do the work.
 *
 * <p>A process can be paused, and lose the lock, right after {@link #isHeld} has returned true.
 * Only {@link #guard} and {@link #token} protect a write against that.
 */
public final class Fence {
  private static final Log LOG = LogFactory.getLog(Fence.class);

  private final Hold hold;
  private final Executor callbacks;
  private final @Nullable Fence lender;

  /** What a lock and a leadership have in common. */
  record Hold(
      String name,
      Compare guard,
      long token,
      BooleanSupplier isAlive,
      CompletableFuture<Lease.End> end) {}

  /** Completes with true if the lock is lost, and with false if it is unlocked before that. */
  private final CompletableFuture<Boolean> lost = new CompletableFuture<>();

  /** The callbacks that wait for a loss. Guards itself, and the completion of {@link #lost}. */
  private final List<Runnable> waiting = new ArrayList<>();

  private Fence(Hold hold, Executor callbacks, @Nullable Fence lender) {
    this.lender = lender;
    this.hold = hold;
    this.callbacks = callbacks;
  }

  static Fence of(Lock lock, Executor callbacks) {
    return of(
        new Hold(lock.name(), lock.guard(), lock.token(), lock::isHeld, lock.end()), callbacks);
  }

  static Fence of(Election won, Executor callbacks) {
    return of(new Hold(won.name(), won.guard(), won.token(), won::isLeader, won.end()), callbacks);
  }

  static Fence of(Hold hold, Executor callbacks) {
    Fence fence = new Fence(hold, callbacks, null);
    var unused = hold.end().thenAccept(fence::lose);
    return fence;
  }

  /** The thread ends when idle rather than on closing, which itself causes callbacks. */
  static Executor callbackThread() {
    CustomizableThreadFactory threads = new CustomizableThreadFactory("kv-lock-callbacks-");
    threads.setDaemon(true);
    return new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
  }

  /** Gives work a view of this fence whose callbacks are dropped when the work ends. */
  void lendTo(Consumer<Fence> work) {
    Fence view = new Fence(hold, callbacks, this);
    Runnable forward = () -> view.end(true);
    onLost(forward);
    try {
      work.accept(view);
    } finally {
      removeOnLost(forward);
      view.end(!isHeld());
    }
  }

  /**
   * Returns the fencing token, which is higher than that of each earlier acquisition. A resource
   * outside the store should reject tokens below the highest that it has seen.
   */
  public long token() {
    return hold.token();
  }

  /**
   * Returns a condition that holds only while this acquisition has the lock:
   *
   * <pre>{@code
   * client.txn(Txn.when(fence.guard()).then(TxnOperation.put("report", text))).succeeded()
   * }</pre>
   */
  public Compare guard() {
    return hold.guard();
  }

  /**
   * Whether the lock is neither unlocked nor lost. Turns false before the lease can expire, but
   * only shortly after another client deletes the key. Once false, it stays false, with one
   * exception: after this machine has slept, or its clock was set forward, it is false until the
   * lease is renewed.
   */
  public boolean isHeld() {
    boolean isAlive = hold.isAlive().getAsBoolean();
    if (hold.end().isDone()) {
      // A view leaves the report to the fence that it was lent from.
      (lender == null ? this : lender).lose(hold.end().join());
      end(true);
    }
    return isAlive && !lost.isDone();
  }

  /**
   * Runs a callback once if the lock is lost, or has been lost already. Closing the registry counts
   * as a loss; unlocking does not. All callbacks of a registry or leader share one thread, so a
   * slow one delays the others. Shutdown waits for them, so a callback must not itself exit the JVM
   * or close the context.
   */
  public void onLost(Runnable callback) {
    synchronized (waiting) {
      if (!lost.isDone()) {
        waiting.add(callback);
      } else if (lost.join()) {
        callbacks.execute(() -> run(callback));
      }
    }
  }

  /** Removes a callback, unless the lock is lost already. Pass the object that was added. */
  public void removeOnLost(Runnable callback) {
    synchronized (waiting) {
      waiting.remove(callback);
    }
  }

  private void run(Runnable callback) {
    try {
      callback.run();
    } catch (RuntimeException e) {
      LOG.error("A callback for the loss of the lock '" + hold.name() + "' failed", e);
    }
  }

  /**
   * Ends the acquisition, and returns whether it had the lock until now. Asks the cluster, because
   * the news of a deleted key may still be in flight. Without a response, the lease decides.
   */
  boolean finish(KvClient client) {
    if (lost.isDone()) {
      return false;
    }
    CompletableFuture<@Nullable Boolean> exists =
        client
            .async()
            .txn(Txn.when(guard()), WriteOptions.DEFAULT)
            .handle((result, failure) -> result == null ? null : result.succeeded());
    CompletableFuture.anyOf(exists, lost).join();
    Boolean response = exists.getNow(null);
    if (response == null ? !isHeld() : !response) {
      lose(response == null ? hold.end().getNow(Lease.End.UNCONFIRMED) : Lease.End.GONE);
    }
    return end(false);
  }

  /** Returns whether this call ended the acquisition. */
  private boolean end(boolean isLoss) {
    synchronized (waiting) {
      boolean first = lost.complete(isLoss);
      waiting.forEach(this::onLost);
      waiting.clear();
      return first;
    }
  }

  void lose(Lease.End why) {
    if (end(true) && why != Lease.End.CLOSED) {
      LostLocks.COUNT.increment();
      String cause =
          why == Lease.End.GONE
              ? "its key was deleted or its lease expired"
              : "its lease was not renewed in time";
      callbacks.execute(() -> LOG.warn("Lost the lock '" + hold.name() + "': " + cause));
    }
  }
}
