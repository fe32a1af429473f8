package raftkv.client;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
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
  private final KvValue value;
  private final long startNanos;
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private final Turn<T> turn;
  private final Runnable join = this::join;
  private final Consumer<KvException> onClientClosed = this::fail;
  private @Nullable Runnable cancelTimeout;

  /** Null until there may be a key. Read by the thread that ends the turn. */
  private volatile @Nullable Lease lease;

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
      Engine engine,
      AsyncKv kv,
      String name,
      KvValue value,
      LockOptions options,
      Function<Place, T> handle) {
    Keys.check(name);
    long unused =
        TxnMessages.millis(options.ttl()); // Throws here, not on the loop, if it overflows.
    this.engine = engine;
    this.kv = kv;
    this.name = name;
    this.value = Objects.requireNonNull(value, "value");
    this.options = options;
    this.turn = new Turn<>(engine.contract(), left);
    this.handle = handle;
    this.startNanos = engine.loop().nowNanos();
  }

  /** Joins the line, from any thread. */
  Turn<T> start() {
    var unused = turn.whenComplete((taken, failure) -> onTurnEnd());
    engine.contract().start(this::begin, onClientClosed);
    return turn;
  }

  private void begin() {
    if (!engine.localQueues.add(name, join)) {
      startTimeout();
    }
  }

  private void join() {
    if (turn.isDone()) {
      return;
    }
    var unused =
        Lease.open(engine, options.ttl())
            .whenComplete((opened, failure) -> {
              if (opened == null) {
                fail(failure);
              } else {
                enter(opened);
              }
            });
  }

  /** The timeout starts when the attempt has to wait, so a free lock needs no patience. */
  private void startTimeout() {
    if (cancelTimeout == null
        && !turn.isDone()
        && options.patience().compareTo(LockOptions.FOREVER) < 0) {
      long patienceNanos = options.patience().isNegative() ? 0 : options.patience().toNanos();
      long leftNanos = patienceNanos - (engine.loop().nowNanos() - startNanos);
      cancelTimeout = engine.loop().schedule(() -> turn.complete(null), leftNanos);
    }
  }

  /** If another thread has just ended the turn, it may leave too late for a client that closes. */
  private void fail(Throwable why) {
    turn.completeExceptionally(why);
    leaveUnlessTaken();
  }

  /** Runs on the thread that ends the turn. */
  private void onTurnEnd() {
    leaveUnlessTaken();
    engine.contract().forget(onClientClosed);
    engine.loop().executeIfOpen(this::stopWaiting);
  }

  private void leaveUnlessTaken() {
    if (turn.taken() != null) {
      return;
    }
    Lease own = lease;
    if (own == null) {
      left.complete(null);
    } else {
      var unused = own.discard().thenRun(() -> left.complete(null));
    }
  }

  private void stopWaiting() {
    engine.localQueues.remove(name, join);
    if (cancelTimeout != null) {
      cancelTimeout.run();
    }
  }

  private void enter(Lease lease) {
    this.lease = lease;
    if (turn.isDone()) {
      leaveUnlessTaken();
      return;
    }
    var unusedLoss = lease.end().thenAccept(this::onLeaseEnd);
    String key = LineStore.prefix(name) + Long.toHexString(lease.id());
    KeyRange line = KeyRange.prefix(LineStore.prefix(name));
    Txn putAndCount =
        Txn.of(
            TxnOperation.put(key, value).underLease(lease.id()),
            new TxnOperation.Read(
                line, 0, PageRequest.Order.ASCENDING, TxnOperation.Content.COUNT, 0));
    var unusedWrite =
        kv.txn(putAndCount, WriteOptions.DEFAULT)
            .whenComplete((result, failure) -> {
              if (result == null) {
                turn.completeExceptionally(failure);
              } else {
                onJoined(key, lease, result);
              }
            });
  }

  private void onJoined(String key, Lease lease, TxnResult write) {
    var put = (OperationResult.Stored) write.results().get(0);
    turn.joinedWith(
        new PutResult(write.index(), put.createIndex(), put.version(), write.by(), lease.id()));
    InLine inLine = new InLine(new Place(name, key, put.createIndex(), lease));
    engine.loop().executeIfOpen(() -> inLine.start(write));
  }

  private void onLeaseEnd(Lease.End end) {
    fail(
        end == Lease.End.CLOSED
            ? failure(KvException.CLOSED, "the client was closed")
            : failure(KvException.LEASE_NOT_FOUND, "the lease was lost"));
  }

  private KvException failure(String reason, String event) {
    String message = event + " while waiting for '" + name + "'";
    return new KvException(reason, Outcome.NOT_APPLIED, Recovery.LATER, message, null, Map.of());
  }

  /** The attempt from when its key exists until its lease ends. */
  private final class InLine implements WaitingLine.Listener {
    private final Place place;
    private final LineStore store;

    InLine(Place place) {
      this.place = place;
      this.store = new LineStore(engine, name, place.lease(), this::onFailure);
    }

    void start(TxnResult write) {
      WaitingLine line =
          new WaitingLine(store, new WaitingLine.Place(place.key(), place.token()), this);
      long keys = ((OperationResult.Found) write.results().get(1)).count();
      line.startAfterWrite(write.index(), keys, write.by().deduplicated());
      var unused = place.lease().end().thenRun(() -> engine.loop().executeIfOpen(line::stop));
    }

    @Override
    public void waiting() {
      startTimeout();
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
      boolean closed =
          failure instanceof KvException why && why.reason().equals(KvException.CLOSED);
      end(failure, closed ? Lease.End.CLOSED : Lease.End.UNCONFIRMED);
    }

    private void end(Throwable forWaiter, Lease.End forHolder) {
      if (!turn.completeExceptionally(forWaiter)) {
        place.lease().abandon(forHolder);
      }
    }
  }
}
