package raftkv.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.RequestId;

/**
 * The border between the application and the client's loop. Every call, wait and callback crosses
 * it here, which enforces the rules in the description of {@link KvClient}. Thread-safe.
 *
 * <pre>
 *   what crosses                  through                     and so
 *   a request                     admit                       is refused after close
 *   a stream, handle or waiter    start, forget               is ended by close, once
 *   a thread that will wait       checkMayBlock, then await   cannot wait for itself, or forever
 *   the application's code        call, callOrLog             cannot throw into the loop
 *   the release of a lease        finishBeforeClosing         is not cut off by close
 * </pre>
 *
 * <p>Arguments are checked on the caller's thread, by building the request before it crosses.
 *
 * <p>Callbacks run on the loop, and one may never return: {@code System.exit} blocks until the
 * shutdown hooks, which use the client, have finished. So no wait relies on the loop's timers.
 */
final class Contract {
  /** How long closing waits for the cluster, and then again for the loop. */
  static final long CLOSE_NANOS = 1_000_000_000L;

  /** How late the loop may be before it counts as blocked. Its first request loads many classes. */
  private static final long LATE_NANOS = 5_000_000_000L;

  private final ClientLoop loop;
  private final Duration timeout;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /** Ends each stream, handle and waiter that is open. The engine tracks the requests. */
  private final Set<Consumer<KvException>> open = ConcurrentHashMap.newKeySet();

  private final Set<CompletableFuture<Void>> releases = ConcurrentHashMap.newKeySet();

  /** The threads that are inside {@link #call}, other than the loop. */
  private final Set<Thread> inCallback = ConcurrentHashMap.newKeySet();

  Contract(ClientLoop loop, Duration timeout) {
    this.loop = loop;
    this.timeout = timeout;
  }

  /** Runs the first step of a request on the loop, or fails the request with CLOSED. */
  void admit(Runnable launch, Reply<?> reply) {
    if (closed.get()) {
      reply.completeExceptionally(closed());
    } else {
      admitWhileClosing(launch, reply);
    }
  }

  /** Like {@link #admit}, for the request of a release, which closing waits for. */
  void admitWhileClosing(Runnable launch, Reply<?> reply) {
    try {
      loop.execute(launch);
    } catch (RejectedExecutionException loopClosed) {
      reply.completeExceptionally(closed());
    }
  }

  /**
   * Starts something that lasts until it is {@linkplain #forget forgotten} or the client is closed.
   *
   * @param begin runs on the loop, unless the end comes first
   * @param onClosed runs at most once, on any thread
   */
  void start(Runnable begin, Consumer<KvException> onClosed) {
    open.add(onClosed);
    if (closed.get()) {
      end(onClosed);
      return;
    }
    loop.executeIfOpen(() -> {
      if (open.contains(onClosed)) {
        begin.run();
      }
    });
  }

  boolean isClosed() {
    return closed.get();
  }

  void forget(Consumer<KvException> onClosed) {
    open.remove(onClosed);
  }

  private void end(Consumer<KvException> onClosed) {
    if (open.remove(onClosed)) {
      onClosed.accept(closed());
    }
  }

  @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
  void finishBeforeClosing(CompletableFuture<Void> release) {
    if (releases.add(release)) {
      var unused = release.thenRun(() -> releases.remove(release));
    }
  }

  /** Runs code of the application that must not block, and returns what it threw. */
  @Nullable Throwable call(Runnable callback) {
    boolean marked = !loop.isCurrentThread() && inCallback.add(Thread.currentThread());
    Throwable thrown = callOnOwnThread(callback);
    if (marked) {
      inCallback.remove(Thread.currentThread());
    }
    return thrown;
  }

  /** Like {@link #call}, for code that has a thread to itself, and so may wait for a close. */
  static @Nullable Throwable callOnOwnThread(Runnable callback) {
    try {
      callback.run();
      return null;
    } catch (Throwable thrown) {
      return thrown;
    }
  }

  /** Like {@link #call}, if a failure can be reported to nobody else. */
  void callOrLog(String what, Runnable callback) {
    logFailure(KvClient.class, what, call(callback));
  }

  static void logFailure(Class<?> logger, String what, @Nullable Throwable thrown) {
    if (thrown != null) {
      System.getLogger(logger.getName()).log(Level.WARNING, what + " failed", thrown);
    }
  }

  /** Whether this thread is in a callback, where closing does not wait. */
  boolean isInCallback() {
    return loop.isCurrentThread() || inCallback.contains(Thread.currentThread());
  }

  /** A blocking method calls this before it has any effect. */
  void checkMayBlock() {
    if (loop.isCurrentThread()) {
      throw new IllegalStateException(
          "a blocking method was called on the client's own thread, which would deadlock");
    }
  }

  /**
   * Waits for a result, ignoring interrupts.
   *
   * @throws KvException if the call failed
   */
  <R extends @Nullable Object> R await(CompletableFuture<R> future) {
    return await(future, Wait.UNINTERRUPTIBLY);
  }

  /**
   * Waits for a result. A {@link Reply} has its own deadline. Anything else, such as a lock, may
   * take any time, but fails if the loop is blocked for the client's timeout.
   */
  <R extends @Nullable Object, E extends Exception> R await(
      CompletableFuture<R> future, Wait<E> wait) throws E {
    while (!(future instanceof Reply) && !future.isDone()) {
      CompletableFuture<Void> probe = new CompletableFuture<>();
      loop.executeIfOpen(() -> probe.complete(null));
      if (isOverdue(future, timeout.toNanos(), wait) && !probe.isDone()) {
        future.completeExceptionally(blocked(Outcome.NOT_APPLIED, null));
      }
    }
    try {
      return future.join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof KvException why) {
        throw why;
      }
      throw failed;
    }
  }

  /** Waits in two steps, so that the loop also gets its time after the process was paused. */
  static <E extends Exception> boolean isOverdue(
      CompletableFuture<?> future, long nanos, Wait<E> wait) throws E {
    return !wait.until(future, nanos) && !wait.until(future, LATE_NANOS);
  }

  /**
   * Refuses new calls, ends all that is open, and lets the releases finish.
   *
   * @param drain acknowledges responses and ends the idle streams; runs on the loop after the
   *     releases
   * @param stop ends the requests, the connections and the loop; runs once, on the loop
   */
  void close(Supplier<CompletableFuture<Void>> drain, Runnable stop) {
    if (closed.compareAndSet(false, true)) {
      loop.execute(() -> closeOnLoop(drain, stop));
    }
    if (isInCallback()
        || Wait.UNINTERRUPTIBLY.until(stopped, CLOSE_NANOS)
        || Wait.UNINTERRUPTIBLY.until(stopped, CLOSE_NANOS)) {
      return;
    }
    // The loop is blocked. This thread must not take over, because the next callback may block too.
    Thread closer = new Thread(() -> open.forEach(this::end), "kv-client-closer");
    closer.setDaemon(true);
    closer.start();
  }

  private void closeOnLoop(Supplier<CompletableFuture<Void>> drain, Runnable stop) {
    open.forEach(this::end);
    CompletableFuture<Void> drained = new CompletableFuture<>();
    Runnable unusedTimer = loop.schedule(() -> drained.complete(null), CLOSE_NANOS);
    var unusedDrain =
        CompletableFuture.allOf(releases.toArray(new CompletableFuture<?>[0]))
            .thenComposeAsync(released -> drain.get(), loop::executeIfOpen)
            .thenRun(() -> drained.complete(null));
    var unusedStop =
        drained.thenRunAsync(stop, loop::execute).thenRun(() -> stopped.complete(null));
  }

  /** The exception of a call that had no effect, because the client or its handle is closed. */
  static KvException closed() {
    return closed(Outcome.NOT_APPLIED, null);
  }

  static KvException closed(Outcome outcome, @Nullable RequestId id) {
    return new KvException(
        KvException.CLOSED, outcome, Recovery.NONE, "the client was closed", id, Map.of());
  }

  static KvException blocked(Outcome outcome, @Nullable RequestId id) {
    String text = "timed out: the client's thread does not respond; a callback may be blocking it";
    return new KvException(KvException.DEADLINE, outcome, Recovery.LATER, text, id, Map.of());
  }
}
