package raftkv.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * An election that this client has won. It leads until it resigns, dies, or cannot reach the
 * cluster for one TTL. The other candidates wait, and see the leader's value with {@link
 * KvClient#leaderOf}.
 *
 * <pre>{@code
 * try (Election office = client.elect("scheduler", "host7:8080")) {
 *   while (office.isLeader()) {
 *     schedule(office.token());
 *   }
 * }
 * }</pre>
 */
public final class Election implements AutoCloseable {
  private final AsyncKv kv;
  private final LockAttempt.Place place;

  Election(AsyncKv kv, LockAttempt.Place place) {
    this.kv = kv;
    this.place = place;
  }

  /** The name of the election. */
  public String name() {
    return place.name();
  }

  /** The key of this leader. It is deleted when the leadership ends. */
  public String key() {
    return place.key();
  }

  /** The fencing token: higher than that of each earlier leader. See {@link Lock}. */
  public long token() {
    return place.token();
  }

  /** Returns a condition that holds only during this leadership. See {@link Lock#guard}. */
  public Compare guard() {
    return new Lock(place).guard();
  }

  /**
   * Whether this client leads. Turns false before the lease can expire, but only shortly after
   * another client deletes the key or revokes the lease. See {@link Lease#isAlive}.
   */
  public boolean isLeader() {
    return place.lease().isAlive();
  }

  /**
   * The minimum time until the leadership expires, as in {@link Lease#remaining}; zero once it has
   * ended.
   */
  public Duration remaining() {
    return place.lease().remaining();
  }

  /** Completes when the leadership is lost or resigned; see {@link Lease#end}. */
  public CompletableFuture<Lease.End> end() {
    return place.lease().end();
  }

  /** Changes the leader's value. The result is false if this client is no longer the leader. */
  public CompletableFuture<Boolean> proclaim(KvValue value) {
    Objects.requireNonNull(value, "value");
    TxnOperation.Put put = TxnOperation.put(place.key(), value).with(new Lifetime.Unchanged());
    return kv.txn(Txn.when(guard()).then(put), WriteOptions.DEFAULT)
        .thenApply(TxnResult::succeeded);
  }

  /** Resigns asynchronously; see {@link Lease#release}. */
  public CompletableFuture<Void> release() {
    return place.lease().release();
  }

  /** Resigns. Never throws: if the cluster is unreachable, the leadership expires after its TTL. */
  @Override
  public void close() {
    place.lease().close();
  }
}
