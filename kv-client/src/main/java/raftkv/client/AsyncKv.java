package raftkv.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestId;

/**
 * The asynchronous form of {@link KvClient}, for many concurrent requests. Thread-safe. By default
 * all requests to one node share a stream, see {@link ClientConfig#asyncStyle}.
 *
 * <p>A future completes with the result or with a {@link KvException}, on the client's own thread.
 * A callback must not block that thread: use the {@code Async} methods of {@link CompletableFuture}
 * for slow ones. Cancelling a future does not cancel the request; {@link #cancel} does that.
 *
 * <p>Requests are independent: two writes to one key that are in flight together may be applied in
 * any order. To order them, wait for the first result.
 */
public final class AsyncKv {
  private final Engine engine;
  private final CallStyle style;

  AsyncKv(Engine engine, CallStyle style) {
    this.engine = engine;
    this.style = style;
  }

  /** Stores a value, see {@link KvClient#put(String, KvValue, WriteOptions)}. */
  public CompletableFuture<PutResult> put(String key, KvValue value, WriteOptions options) {
    return engine.submit(Writes.put(key, value, options), style);
  }

  /** Stores a value. */
  public CompletableFuture<PutResult> put(String key, KvValue value) {
    return put(key, value, WriteOptions.DEFAULT);
  }

  /** Reads one key. */
  public CompletableFuture<GetResult> get(String key, ReadMode mode) {
    return engine.submit(Reads.get(key, mode), style);
  }

  /** Deletes a key. */
  public CompletableFuture<DeleteResult> delete(String key, WriteOptions options) {
    return engine.submit(Writes.delete(key, options), style);
  }

  /** Deletes a key if it is unchanged, see {@link KvClient#deleteIf}. */
  public CompletableFuture<DeleteResult> deleteIf(String key, long modIndex, WriteOptions options) {
    return engine.submit(Writes.deleteIf(key, modIndex, options), style);
  }

  /**
   * Deletes a key without fetching its value, so that the cluster need not read it or store it for
   * a retry.
   *
   * @param modIndex the condition, as in {@link #deleteIf}; empty for none
   */
  public CompletableFuture<DeleteResult> deleteOmittingEntry(
      String key, OptionalLong modIndex, WriteOptions options) {
    return engine.submit(Writes.deleteOmittingEntry(key, modIndex, options), style);
  }

  /**
   * Stores a value if a condition holds, see {@link KvClient#compareAndSet(String, Condition,
   * KvValue, WriteOptions)}.
   */
  public CompletableFuture<CompareAndSetResult> compareAndSet(
      String key, Condition condition, KvValue value, WriteOptions options) {
    return engine.submit(Writes.compareAndSet(key, condition, value, options), style);
  }

  /** Reads one page of entries, see {@link KvClient#list}. */
  public CompletableFuture<ListPage> list(PageRequest page, ReadMode mode) {
    return engine.submit(Reads.list(page, mode), style);
  }

  /**
   * Reads one page of entries.
   *
   * @param timeout for this page, overriding the client's timeout
   */
  public CompletableFuture<ListPage> list(PageRequest page, ReadMode mode, Duration timeout) {
    return engine.submit(Reads.list(page, mode), style, timeout);
  }

  /** Counts the keys that begin with a prefix; an empty prefix counts all. */
  public CompletableFuture<CountResult> count(String prefix, ReadMode mode) {
    return count(KeyRange.prefix(prefix), mode);
  }

  /** Counts the keys in a range. */
  public CompletableFuture<CountResult> count(KeyRange keys, ReadMode mode) {
    return engine.submit(Reads.count(keys, mode), style);
  }

  /** Executes a transaction, see {@link KvClient#txn(Txn)}. */
  public CompletableFuture<TxnResult> txn(Txn txn, WriteOptions options) {
    return engine.submit(Writes.txn(txn, options), style);
  }

  /** Stores a value with a TTL or a lease, see {@link KvClient#putWithTtl}. */
  public CompletableFuture<PutResult> put(
      String key, KvValue value, Lifetime lifetime, WriteOptions options) {
    Objects.requireNonNull(value, "value");
    return Objects.requireNonNull(lifetime, "lifetime") instanceof Lifetime.Unlimited
        ? put(key, value, options)
        : engine.submit(Writes.put(TxnOperation.put(key, value).with(lifetime), options), style);
  }

  /** Deletes a range atomically. */
  public CompletableFuture<DeletedKeys> deleteRange(KeyRange keys, WriteOptions options) {
    return engine.submit(Writes.deleteRange(keys, options), style);
  }

  /**
   * Publishes the changes of keys. Each subscriber has its own {@link Watch}, which starts with the
   * subscription. Subscribers are called on the client's own thread, and must not block it. If a
   * subscriber throws, its subscription ends, and {@code onError} receives the exception.
   */
  public Flow.Publisher<WatchBatch> watch(KeyRange keys, WatchOptions options) {
    return new WatchPublisher(engine, keys, options);
  }

  /** Creates a lease that is kept alive, see {@link KvClient#openLease}. */
  public CompletableFuture<Lease> openLease(Duration ttl) {
    return Lease.open(engine, ttl);
  }

  /** Waits for a lock, see {@link KvClient#tryLock}. Cancelling the future stops waiting. */
  public Turn<Lock> lock(String name, LockOptions options) {
    return lock(name, HolderName.ofThisProcess(), options);
  }

  /** Waits for a lock, with a value that identifies its holder to others. */
  public Turn<Lock> lock(String name, KvValue value, LockOptions options) {
    return new LockAttempt<>(engine, this, name, value, options, Lock::new).start();
  }

  /** Waits to be elected, see {@link KvClient#tryElect}. Cancelling the future stops waiting. */
  public Turn<Election> elect(String name, KvValue value, LockOptions options) {
    return new LockAttempt<>(engine, this, name, value, options, place -> new Election(this, place))
        .start();
  }

  /** Returns an election's leader, see {@link KvClient#leaderOf}. */
  public CompletableFuture<@Nullable KvEntry> leaderOf(String name) {
    Keys.check(name);
    return LineStore.holder(engine, name);
  }

  /** Returns the outcome of an earlier write, see {@link KvClient#fateOf}. */
  public CompletableFuture<FateResult> fateOf(RequestId id) {
    return engine.submit(Reads.fateOf(id), style);
  }

  /** Returns whether an earlier write's condition held, see {@link KvClient#conditionHeld}. */
  public CompletableFuture<Optional<Boolean>> conditionHeld(RequestId id) {
    return engine.submit(Reads.conditionHeld(id), style);
  }

  /** Cancels a write that has not been applied yet, see {@link KvClient#cancel}. */
  public CompletableFuture<FateResult> cancel(RequestId id) {
    return engine.submit(Reads.cancel(id), style);
  }
}
