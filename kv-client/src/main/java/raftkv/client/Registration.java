package raftkv.client;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A key that exists while this process runs and reaches the cluster. If the key is deleted or its
 * lease is lost, it is written again, unless another client has taken it. Thread-safe.
 *
 * <pre>{@code
 * try (Registration up = client.register("services/web/host7", "up", Duration.ofSeconds(10))) {
 *   serve();
 * }
 * }</pre>
 *
 * <p>It retries after every error, including a denied permission, until it or its client is closed.
 * Problems are logged through {@link System.Logger}, under the name of this class.
 */
public final class Registration implements AutoCloseable {
  // Each check reads the key, and then does one thing:
  //
  //   the key is                       the check                   the next check follows
  //   on the newest lease, still kept  watches it                  a change, or the end of the
  //   another client's                 watches it                  watch or the lease
  //   on an own lease, and none is     renews that lease, or else  the renewal or the put
  //   still kept                       puts it with a new one
  //   absent, or on an older own       puts it, with a new lease   the put, whatever its outcome
  //   lease                            if the newest is lost
  //
  // Until the first put has succeeded, another client's key is replaced too. But every put requires
  // the version that was read, so one that is delayed cannot overwrite a successor. No check relies
  // on an earlier one, so unknown outcomes, compaction and restores need no handling of their own.
  //
  // A lost lease may have survived in the cluster, with the key. So it is revoked only by closing.
  // Renewing it works in a full store, which refuses a new lease, and is no change for watchers.

  private static final System.Logger LOG = System.getLogger(Registration.class.getName());
  private static final long MIN_PAUSE_NANOS = 10_000_000L;

  /** To change the value, a program registers again, and closes this one within this time. */
  private static final long HANDOVER_NANOS = 1_000_000_000L;

  /** No lease is added while the key's own can be renewed, so the oldest ones hold no key. */
  private static final int MAX_LEASES = 8;

  private final Engine engine;
  private final AsyncKv kv;
  private final String key;
  private final TxnOperation.Put put;
  private final Duration ttl;
  private final long ttlNanos;
  private final long startDeadlineNanos;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final Consumer<KvException> onClientClosed = this::stop;

  /** Oldest first. Only the newest can still be kept alive. */
  private final Deque<Lease> leases = new ConcurrentLinkedDeque<>();

  /** The lease that the key was last seen on; 0 if none. */
  private volatile long keyLeaseId;

  private volatile boolean isStopped;

  // Owned by the loop.
  private @Nullable ResumingWatch watch;
  private Runnable cancelPause = () -> {};
  private long pauseNanos;
  private long lastPauseStartNanos;
  private String lastProblem = "";

  Registration(Engine engine, AsyncKv kv, String key, KvValue value, Duration ttl) {
    Keys.check(key);
    this.engine = engine;
    this.kv = kv;
    this.key = key;
    this.put = TxnOperation.put(key, Objects.requireNonNull(value, "value"));
    this.ttl = ttl;
    this.ttlNanos = ttl.toNanos();
    this.lastPauseStartNanos = engine.loop().nowNanos();
    this.startDeadlineNanos = lastPauseStartNanos + engine.config().timeout().toNanos();
  }

  /** Starts from any thread. The future completes with the first put, or the first failure. */
  CompletableFuture<Void> start() {
    engine.contract().start(this::check, onClientClosed);
    return started;
  }

  /**
   * Whether the key is on a lease of this registration that is certainly alive. Turns false only
   * shortly after another client deletes or takes the key, so it is no substitute for a {@link
   * Lock}.
   */
  public boolean isRegistered() {
    Lease newest = leases.peekLast();
    return newest != null && newest.id() == keyLeaseId && newest.isAlive();
  }

  private void check() {
    PageRequest request = PageRequest.of(KeyRange.key(key)).with(PageRequest.Part.KEYS);
    then(kv.list(request, ReadMode.LINEARIZABLE), this::onRead);
  }

  private void onRead(ListPage page) {
    KvEntry entry = page.entries().isEmpty() ? null : page.entries().get(0);
    long modIndex = entry == null ? 0 : entry.modIndex();
    keyLeaseId = entry == null ? 0 : entry.leaseId();
    Lease newest = leases.peekLast();
    boolean isOwn = leases.stream().anyMatch(lease -> lease.id() == keyLeaseId);
    if (entry != null && !isOwn && started.isDone()) {
      long taker = keyLeaseId;
      var unused = engine.loop().schedule(() -> warnIfStillTaken(taker), HANDOVER_NANOS);
      watchAfter(page);
    } else if (newest == null || newest.hasEnded()) {
      CompletableFuture<Lease> next = isOwn ? resumeOrOpen() : Lease.open(engine, ttl);
      then(next.thenApply(this::adopt), lease -> attach(lease, modIndex));
    } else if (newest.id() != keyLeaseId) {
      attach(newest, modIndex);
    } else {
      lastProblem = "";
      watchAfter(page);
    }
  }

  /** The key outlives an expired lease for a moment, in which it can still move to a new one. */
  private CompletableFuture<Lease> resumeOrOpen() {
    return Lease.resume(engine, keyLeaseId)
        .exceptionallyCompose(thrown ->
            thrown.getCause() instanceof KvException why
                    && why.reason().equals(KvException.LEASE_NOT_FOUND)
                ? Lease.open(engine, ttl)
                : CompletableFuture.failedFuture(thrown));
  }

  private Lease adopt(Lease lease) {
    leases.add(lease);
    leases.removeIf(older -> older.id() == lease.id() && !older.equals(lease));
    if (leases.size() > MAX_LEASES) {
      leases.remove();
    }
    // Closing sets the flag before it reads the leases, so one side releases this one.
    if (isStopped) {
      var unused = lease.discard();
    }
    var unused = lease.end().thenRunAsync(this::endWatch, engine.loop()::executeIfOpen);
    return lease;
  }

  private void attach(Lease lease, long modIndex) {
    if (lease.id() == keyLeaseId) {
      onAttached(lease, true);
      return;
    }
    Txn txn = Txn.when(Compare.modIndex(key, modIndex)).then(put.underLease(lease.id()));
    then(kv.txn(txn, WriteOptions.DEFAULT), result -> onAttached(lease, result.succeeded()));
  }

  private void onAttached(Lease lease, boolean succeeded) {
    if (succeeded) {
      keyLeaseId = lease.id();
      if (!started.complete(null)) {
        LOG.log(Level.INFO, "registered '" + key + "' again");
      }
    } else if (!started.isDone() && engine.loop().nowNanos() - startDeadlineNanos > 0) {
      throw KvException.permanent(KvException.DEADLINE, "others keep changing '" + key + "'");
    }
    checkAfterPause();
  }

  private <R> void then(CompletableFuture<R> step, Consumer<R> next) {
    var unused =
        step.thenAccept(
                result -> {
                  if (!isStopped) {
                    next.accept(result);
                  }
                })
            .exceptionally(this::onFailure);
  }

  private @Nullable Void onFailure(Throwable thrown) {
    Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    String reason = cause instanceof KvException why ? why.reason() : String.valueOf(cause);
    if (!started.isDone()) {
      stop(Objects.requireNonNullElse(cause, thrown));
    } else if (!isStopped && !engine.contract().isClosed()) {
      if (reason.equals(KvException.LEASE_NOT_FOUND)) {
        leases.getLast().abandon(Lease.End.GONE);
      }
      warn("retrying after " + reason);
      checkAfterPause();
    }
    return null;
  }

  private void warnIfStillTaken(long taker) {
    if (!isStopped && keyLeaseId == taker) {
      warn("another client has taken the key");
    }
  }

  private void warn(String problem) {
    if (!problem.equals(lastProblem)) {
      lastProblem = problem;
      LOG.log(Level.WARNING, "cannot register '" + key + "': " + problem);
    }
  }

  /** The pause doubles up to half a TTL, and starts again after a quiet TTL. */
  private void checkAfterPause() {
    long now = engine.loop().nowNanos();
    long doubled = now - lastPauseStartNanos > ttlNanos ? 0 : 2 * pauseNanos;
    pauseNanos = Math.max(MIN_PAUSE_NANOS, Math.min(doubled, ttlNanos / 2));
    lastPauseStartNanos = now;
    long jittered = engine.random().nextLong(pauseNanos / 2, pauseNanos);
    cancelPause = engine.loop().schedule(this::check, jittered);
  }

  private void watchAfter(ListPage page) {
    WatchOptions from = WatchOptions.from(page.index() + 1);
    watch = new ResumingWatch(engine, KeyRange.key(key), from, new Changes());
    watch.expectCluster(page.by().clusterId());
    watch.request(1);
    watch.start();
  }

  /** Without a watch, a check is in progress or due already. */
  private void endWatch() {
    if (watch != null) {
      watch.cancel();
      watch = null;
      if (!isStopped) {
        checkAfterPause();
      }
    }
  }

  private final class Changes implements ResumingWatch.Receiver {
    @Override
    public void changed(WatchBatch batch) {
      KvEntry entry = batch.events().get(batch.events().size() - 1).entry();
      keyLeaseId = entry == null ? 0 : entry.leaseId();
      endWatch();
    }

    /** While no node has a stream left, the checks poll. */
    @Override
    public boolean waitsForRoom() {
      return false;
    }

    @Override
    public void failed(KvException why) {
      endWatch();
    }
  }

  /** Stops from any thread. A registration that nobody has received is released. */
  private void stop(Throwable why) {
    isStopped = true;
    engine.contract().forget(onClientClosed);
    engine.loop().executeIfOpen(this::endWatch);
    engine.loop().executeIfOpen(() -> cancelPause.run());
    if (started.completeExceptionally(why)) {
      release();
    }
  }

  private void release() {
    for (Lease lease : leases) {
      var unused = lease.discard();
    }
  }

  /**
   * Revokes this registration's leases, which deletes the key unless another client has taken it.
   * Never throws: if the cluster is unreachable, the key expires after its TTL.
   */
  @Override
  public void close() {
    stop(Contract.closed());
    release();
    leases.forEach(Lease::close);
  }
}
