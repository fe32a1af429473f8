package raftkv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lease that the client keeps alive in the background, until it is closed. Its keys are deleted
 * when it is closed or expires, which happens if this process dies or cannot reach the cluster for
 * one TTL. A lost lease stays lost; a {@link Registration} replaces its own.
 *
 * <pre>{@code
 * try (Lease lease = client.openLease(Duration.ofSeconds(10))) {
 *   client.txn(Txn.of(TxnOperation.put("jobs/7/owner", "host3").underLease(lease.id())));
 * }
 * }</pre>
 *
 * <p>The client measures the TTL from when it sends a keep-alive, so it never considers a lease
 * alive for longer than the cluster does. That includes the time that this machine sleeps, which
 * only the wall clock shows. A wall clock that was set forward looks the same, so it never ends a
 * lease: the client sends a keep-alive at once, and the response decides. Thread-safe.
 */
public final class Lease implements AutoCloseable {
  /** How often a keep-alive is sent in the lease's time. Two of them may fail. */
  private static final int KEEP_ALIVES = 3;

  /** The pause after a keep-alive that failed, as a part of the lease's time. */
  private static final int RETRIES = 20;

  private final Engine engine;
  private final long id;
  private final long ttlNanos;
  private final CompletableFuture<End> end = new CompletableFuture<>();
  private final Copies<End> ends = new Copies<>(end);
  private final AtomicBoolean isReleasing = new AtomicBoolean();
  private final AtomicBoolean releaseHasDeadline = new AtomicBoolean();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final Copies<Void> releases = new Copies<>(released);
  private final Consumer<KvException> onClientClosed = why -> end.complete(End.CLOSED);

  private final Runnable onSleep = this::scheduleKeepAlive;
  private Runnable cancelKeepAlive = () -> {};
  private Runnable cancelCheck = () -> {};
  private boolean keepAliveInFlight;

  /** Written by the loop, read by any thread. */
  private volatile Renewal renewal;

  /** The cluster has promised this much time, counted from when the request was sent. */
  private record Renewal(Moment sent, long nanos) {}

  /** Why a lease is no longer kept alive. */
  public enum End {
    /** The lease or its client was closed. */
    CLOSED,
    /** The lease was revoked or has expired; or the key of a lock or election was deleted. */
    GONE,
    /** No keep-alive succeeded in time, so the lease may have expired or be about to. */
    UNCONFIRMED
  }

  private Lease(Engine engine, long id, Duration ttl, Moment sent) {
    this.engine = engine;
    this.id = id;
    this.ttlNanos = ttl.toNanos();
    this.renewal = new Renewal(sent, ttlNanos);
  }

  /** Creates a lease and begins to keep it alive. If nobody receives it, it is revoked. */
  static CompletableFuture<Lease> open(Engine engine, Duration ttl) {
    Moment sent = engine.loop().now();
    CompletableFuture<LeaseGrant> grant =
        engine.submit(LeaseCalls.grantRequest(ttl), CallStyle.UNARY);
    CompletableFuture<Lease> opened = grant.newIncompleteFuture();
    var unused =
        grant
            .thenAccept(it -> new Lease(engine, it.leaseId(), it.ttl(), sent).handTo(opened))
            .exceptionally(failure -> {
              opened.completeExceptionally(failure);
              return null;
            });
    return opened;
  }

  /** Renews a lease that this client has given up, and keeps it alive again. */
  static CompletableFuture<Lease> resume(Engine engine, long id) {
    Moment sent = engine.loop().now();
    CompletableFuture<Lease> resumed = new CompletableFuture<>();
    return engine
        .submit(LeaseCalls.keepAliveRequest(id), CallStyle.UNARY)
        .thenAccept(ttl -> new Lease(engine, id, ttl, sent).handTo(resumed))
        .thenCompose(unused -> resumed);
  }

  private void handTo(CompletableFuture<Lease> owner) {
    engine.contract().start(this::begin, onClientClosed);
    var unusedEnd = end.thenRun(() -> engine.loop().executeIfOpen(this::stop));
    if (!owner.complete(this)) {
      var unused = discard();
    }
  }

  /** Returns the id, for {@link Lifetime.OfLease}. */
  public long id() {
    return id;
  }

  /**
   * Whether the lease is certainly alive. Check this before each step that depends on it: after a
   * process pause, {@link #end} may complete later than this turns false. After this machine has
   * slept for a TTL, or its clock was set forward, this is false until the lease is renewed.
   */
  public boolean isAlive() {
    return !end.isDone() && nanosLeft() > 0;
  }

  /** How long the lease is still certain to live without another keep-alive; zero once ended. */
  public Duration remaining() {
    long nanos = nanosLeft();
    return end.isDone() || nanos < 0 ? Duration.ZERO : Duration.ofNanos(nanos);
  }

  private long nanosLeft() {
    Renewal last = renewal;
    return last.nanos() - engine.loop().now().nanosSince(last.sent());
  }

  boolean hasEnded() {
    return end.isDone();
  }

  /**
   * Stops the keep-alives of a lock that was lost, on the loop. The lease is left to expire: if its
   * key still exists, that gives the holder time to stop.
   */
  void abandon(End why) {
    end.complete(why);
  }

  /**
   * Completes when the lease is no longer kept alive, with the reason. Callbacks run on the
   * client's thread, or on the one that releases the lease, and must not block.
   */
  public CompletableFuture<End> end() {
    return ends.next();
  }

  private void begin() {
    engine.sleepDetector.add(onSleep);
    scheduleKeepAlive();
    checkTime();
  }

  private void scheduleKeepAlive() {
    keepAliveIn(renewal.nanos() / KEEP_ALIVES - engine.loop().now().nanosSince(renewal.sent()));
  }

  private void keepAliveIn(long delayNanos) {
    cancelKeepAlive.run();
    if (!keepAliveInFlight && !end.isDone()) {
      cancelKeepAlive = engine.loop().schedule(this::keepAlive, delayNanos);
    }
  }

  /** One keep-alive. It has half of the lease's time, so that another one can follow. */
  private void keepAlive() {
    if (end.isDone()) {
      return;
    }
    keepAliveInFlight = true;
    Moment sent = engine.loop().now();
    Reply<Duration> answer = engine.replyWithin(ttlNanos / 2);
    var unused = answer.whenComplete((time, failure) -> onKeptAlive(sent, time, failure));
    launch(LeaseCalls.keepAliveRequest(id), answer);
  }

  private <R> void launch(Operation<?, ?, R> request, Reply<R> reply) {
    CallStyle style = engine.keepAlives.begin(engine.config());
    var unused = reply.whenComplete((result, failure) -> engine.keepAlives.end());
    engine.launch(request, style, reply);
  }

  private void onKeptAlive(Moment sent, @Nullable Duration time, @Nullable Throwable failure) {
    keepAliveInFlight = false;
    if (failure instanceof KvException why && why.reason().equals(KvException.LEASE_NOT_FOUND)) {
      end.complete(End.GONE);
    } else if (monotonicNanosLeft() <= 0) {
      end.complete(End.UNCONFIRMED);
    } else if (time != null) {
      renewal = new Renewal(sent, time.toNanos());
      scheduleKeepAlive();
    } else {
      keepAliveIn(ttlNanos / RETRIES);
    }
  }

  /** Only the monotonic clock ends a lease. */
  private long monotonicNanosLeft() {
    return renewal.sent().nanos() + renewal.nanos() - engine.loop().nowNanos();
  }

  private void checkTime() {
    if (end.isDone()) {
      return;
    }
    long left = monotonicNanosLeft();
    if (left <= 0) {
      end.complete(End.UNCONFIRMED);
    } else {
      cancelCheck = engine.loop().schedule(this::checkTime, left);
    }
  }

  private void stop() {
    cancelKeepAlive.run();
    cancelCheck.run();
    engine.sleepDetector.remove(onSleep);
    engine.contract().forget(onClientClosed);
  }

  /**
   * Revokes the lease asynchronously. The future completes when its keys are deleted or the attempt
   * has failed, in which case they expire with the lease. Repeated calls wait for the same request.
   */
  public CompletableFuture<Void> release() {
    // A closed client leaves its leases to expire, because the work that they protect may continue.
    return release(!end.isDone() || end.join() != End.CLOSED);
  }

  /** Releases a lease that protects no work, even while the client is closing. */
  CompletableFuture<Void> discard() {
    return release(true);
  }

  private CompletableFuture<Void> release(boolean revokes) {
    engine.contract().finishBeforeClosing(released);
    if (isReleasing.compareAndSet(false, true)) {
      // The owner's callbacks run first, so that it can stop before another client takes over.
      engine.contract().callOrLog("a callback", () -> end.complete(End.CLOSED));
      if (revokes && end.join() != End.GONE) {
        revoke();
      } else {
        released.complete(null);
      }
    }
    if (releaseHasDeadline.compareAndSet(false, true)) {
      var unused =
          released.completeOnTimeout(
              null, releaseNanos() + Contract.CLOSE_NANOS, TimeUnit.NANOSECONDS);
    }
    return releases.next();
  }

  /** After one TTL, the lease is gone anyway. */
  private long releaseNanos() {
    return Math.min(ttlNanos, engine.config().timeout().toNanos());
  }

  private void revoke() {
    Reply<DeletedKeys> reply = engine.replyWithin(releaseNanos());
    var unused = reply.whenComplete((deleted, failure) -> released.complete(null));
    engine.contract().admitWhileClosing(() -> launch(LeaseCalls.releaseRequest(id), reply), reply);
  }

  /**
   * Revokes the lease and deletes its keys. Never throws, and does not wait in a callback; see
   * {@link #release}.
   */
  @Override
  public void close() {
    var unused = release();
    if (!engine.contract().isInCallback()) {
      // Not join: a callback on the same future may block the thread that would wake this one.
      Wait.UNINTERRUPTIBLY.until(released, releaseNanos() + Contract.CLOSE_NANOS);
    }
  }
}
