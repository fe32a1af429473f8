package raftkv.client;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.WaitingLine;

/**
 * One attempt to acquire a lock or win an election: opens a lease, stores a key under it and
 * follows the {@link WaitingLine}. An attempt that fails or gives up revokes its lease. Owned by
 * the loop.
 *
 * @param <T> {@link Lock} or {@link Election}
 */
final class LockAttempt<T> {
  private final Engine engine;
  private final AsyncKv kv;
  private final String name;
  private final LockOptions options;
  private final Function<Place, T> handle;
  private final long startNanos;
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private final Turn<T> turn = new Turn<>(left);

  /** Whether there is a lease, and may be a key. Read by the thread that cancels. */
  private volatile boolean joined;

  /**
   * A place in a line.
   *
   * @param token the index at which the key was created: higher than that of each earlier holder
   */
  record Place(String name, String key, long token, Lease lease) {}

  /**
   * Prepares an attempt.
   *
   * @param handle creates what the caller receives on success
   */
  LockAttempt(
      Engine engine, AsyncKv kv, String name, LockOptions options, Function<Place, T> handle) {
    this.engine = engine;
    this.kv = kv;
    this.name = name;
    this.options = options;
    this.handle = handle;
    this.startNanos = engine.loop().nowNanos();
  }

  /** Joins the line, from any thread. */
  Turn<T> start(KvValue value) {
    var unusedEnd =
        turn.whenComplete(
            (taken, failure) -> {
              if (!joined) {
                left.complete(null);
              }
            });
    var unused =
        Lease.open(engine, options.ttl())
            .whenComplete(
                (lease, failure) -> {
                  if (lease == null) {
                    turn.completeExceptionally(failure);
                  } else {
                    enter(lease, value);
                  }
                });
    return turn;
  }

  private void enter(Lease lease, KvValue value) {
    joined = true;
    var unusedEnd =
        turn.whenComplete(
            (taken, failure) -> {
              if (taken == null) {
                var unused = lease.release().thenRun(() -> left.complete(null));
              }
            });
    if (turn.isDone()) {
      return;
    }
    var unusedLoss = lease.end().thenAccept(this::onLeaseEnd);
    String key = LineStore.prefix(name) + Long.toHexString(lease.id());
    var unusedPut =
        kv.put(key, value, new Lifetime.OfLease(lease.id()), WriteOptions.DEFAULT)
            .whenComplete(
                (put, failure) -> {
                  if (put == null) {
                    turn.completeExceptionally(failure);
                  } else {
                    turn.joinedWith(put);
                    Place place = new Place(name, key, put.createIndex(), lease);
                    engine.loop().executeIfOpen(new InLine(place)::start);
                  }
                });
  }

  private void onLeaseEnd(Lease.End end) {
    String reason = end == Lease.End.CLOSED ? KvException.CLOSED : KvException.LEASE_NOT_FOUND;
    turn.completeExceptionally(failure(reason, "the lease was lost"));
  }

  private KvException failure(String reason, String event) {
    String message = event + " while waiting for '" + name + "'";
    return new KvException(reason, Outcome.NOT_APPLIED, Recovery.LATER, message, null, Map.of());
  }

  /** The attempt from when its key exists until its lease ends. */
  private final class InLine implements WaitingLine.Listener {
    private final Place place;
    private final LineStore store;
    private @Nullable Runnable cancelTimeout;

    InLine(Place place) {
      this.place = place;
      this.store = new LineStore(engine, name, place.lease(), this::onFailure);
    }

    void start() {
      WaitingLine line =
          new WaitingLine(store, new WaitingLine.Place(place.key(), place.token()), this);
      line.start();
      var unused = place.lease().end().thenRun(() -> engine.loop().executeIfOpen(() -> stop(line)));
    }

    private void stop(WaitingLine line) {
      line.stop();
      if (cancelTimeout != null) {
        cancelTimeout.run();
      }
    }

    /** The timeout starts here, so that a free lock is acquired even with no patience. */
    @Override
    public void waiting() {
      if (cancelTimeout == null && options.patience().compareTo(LockOptions.FOREVER) < 0) {
        long leftNanos = options.patience().toNanos() - (engine.loop().nowNanos() - startNanos);
        cancelTimeout = engine.loop().schedule(() -> turn.complete(null), leftNanos);
      }
      KvEntry blocker = store.blocker();
      if (blocker != null) {
        turn.blockedBy(blocker);
      }
    }

    @Override
    public void acquired() {
      turn.complete(handle.apply(place));
    }

    @Override
    public void lost() {
      String event = "the key '" + place.key() + "' was deleted or its lease expired";
      end(failure(KvException.KEY_DELETED, event), Lease.End.GONE);
    }

    private void onFailure(Throwable failure) {
      end(failure, Lease.End.UNCONFIRMED);
    }

    private void end(Throwable forWaiter, Lease.End forHolder) {
      if (!turn.completeExceptionally(forWaiter)) {
        place.lease().abandon(forHolder);
      }
    }
  }
}
