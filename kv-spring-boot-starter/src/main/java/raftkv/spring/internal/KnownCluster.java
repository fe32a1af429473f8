package raftkv.spring.internal;

import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvClient;
import raftkv.client.PutResult;
import raftkv.client.Turn;

/**
 * The cluster that an application has been using, and its highest known index. It tells a restored
 * cluster at the same addresses from an empty or unrelated one. Thread-safe.
 *
 * <table>
 *   <caption>Whether a cluster is used</caption>
 *   <tr><td>the first one seen, or the same id again<td>yes
 *   <tr><td>another id with a higher index, as after a restore<td>yes, from now on
 *   <tr><td>another id with a lower index<td>never, even when its index has caught up
 * </table>
 */
public final class KnownCluster {
  private static final Map<KvClient, KnownCluster> BY_CLIENT = new WeakHashMap<>();

  /** The reasons by cluster id. It grows by one each time that the cluster is wiped. */
  private final Map<String, String> refused = new HashMap<>();

  private String id = "";
  private long index;

  /** Knows no cluster yet. */
  public KnownCluster() {}

  /** Returns what all users of a client know. */
  public static KnownCluster of(KvClient client) {
    synchronized (BY_CLIENT) {
      return BY_CLIENT.computeIfAbsent(client, each -> new KnownCluster());
    }
  }

  /** Records a response, and returns why its cluster must not be used; null if it may. */
  public synchronized @Nullable String observe(String clusterId, long clusterIndex) {
    if (isHigherOrSame(clusterId, clusterIndex)) {
      id = clusterId;
      index = Math.max(index, clusterIndex);
      return null;
    }
    return refused.computeIfAbsent(clusterId, other -> describe(other, clusterIndex));
  }

  /** Like {@link #observe(String, long)}, for the cluster in which a client has queued. */
  public @Nullable String observe(Turn<?> turn) {
    PutResult joined = turn.joined();
    return joined == null ? null : observe(joined.by().clusterId(), joined.createIndex());
  }

  /** Whether {@link #observe} would move on to this cluster from another one. */
  public synchronized boolean isSuccessor(String clusterId, long clusterIndex) {
    return !id.isEmpty() && !id.equals(clusterId) && isHigherOrSame(clusterId, clusterIndex);
  }

  private boolean isHigherOrSame(String clusterId, long clusterIndex) {
    return id.equals(clusterId) || (clusterIndex > index && !refused.containsKey(clusterId));
  }

  private String describe(String other, long otherIndex) {
    return ("the nodes now belong to another cluster (%s), which was at index %d after ours had"
            + " reached %d. Restore a backup, or restart the application to accept this cluster")
        .formatted(other, otherIndex, index);
  }
}
