package raftkv.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.client.session.RequestId;

/**
 * A blocking client for one cluster. It is thread-safe, so share one instance per process.
 * Connections are opened on first use.
 *
 * <pre>{@code
 * try (KvClient client = KvClient.connect("localhost:9001", "localhost:9002")) {
 *   client.put("key1", "value1");
 *   KvEntry entry = client.get("key1").entry();
 * }
 * }</pre>
 *
 * <p>Keys are strings. For keys that are not UTF-8, see {@link Keys}.
 *
 * <p>The client finds the leader, and retries each request, at other nodes too, until it succeeds,
 * is permanently rejected, or times out. A write takes effect at most once, however often it is
 * retried.
 *
 * <p>Requests throw {@link KvException} if they fail. A write whose response is lost may have been
 * applied, in which case {@link KvException#outcome} is {@code UNKNOWN}. Calling the method again
 * would be a new write, so resolve the old one first:
 *
 * <pre>{@code
 * try {
 *   client.put("balance", "90");
 * } catch (KvException e) {
 *   RequestId id = e.requestId();
 *   if (e.outcome() == Outcome.UNKNOWN && id != null) {
 *     switch (client.cancel(id).fate()) {
 *       case APPLIED -> {}              // it was applied, once
 *       case NOT_APPLIED -> retry();    // it was not, and never will be
 *       default -> readAndDecide();     // the cluster no longer knows
 *     }
 *   }
 * }
 * }</pre>
 *
 * <h2>Threads, callbacks and closing</h2>
 *
 * <ul>
 *   <li>Arguments are checked before anything is sent. Null throws {@link NullPointerException},
 *       and a key with half of a surrogate pair {@link IllegalArgumentException}.
 *   <li>Callbacks run on the client's only thread, and must not block. There, a blocking method
 *       throws {@link IllegalStateException} and has no effect, and closing does not wait.
 *   <li>An exception from a callback ends only its own subscription or call, or is logged.
 *   <li>Every call, stream and handle ends once: with a result, its own error, or {@link
 *       KvException#CLOSED}. A lease or lock that nobody receives is released.
 *   <li>Blocking methods, and {@code join} and {@code get} of a request's future, time out even if
 *       a callback blocks the client's thread.
 *   <li>Methods that do not declare {@link InterruptedException} ignore interrupts, and leave the
 *       thread's interrupt status set.
 * </ul>
 */
public final class KvClient implements AutoCloseable {
  private final Engine engine;
  private final AsyncKv async;
  private final AsyncKv blocking;
  private final ClusterCalls cluster;
  private final LeaseCalls leases;

  /** A client whose blocking methods send their requests in this style. */
  KvClient(ClientConfig config, CallStyle style) {
    this(new Engine(config), style);
  }

  KvClient(Engine engine, CallStyle style) {
    this.engine = engine;
    async = new AsyncKv(engine, engine.config().asyncStyle());
    blocking = new AsyncKv(engine, style);
    cluster = new ClusterCalls(engine);
    leases = new LeaseCalls(engine);
  }

  /**
   * Creates a client with a timeout of 10 s. It uses only these endpoints, so list all members, or
   * an address that leads to all of them.
   *
   * @param endpoints each {@code host:port}, or just a port for localhost
   * @throws IllegalArgumentException if there is no endpoint, or one is malformed
   */
  public static KvClient connect(String... endpoints) {
    return connect(ClientConfig.of(List.of(endpoints)));
  }

  /** Creates a client with this configuration. */
  public static KvClient connect(ClientConfig config) {
    return new KvClient(config, CallStyle.UNARY);
  }

  /**
   * Creates a client that follows membership changes. It keeps the configured endpoints, and adds
   * each other member whose address it can reach and verify as a node of the same cluster.
   */
  public static KvClient connectWithDiscovery(ClientConfig config) {
    return builder(config).discovery(true).connect();
  }

  /** Returns a builder for a client with credentials, discovery or a TLS server name. */
  public static Builder builder(ClientConfig config) {
    return new Builder(config);
  }

  /**
   * Creates clients. Not thread-safe.
   *
   * <pre>{@code
   * KvClient client = KvClient.builder(config).credentials("alice", password).connect();
   * }</pre>
   */
  public static final class Builder {
    private final ClientConfig config;
    private boolean discovery;
    private @Nullable Credentials credentials;
    private @Nullable String tlsServerName;

    private Builder(ClientConfig config) {
      this.config = Objects.requireNonNull(config, "config");
    }

    /** Sets whether the client {@linkplain KvClient#connectWithDiscovery discovers members}. */
    public Builder discovery(boolean enabled) {
      discovery = enabled;
      return this;
    }

    /**
     * Makes the client log in before its first request, and again whenever its token is rejected.
     * With a wrong password, requests fail immediately with {@link KvException#AUTH_FAILED}. While
     * authentication is off, the credentials are ignored.
     */
    public Builder credentials(String user, String password) {
      Objects.requireNonNull(password, "password");
      return credentials(user, () -> password, /* isFixed= */ true);
    }

    /**
     * Like {@link #credentials(String, String)}, for a password that can change. While it is
     * rejected, requests fail, but a {@link KvCache} keeps retrying.
     *
     * @param password called for each login on the client's thread, so it must return quickly
     * @throws IllegalArgumentException if the user name is empty
     */
    public Builder credentials(String user, Supplier<String> password) {
      return credentials(user, Objects.requireNonNull(password, "password"), /* isFixed= */ false);
    }

    private Builder credentials(String user, Supplier<String> password, boolean isFixed) {
      if (user.isEmpty()) {
        throw new IllegalArgumentException("the user name is empty");
      }
      credentials = new Credentials(user, password, isFixed);
      return this;
    }

    /**
     * Sets the name that each node's certificate must have, in place of the host that was dialed.
     * Use it for a forwarded port, or a load balancer that the certificates do not name.
     *
     * @param name a host name or an IP address, without a port
     * @throws IllegalArgumentException if it is malformed, or the configuration has no TLS
     */
    public Builder tlsServerName(String name) {
      if (config.tls() == null) {
        throw new IllegalArgumentException("a TLS server name requires TLS");
      }
      tlsServerName = NodeAddress.host(name);
      return this;
    }

    /**
     * Creates the client.
     *
     * @throws IllegalArgumentException if a TLS file is unusable
     */
    public KvClient connect() {
      return connect(CallStyle.UNARY);
    }

    KvClient connect(CallStyle style) {
      return new KvClient(
          new Engine(config, discovery, credentials, tlsServerName, System::currentTimeMillis),
          style);
    }
  }

  /** Returns the asynchronous API. It shares this client's connections and sessions. */
  public AsyncKv async() {
    return async;
  }

  /** Returns the administrative calls, such as status, members and snapshots. */
  public ClusterCalls cluster() {
    return cluster;
  }

  /** Returns the calls that manage users and roles. */
  public AuthCalls auth() {
    return new AuthCalls(engine);
  }

  /**
   * Stores text under a key, replacing any existing value.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public PutResult put(String key, String value) {
    return put(key, KvValue.of(value), WriteOptions.DEFAULT);
  }

  /**
   * Stores a value under a key, replacing any existing value. On return, the write is durable on a
   * quorum.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public PutResult put(String key, KvValue value, WriteOptions options) {
    return await(blocking().put(key, value, options));
  }

  /**
   * Reads one key linearizably: it sees every write that was acknowledged before.
   *
   * @throws KvException if the request failed
   */
  public GetResult get(String key) {
    return get(key, ReadMode.LINEARIZABLE);
  }

  /**
   * Reads one key. A missing key is not an error; see {@link GetResult#found}.
   *
   * @throws KvException if the request failed
   */
  public GetResult get(String key, ReadMode mode) {
    return await(blocking().get(key, mode));
  }

  /**
   * Deletes a key. If it does not exist, {@link DeleteResult#found} is false.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public DeleteResult delete(String key) {
    return delete(key, WriteOptions.DEFAULT);
  }

  /**
   * Deletes a key. If it does not exist, {@link DeleteResult#found} is false.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public DeleteResult delete(String key, WriteOptions options) {
    return await(blocking().delete(key, options));
  }

  /**
   * Deletes a key unless it was modified after {@code modIndex}. To release a lock, pass the {@code
   * index} of the {@link #compareAndSet(String, Condition, KvValue)} that acquired it, so that
   * another client's lock is left alone.
   *
   * @param modIndex the expected {@link KvEntry#modIndex}
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public DeleteResult deleteIf(String key, long modIndex, WriteOptions options) {
    return await(blocking().deleteIf(key, modIndex, options));
  }

  /**
   * Stores a value if a condition holds. For example, to acquire a lock:
   *
   * <pre>{@code
   * KvValue me = KvValue.of("worker-7");
   * boolean locked = client.compareAndSet("lock", new Condition.Absent(), me).succeeded();
   * }</pre>
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public CompareAndSetResult compareAndSet(String key, Condition condition, KvValue value) {
    return compareAndSet(key, condition, value, WriteOptions.DEFAULT);
  }

  /**
   * Stores a value if a condition holds. If it does not, {@link CompareAndSetResult#succeeded} is
   * false and the result has the current entry.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public CompareAndSetResult compareAndSet(
      String key, Condition condition, KvValue value, WriteOptions options) {
    return await(blocking().compareAndSet(key, condition, value, options));
  }

  /**
   * Reads one page of entries. Each page is read separately, so a key that is renamed between two
   * pages can be missing under both names. Use {@link ReadMode#at} to read all of them from the
   * same state:
   *
   * <pre>{@code
   * PageRequest request = PageRequest.of("user/");
   * ReadMode sameState = ReadMode.LINEARIZABLE.at(client.get("user/").by().appliedIndex());
   * ListPage page = client.list(request, sameState);
   * while (!page.nextPageToken().isEmpty()) {
   *   page = client.list(request.after(page), sameState);
   * }
   * }</pre>
   *
   * @throws KvException if the request failed
   */
  public ListPage list(PageRequest page, ReadMode mode) {
    return await(blocking().list(page, mode));
  }

  /**
   * Counts the keys that begin with a prefix; an empty prefix counts all.
   *
   * @throws KvException if the request failed
   */
  public CountResult count(String prefix, ReadMode mode) {
    return await(blocking().count(prefix, mode));
  }

  /**
   * Counts the keys in a range.
   *
   * @throws KvException if the request failed
   */
  public CountResult count(KeyRange keys, ReadMode mode) {
    return await(blocking().count(keys, mode));
  }

  /**
   * Executes a transaction atomically.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public TxnResult txn(Txn txn) {
    return txn(txn, WriteOptions.DEFAULT);
  }

  /**
   * Executes a transaction atomically.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public TxnResult txn(Txn txn, WriteOptions options) {
    return await(blocking().txn(txn, options));
  }

  /**
   * Stores text under a key that expires after the TTL.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public PutResult putWithTtl(String key, String value, Duration ttl) {
    return put(key, KvValue.of(value), new Lifetime.Ttl(ttl), WriteOptions.DEFAULT);
  }

  /**
   * Stores a value with a TTL or a lease.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public PutResult put(String key, KvValue value, Lifetime lifetime, WriteOptions options) {
    return await(blocking().put(key, value, lifetime, options));
  }

  /**
   * Deletes a range atomically. The number of keys is limited; see {@link ClusterCalls#limits}.
   *
   * @throws KvException if the write was not confirmed; its outcome may be unknown
   */
  public DeletedKeys deleteRange(KeyRange keys) {
    return await(blocking().deleteRange(keys, WriteOptions.DEFAULT));
  }

  /**
   * Watches keys. With {@link WatchOptions#NOW}, this returns once the watch is established, so
   * that no later change is missed.
   *
   * @throws KvException if the request failed
   */
  public Watch watch(KeyRange keys, WatchOptions options) {
    Watch watch = new Watch(engine, keys, options);
    if (options.fromIndex() == 0) {
      engine.contract().checkMayBlock();
      awaitStart(watch.start(), watch::close);
    } else {
      // With a start, nothing is missed, and the first message may take seconds.
      var unused = watch.start();
    }
    return watch;
  }

  /**
   * Loads all keys with a prefix into memory, and keeps them up to date until the cache is closed.
   * An empty prefix selects all keys.
   *
   * @throws KvException if the keys cannot be listed or watched
   */
  public KvCache cache(String prefix) {
    return cache(prefix, CacheFeed.CHECK_INTERVAL);
  }

  KvCache cache(String prefix, Duration checkInterval) {
    engine.contract().checkMayBlock();
    KvCache cache = new KvCache(engine, prefix, checkInterval);
    awaitStart(cache.start(), cache::close);
    return cache;
  }

  /**
   * Reads past changes, from {@link WatchOptions#fromIndex} up to and including {@code lastIndex},
   * which must be committed: for example the index of a read.
   */
  public History history(KeyRange keys, WatchOptions options, long lastIndex) {
    return new History(engine, keys, options, lastIndex);
  }

  /**
   * Creates a lease that the client keeps alive until it is closed or lost. For a key that must
   * return after a loss, use {@link #register(String, String, Duration)}.
   *
   * @param ttl how long the lease survives without a keep-alive
   * @throws KvException if the write was not confirmed
   */
  public Lease openLease(Duration ttl) {
    return await(blocking().openLease(ttl));
  }

  /** Registers a key with a text, see {@link #register(String, KvValue, Duration)}. */
  public Registration register(String key, String value, Duration ttl) {
    return register(key, KvValue.of(value), ttl);
  }

  /**
   * Stores a key under a lease, replacing any existing value, and keeps it there until the {@link
   * Registration} is closed. This needs permission to read and write the key.
   *
   * @param ttl how long the key survives this process
   * @throws KvException if the first write was not confirmed. It is not repeated, and if it took
   *     effect, its key is deleted or expires
   */
  public Registration register(String key, KvValue value, Duration ttl) {
    Registration registration = new Registration(engine, blocking(), key, value, ttl);
    awaitStart(registration.start(), registration::close);
    return registration;
  }

  /** Returns the individual lease calls, for programs that send their own keep-alives. */
  public LeaseCalls leases() {
    return leases;
  }

  /**
   * Acquires a lock, waiting as long as necessary. Waiters are served in order of arrival. The
   * lock's value is this process's {@link HolderName}. An interrupt does not end the wait; see
   * {@link #lockInterruptibly}.
   *
   * @throws KvException if the request failed
   */
  public Lock lock(String name) {
    return Objects.requireNonNull(tryLock(name, LockOptions.DEFAULT), "the wait is unlimited");
  }

  /**
   * Acquires a lock. Returns null if it is not available within {@link LockOptions#patience}.
   *
   * @throws KvException if the request failed
   */
  public @Nullable Lock tryLock(String name, LockOptions options) {
    return tryLock(name, HolderName.ofThisProcess(), options);
  }

  /**
   * Like {@link #tryLock(String, LockOptions)}, with a value that identifies the holder to others.
   *
   * @throws KvException if the request failed
   */
  public @Nullable Lock tryLock(String name, KvValue value, LockOptions options) {
    return awaitTurn(blocking().lock(name, value, options), Wait.UNINTERRUPTIBLY, Lock::release);
  }

  /**
   * Like {@link #tryLock(String, LockOptions)}, but an interrupt ends the wait. With {@link
   * LockOptions#DEFAULT}, it waits indefinitely and never returns null.
   *
   * @throws InterruptedException if the thread is interrupted; it has then left the queue
   * @throws KvException if the request failed
   */
  public @Nullable Lock lockInterruptibly(String name, LockOptions options)
      throws InterruptedException {
    return awaitTurn(interruptible().lock(name, options), Wait.INTERRUPTIBLY, Lock::release);
  }

  /**
   * Campaigns until this client is elected, with this process's {@link HolderName} as the value.
   *
   * @throws KvException if the request failed
   */
  public Election elect(String name) {
    return elect(name, HolderName.ofThisProcess().toText());
  }

  /**
   * Campaigns until this client is elected. Candidates are elected in order of arrival. An
   * interrupt does not end the wait; see {@link #electInterruptibly}.
   *
   * @param value identifies the leader to others; see {@link #leaderOf}
   * @throws KvException if the request failed
   */
  public Election elect(String name, String value) {
    return Objects.requireNonNull(
        tryElect(name, KvValue.of(value), LockOptions.DEFAULT), "the wait is unlimited");
  }

  /**
   * Campaigns in an election. Returns null if this client is not elected within {@link
   * LockOptions#patience}.
   *
   * @throws KvException if the request failed
   */
  public @Nullable Election tryElect(String name, KvValue value, LockOptions options) {
    return awaitTurn(
        blocking().elect(name, value, options), Wait.UNINTERRUPTIBLY, Election::release);
  }

  /**
   * Like {@link #tryElect}, but an interrupt ends the wait. With {@link LockOptions#DEFAULT}, it
   * waits indefinitely and never returns null.
   *
   * @throws InterruptedException if the thread is interrupted; it has then left the queue
   * @throws KvException if the request failed
   */
  public @Nullable Election electInterruptibly(String name, KvValue value, LockOptions options)
      throws InterruptedException {
    return awaitTurn(
        interruptible().elect(name, value, options), Wait.INTERRUPTIBLY, Election::release);
  }

  /**
   * Returns the entry of an election's leader, or null if there is none.
   *
   * @throws KvException if the request failed
   */
  public @Nullable KvEntry leaderOf(String name) {
    return await(blocking().leaderOf(name));
  }

  /**
   * Returns the outcome of an earlier write. {@code NOT_YET_APPLIED} is not final, because the
   * write may still be in flight; use {@link #cancel} for a final result.
   *
   * @param id from {@link KvException#requestId}, or the caller's own
   * @throws KvException if the request failed
   */
  public FateResult fateOf(RequestId id) {
    return await(blocking().fateOf(id));
  }

  /**
   * Returns whether the condition of an applied write held, usually even after its stored result
   * was dropped. It is true for a write without a condition, false for a delete that found no key,
   * and empty if the write was not applied or the node no longer knows.
   *
   * @param id from {@link KvException#requestId}, or the caller's own
   * @throws KvException if the request failed
   */
  public Optional<Boolean> conditionHeld(RequestId id) {
    return await(blocking().conditionHeld(id));
  }

  /**
   * Prevents a write from being applied, unless it already was, and returns its final outcome:
   * {@code APPLIED}, {@code NOT_APPLIED}, or {@code EXPIRED} if the cluster no longer remembers it.
   * This call is idempotent.
   *
   * @param id from {@link KvException#requestId}, or the caller's own
   * @throws KvException if the write was not confirmed
   */
  public FateResult cancel(RequestId id) {
    return await(blocking().cancel(id));
  }

  /** Returns the API through which blocking methods send, if this thread may wait. */
  private AsyncKv blocking() {
    engine.contract().checkMayBlock();
    return blocking;
  }

  private AsyncKv interruptible() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return blocking();
  }

  private <R> R await(CompletableFuture<R> future) {
    return engine.contract().await(future);
  }

  private void awaitStart(CompletableFuture<Void> started, Runnable close) {
    try {
      await(started);
    } catch (RuntimeException failed) {
      close.run();
      throw failed;
    }
  }

  /** A caller that gets no handle leaves the queue before it goes on, for example to exit. */
  private <T, E extends Exception> @Nullable T awaitTurn(
      Turn<T> turn, Wait<E> wait, Function<T, CompletableFuture<Void>> release) throws E {
    T received = null;
    try {
      received = engine.contract().await(turn, wait);
      return received;
    } finally {
      if (received == null) {
        turn.cancel(false);
        T tooLate = turn.taken();
        Wait.UNINTERRUPTIBLY.until(
            tooLate == null ? turn.left() : release.apply(tooLate), Contract.CLOSE_NANOS);
      }
    }
  }

  /**
   * Closes the client. Its waiters leave their queues, and releases that have begun get a second to
   * finish. Locks, leases and registrations that are still open are left to expire, because their
   * work may continue. Requests in flight fail with {@link KvException#CLOSED}; the outcome of a
   * write that was already sent is then unknown.
   *
   * <p>This returns within two seconds, even if a callback blocks the client's thread. In a
   * callback, it returns at once.
   */
  @Override
  public void close() {
    engine.close();
  }
}
