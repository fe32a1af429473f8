package raftkv.spring.lock;

import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import raftkv.client.HolderName;
import raftkv.client.KvClient;
import raftkv.client.KvValue;

/**
 * A registry of locks that exclude all clients of a cluster, including {@code kv-cli lock} and
 * etcd's. It keeps state only for locks that a thread owns or awaits, so it needs no expiry,
 * however many names are used. Thread-safe.
 *
 * <p>The starter's bean is also Spring Integration's {@code LockRegistry}.
 */
public class KvLocks implements AutoCloseable {
  private static final Duration MIN_TTL = Duration.ofSeconds(1);
  private static final Duration MAX_TTL = Duration.ofDays(365);

  private final String prefix;
  private final ClusterLocks cluster;
  private final ConcurrentMap<String, KvLock.Local> locals = new ConcurrentHashMap<>();

  /**
   * Creates a registry. Close it before the client.
   *
   * @param prefix precedes each lock's name, such as {@code locks/}. Store no other keys under it
   * @param ttl how long a lock outlives a holder that has died or cannot reach the cluster
   * @throws IllegalArgumentException if the TTL is not between a second and a year
   */
  public KvLocks(KvClient client, String prefix, Duration ttl) {
    this(client, prefix, ttl, HolderName.ofThisProcess());
  }

  KvLocks(KvClient client, String prefix, Duration ttl, KvValue holder) {
    requireValidTtl("the TTL", ttl);
    this.prefix = prefix;
    this.cluster = new ClusterLocks(client, ttl, holder);
  }

  static KvValue holderIn(Environment environment) {
    String application = environment.getProperty("spring.application.name", "");
    return application.isEmpty() ? HolderName.ofThisProcess() : HolderName.of(application);
  }

  static void requireValidTtl(String what, Duration ttl) {
    if (ttl.compareTo(MIN_TTL) < 0 || ttl.compareTo(MAX_TTL) > 0) {
      throw new IllegalArgumentException(
          what + " must be between 1s and 365d, but is " + ttl.toMillis() + "ms");
    }
  }

  /**
   * Returns the lock with this name, without contacting the cluster. In the cluster, the name
   * follows the prefix, with {@code %} as {@code %25} and {@code /} as {@code %2F}. Otherwise the
   * lock {@code a} would wait for {@code a/b}, whose keys are under {@code a/} too.
   *
   * @throws IllegalArgumentException if the key is not a string, or is empty
   */
  public KvLock obtain(Object lockKey) {
    if (!(lockKey instanceof String name) || name.isEmpty()) {
      throw new IllegalArgumentException(
          "a lock's key must be a non-empty String, but is '" + lockKey + "'");
    }
    return new KvLock(this, prefix + name.replace("%", "%25").replace("/", "%2F"));
  }

  /**
   * Releases all locks, and returns when the cluster has deleted their keys or did not respond in
   * time. Their owners see a loss first, and their callbacks get up to one TTL to finish. Waiting
   * threads get an exception instead of the lock.
   */
  @Override
  public void close() {
    cluster.close();
    // Wakes a thread that waits for an owner in this process. It fails, and wakes the next.
    locals.values().forEach(local -> local.entry.release());
  }

  ClusterLocks cluster() {
    return cluster;
  }

  KvLock.@Nullable Local find(String name) {
    return locals.get(name);
  }

  /** Returns a lock's state, and keeps it until the matching {@link #release}. */
  KvLock.Local retain(String name) {
    return locals.compute(
        name,
        (key, known) -> {
          KvLock.Local local = known == null ? new KvLock.Local() : known;
          local.users++;
          return local;
        });
  }

  void release(String name) {
    locals.computeIfPresent(name, (key, local) -> --local.users == 0 ? null : local);
  }

  /** The number of entries in memory. */
  int size() {
    return locals.size() + cluster.size();
  }
}
