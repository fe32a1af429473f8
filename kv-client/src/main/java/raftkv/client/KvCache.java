package raftkv.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;

/**
 * A local copy of all keys with a prefix, kept up to date in the background. Thread-safe.
 *
 * <pre>{@code
 * try (KvCache cache = client.cache("config/")) {
 *   cache.addListener((view, changes) -> reload(view));
 *   KvEntry limit = cache.view().get("config/limit");
 * }
 * }</pre>
 *
 * <p>Each {@link CacheView} equals the store at its index, so a transaction is never half visible.
 * The cache survives failovers, outages and compactions. It stops only when it or its client is
 * closed, when access is denied, or when it notices a restore or a rollback of the cluster. It then
 * keeps its last view, and {@link #failure} says why it stopped.
 */
public final class KvCache implements AutoCloseable {
  static final System.Logger LOG = System.getLogger(KvCache.class.getName());

  private final Engine engine;
  private final String prefix;
  private final CacheFeed feed;

  /** Guards the listeners and all writes to the fields below. Notified after each change. */
  private final Object lock = new Object();

  private final IdentityHashMap<Listener, Thread> listeners = new IdentityHashMap<>();
  private volatile CacheView view = CacheView.EMPTY;
  private volatile Moment currentAt;
  private volatile @Nullable KvException failure;

  /** Receives the changes of a cache. Each listener has its own thread, and may block it. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Reports a new view. The first call reports all existing keys as created, even if there are
     * none. Changes that arrive during a call are merged into the next one, so a listener may skip
     * views. If it throws, the exception is logged and these changes are not reported again.
     *
     * @param changes the {@linkplain CacheView#changesSince differences} from the previous call
     */
    void changed(CacheView view, List<WatchEvent> changes);

    /** Reports that the cache has stopped, or was closed. This is the last call. */
    default void stopped(KvException cause) {}
  }

  KvCache(Engine engine, String prefix, Duration checkInterval) {
    this.engine = engine;
    this.prefix = prefix;
    this.currentAt = engine.loop().now();
    this.feed = new CacheFeed(engine, prefix, checkInterval, this);
  }

  /** The future completes once the keys are loaded and watched. */
  CompletableFuture<Void> start() {
    return feed.start();
  }

  /** Returns the newest view, without blocking. Use one view for reads that must be consistent. */
  public CacheView view() {
    return view;
  }

  /**
   * Returns how long ago the cache was last known to be current: it includes every write that was
   * acknowledged before then. The cache confirms this with a quorum every two seconds, so that is
   * about the maximum in a healthy cluster, even though changes arrive at once. The value keeps
   * growing while there is no quorum or no connection, and after the cache has stopped.
   */
  public Duration staleness() {
    Moment since = currentAt;
    return Duration.ofNanos(engine.loop().now().nanosSince(since));
  }

  /**
   * Waits for a view that includes a log index. To read your own write, pass the index of its
   * result, such as {@link PutResult#modIndex}. The write may be outside the prefix.
   *
   * @throws KvException with {@link KvException#DEADLINE} after the timeout, or the {@link
   *     #failure} if the cache stops before it reaches the index
   */
  public CacheView awaitIndex(long index, Duration timeout) throws InterruptedException {
    engine.contract().checkMayBlock();
    long timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
    if (view.index() < index) {
      engine.loop().executeIfOpen(() -> feed.hurryTo(index));
    }
    long startNanos = engine.loop().nowNanos();
    synchronized (lock) {
      while (view.index() < index) {
        KvException cause = failure;
        if (cause != null) {
          throw cause;
        }
        long left = timeoutNanos - (engine.loop().nowNanos() - startNanos);
        if (left <= 0) {
          String text = this + " is at index " + view.index() + ", and did not reach " + index;
          throw new KvException(
              KvException.DEADLINE, Outcome.NOT_APPLIED, Recovery.LATER, text, null, Map.of());
        }
        TimeUnit.NANOSECONDS.timedWait(lock, left);
      }
      return view;
    }
  }

  /** Returns why the cache has stopped, or null while it is running. */
  public @Nullable KvException failure() {
    return failure;
  }

  /** Adds a listener, unless it was already added. Its first call reports the current view. */
  public void addListener(Listener listener) {
    Objects.requireNonNull(listener, "listener");
    synchronized (lock) {
      if (!listeners.containsKey(listener)) {
        Thread thread = new Thread(() -> serve(listener), "kv-cache-listener");
        thread.setDaemon(true);
        thread.start();
        listeners.put(listener, thread);
      }
    }
  }

  /** Removes a listener. This does not wait for a call that is already under way. */
  public void removeListener(Listener listener) {
    Objects.requireNonNull(listener, "listener");
    synchronized (lock) {
      listeners.remove(listener);
      lock.notifyAll();
    }
  }

  /** A listener has no queue. However slow it is, it holds on to two views at most. */
  private void serve(Listener listener) {
    CacheView reported = CacheView.EMPTY;
    while (awaitNews(listener, reported)) {
      KvException cause = failure;
      CacheView next = view;
      boolean closed = cause != null && cause.reason().equals(KvException.CLOSED);
      List<WatchEvent> changes = next.changesSince(reported);
      if (!closed && (reported == CacheView.EMPTY || !changes.isEmpty())) {
        call(() -> listener.changed(next, changes));
      } else if (cause != null) {
        removeListener(listener);
        call(() -> listener.stopped(cause));
      }
      reported = next;
    }
  }

  /** Returns false once the listener has been removed. */
  private boolean awaitNews(Listener listener, CacheView reported) {
    synchronized (lock) {
      while (Thread.currentThread().equals(listeners.get(listener))) {
        if (view != reported || failure != null) {
          return true;
        }
        try {
          lock.wait();
        } catch (InterruptedException leftByListener) {
          LOG.log(Level.DEBUG, () -> "a listener of " + this + " was interrupted, and continues");
        }
      }
      return false;
    }
  }

  private void call(Runnable listener) {
    Contract.logFailure(KvCache.class, "a listener of " + this, Contract.callOnOwnThread(listener));
  }

  void publish(CacheView next) {
    synchronized (lock) {
      if (failure == null) {
        view = next;
        lock.notifyAll();
      }
    }
  }

  /** Records that the view includes all writes that were acknowledged before this time. */
  void confirm(Moment time) {
    synchronized (lock) {
      if (failure == null) {
        currentAt = time;
      }
    }
  }

  void fail(KvException cause) {
    synchronized (lock) {
      if (failure == null) {
        failure = cause;
        lock.notifyAll();
      }
    }
  }

  /** Stops the cache with {@link KvException#CLOSED}. This does not wait for listeners. */
  @Override
  public void close() {
    feed.close(KvException.permanent(KvException.CLOSED, this + " was closed"));
  }

  @Override
  public String toString() {
    return "the cache of \"" + prefix + "\"";
  }
}
