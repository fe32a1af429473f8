package raftkv.client;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits how many of this client's waiters are in the cluster's queue of one lock. Each of them has
 * a lease and two watches, and each of their reads scans the whole queue. The others wait here, in
 * order of arrival. Owned by the loop.
 */
final class LocalQueues {
  /** More than the usual thread pool has, so that its waiters keep their order among clients. */
  private static final int MAX_IN_CLUSTER = 250;

  private final Map<String, Waiters> byName = new HashMap<>();

  private record Waiters(Set<Runnable> inCluster, Set<Runnable> local) {}

  /** Runs {@code join} when there is room, and returns whether that was at once. */
  boolean add(String name, Runnable join) {
    Waiters waiters =
        byName.computeIfAbsent(name, first -> new Waiters(new HashSet<>(), new LinkedHashSet<>()));
    waiters.local().add(join);
    return admitNext(waiters);
  }

  /** Removes a waiter that has acquired the lock or given up, if it was added. */
  void remove(String name, Runnable join) {
    Waiters waiters = byName.get(name);
    if (waiters == null) {
      return;
    }
    waiters.local().remove(join);
    waiters.inCluster().remove(join);
    if (!admitNext(waiters) && waiters.inCluster().isEmpty()) {
      byName.remove(name);
    }
  }

  private static boolean admitNext(Waiters waiters) {
    if (waiters.local().isEmpty() || waiters.inCluster().size() == MAX_IN_CLUSTER) {
      return false;
    }
    Runnable join = waiters.local().iterator().next();
    waiters.local().remove(join);
    waiters.inCluster().add(join);
    join.run();
    return true;
  }
}
