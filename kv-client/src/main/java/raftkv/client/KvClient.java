// One thing: the blocking API, in which each method delegates and the rest is its documentation.
package raftkv.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestId;

/**
 * A client of one cluster, with blocking methods. Thread-safe: one instance serves a whole program.
 * It connects to a node when it first sends a request there.
 *
 * <pre>{@code
 * try (KvClient client = KvClient.connect("localhost:9001", "localhost:9002")) {
 *   client.put("key1", "value1");
 *   KvEntry entry = client.get("key1").entry();
 * }
 * }</pre>
 *
 * <p>The client finds the leader by itself. It sends a request again, to other nodes too, until it
 * gets an answer, the request is refused for good, or the timeout ends. A write takes effect at
 * most once, however many copies of it were sent.
 *
 * <p>Every request throws {@link KvException} if it gets no answer or is refused. A write whose
 * answer is lost may have been applied: then {@link KvException#outcome} is {@code UNKNOWN}. Do not
 * simply call the method again, which would be a new write. Settle the old one first:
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
 * <p>A blocking method must not be called in a callback of {@link #async}, which runs on the
 * client's own thread: it throws {@link IllegalStateException} there.
 */
public final class KvClient implements AutoCloseable {
  private final Engine engine;
  private final AsyncKv async;
  private final AsyncKv blocking;
  private final ClusterCalls cluster;
  private final LeaseCalls leases;

  /** A client whose blocking methods send their requests in this style. */
  KvClient(ClientConfig config, CallStyle style) {
    this(new Engine(config, false, null), style);
  }

  private KvClient(Engine engine, CallStyle style) {
    this.engine = engine;
    async = new AsyncKv(engine, engine.config().asyncStyle());
    blocking = new AsyncKv(engine, style);
    cluster = new ClusterCalls(engine);
    leases = new LeaseCalls(engine);
  }

  /**
   * Creates a client with a timeout of 10 s. It knows only these nodes, so name all of them.
   *
   * @param endpoints {@code host:port} each, or a port alone for localhost
   * @throws IllegalArgumentException if there is no endpoint, or one is malformed; the message is
   *     made for the user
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

  /** Returns a builder for a client with credentials, discovery or both. */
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

    private Builder(ClientConfig config) {
      this.config = config;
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
      return credentials(user, () -> password);
    }

    /**
     * Like {@link #credentials(String, String)}, for a password that can change.
     *
     * @param password called for each login on the client's thread, so it must return quickly
     * @throws IllegalArgumentException if the user name is empty
     */
    public Builder credentials(String user, Supplier<String> password) {
      if (user.isEmpty()) {
        throw new IllegalArgumentException("the user name is empty");
      }
      credentials = new Credentials(user, password);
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
      return new KvClient(new Engine(config, discovery, credentials), style);
    }
  }

  /** The same requests with futures. They share this client's connections and sessions. */
  public AsyncKv async() {
    return async;
  }

  /** Requests for operators: status, members, snapshots. */
  public ClusterCalls cluster() {
    return cluster;
  }

  /** Returns the calls that manage users and roles. */
  public AuthCalls auth() {
    return new AuthCalls(engine);
  }

  /**
   * Stores text under a key, whatever is there.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public PutResult put(String key, String value) {
    return put(key, KvValue.of(value), WriteOptions.DEFAULT);
  }

  /**
   * Stores a value under a key, whatever is there. When this returns, a majority of the nodes has
   * the write on disk.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public PutResult put(String key, KvValue value, WriteOptions options) {
    return await(blocking.put(key, value, options));
  }

  /**
   * Reads one key. Sees every write that was confirmed before.
   *
   * @throws KvException if no node could answer
   */
  public GetResult get(String key) {
    return get(key, ReadMode.LINEARIZABLE);
  }

  /**
   * Reads one key. A key that does not exist is a result and no exception.
   *
   * @throws KvException if no node could answer
   */
  public GetResult get(String key, ReadMode mode) {
    return await(blocking.get(key, mode));
  }

  /**
   * Deletes a key. If it does not exist, {@link DeleteResult#found} is false.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public DeleteResult delete(String key) {
    return delete(key, WriteOptions.DEFAULT);
  }

  /**
   * Deletes a key. If it does not exist, {@link DeleteResult#found} is false.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public DeleteResult delete(String key, WriteOptions options) {
    return await(blocking.delete(key, options));
  }

  /**
   * Deletes a key if nobody has written to it since. To release a lock, pass the {@code index} of
   * the {@link #compareAndSet(String, Condition, KvValue)} that took it: then the lock of somebody
   * else stays.
   *
   * @param modIndex log index of the write that the key has to hold, see {@link KvEntry#modIndex}
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public DeleteResult deleteIf(String key, long modIndex, WriteOptions options) {
    return await(blocking.deleteIf(key, modIndex, options));
  }

  /**
   * Stores a value if a condition holds. To take a lock:
   *
   * <pre>{@code
   * KvValue me = KvValue.of("worker-7");
   * boolean locked = client.compareAndSet("lock", new Condition.Absent(), me).succeeded();
   * }</pre>
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public CompareAndSetResult compareAndSet(String key, Condition condition, KvValue value) {
    return compareAndSet(key, condition, value, WriteOptions.DEFAULT);
  }

  /**
   * Stores a value if a condition holds. If it does not, {@link CompareAndSetResult#succeeded} is
   * false and the result has the current entry.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public CompareAndSetResult compareAndSet(
      String key, Condition condition, KvValue value, WriteOptions options) {
    return await(blocking.compareAndSet(key, condition, value, options));
  }

  /**
   * Reads one page of entries. Each page shows the state of its own time, so writes between two
   * pages may be seen in part.
   *
   * <pre>{@code
   * PageRequest request = PageRequest.of("user/");
   * ListPage page = client.list(request, ReadMode.LINEARIZABLE);
   * while (!page.nextPageToken().isEmpty()) {
   *   page = client.list(request.after(page), ReadMode.LINEARIZABLE);
   * }
   * }</pre>
   *
   * @throws KvException if no node could answer
   */
  public ListPage list(PageRequest page, ReadMode mode) {
    return await(blocking.list(page, mode));
  }

  /**
   * Counts the keys that begin with a prefix; an empty prefix counts all.
   *
   * @throws KvException if no node could answer
   */
  public CountResult count(String prefix, ReadMode mode) {
    return await(blocking.count(prefix, mode));
  }

  /**
   * Counts keys.
   *
   * @throws KvException if no node could answer
   */
  public CountResult count(KeyRange keys, ReadMode mode) {
    return await(blocking.count(keys, mode));
  }

  /**
   * Performs a transaction: everything at once, or nothing.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public TxnResult txn(Txn txn) {
    return txn(txn, WriteOptions.DEFAULT);
  }

  /**
   * Performs a transaction: everything at once, or nothing.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public TxnResult txn(Txn txn, WriteOptions options) {
    return await(blocking.txn(txn, options));
  }

  /**
   * Stores text that is deleted after this time.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public PutResult putWithTtl(String key, String value, Duration ttl) {
    return put(key, KvValue.of(value), new Lifetime.Ttl(ttl), WriteOptions.DEFAULT);
  }

  /**
   * Stores a value for a limited time, or until a lease ends.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public PutResult put(String key, KvValue value, Lifetime lifetime, WriteOptions options) {
    return await(blocking.put(key, value, lifetime, options));
  }

  /**
   * Deletes keys, all at once. The cluster limits their number: {@link ClusterCalls#limits}.
   *
   * @throws KvException if no node confirmed it; see the class comment for an unknown outcome
   */
  public DeletedKeys deleteRange(KeyRange keys) {
    return await(blocking.deleteRange(keys, WriteOptions.DEFAULT));
  }

  /**
   * Watches keys. With {@link WatchOptions#NOW}, this returns once the watch has begun: every
   * change that is made after that will be told.
   *
   * @throws KvException if no node could answer
   */
  public Watch watch(KeyRange keys, WatchOptions options) {
    Watch watch = new Watch(engine, keys, options);
    CompletableFuture<Void> begun = watch.start();
    // With a start, nothing is missed, and the first message may take seconds.
    if (options.fromIndex() == 0) {
      await(begun);
    }
    return watch;
  }

  /**
   * Creates a lease that the client keeps alive until it is closed.
   *
   * @param ttl how long the lease lives without contact to the cluster
   * @throws KvException if no node confirmed it
   */
  public Lease openLease(Duration ttl) {
    return await(async.openLease(ttl));
  }

  /** Single requests about leases, for programs that keep them alive themselves. */
  public LeaseCalls leases() {
    return leases;
  }

  /**
   * Waits for a lock and takes it. Who came first gets it first.
   *
   * @throws KvException if no node could answer
   */
  public Lock lock(String name) {
    return Objects.requireNonNull(tryLock(name, LockOptions.DEFAULT), "patience has no end");
  }

  /**
   * Takes a lock. Returns null if others hold it for longer than the patience of the options.
   *
   * @throws KvException if no node could answer
   */
  public @Nullable Lock tryLock(String name, LockOptions options) {
    return await(blocking.lock(name, options));
  }

  /**
   * Waits until this program is elected. Who came first is elected first.
   *
   * @param value tells others who leads, see {@link #leaderOf}
   * @throws KvException if no node could answer
   */
  public Election elect(String name, String value) {
    return Objects.requireNonNull(
        tryElect(name, KvValue.of(value), LockOptions.DEFAULT), "patience has no end");
  }

  /**
   * Waits until this program is elected. Returns null if others lead for longer than the patience
   * of the options.
   *
   * @throws KvException if no node could answer
   */
  public @Nullable Election tryElect(String name, KvValue value, LockOptions options) {
    return await(blocking.elect(name, value, options));
  }

  /**
   * Reads who leads: the entry with the value of the leader. Null if nobody leads.
   *
   * @throws KvException if no node could answer
   */
  public @Nullable KvEntry leaderOf(String name) {
    return await(blocking.leaderOf(name));
  }

  /**
   * Tells what became of a write. {@code NOT_YET_APPLIED} is no promise: a copy may still be on its
   * way. Use {@link #cancel} for a final answer.
   *
   * @param id from {@link KvException#requestId}, or the caller's own
   * @throws KvException if no node could answer
   */
  public FateResult fateOf(RequestId id) {
    return await(blocking.fateOf(id));
  }

  /**
   * Cancels a write that is not applied so far, so that it never will be, and tells what became of
   * it. The answer is final: {@code APPLIED} or {@code NOT_APPLIED}; or {@code EXPIRED}, if the
   * cluster has forgotten the write. If the answer is lost, call it again: cancelling twice is the
   * same as cancelling once.
   *
   * @param id from {@link KvException#requestId}, or the caller's own
   * @throws KvException if no node confirmed it
   */
  public FateResult cancel(RequestId id) {
    return await(blocking.cancel(id));
  }

  private <R> R await(CompletableFuture<R> future) {
    return engine.await(future);
  }

  /**
   * Closes all connections. Requests under way end with a {@link KvException} of reason {@link
   * KvException#CLOSED}; the outcome of a write that was already sent is then unknown.
   */
  @Override
  public void close() {
    engine.close();
  }
}
