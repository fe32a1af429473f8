package raftkv.cli.status;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Checks that nodes keep up with the cluster: each must store and apply a committed index within a
 * second. Comparing their current indexes would not do, because under load these are never equal.
 *
 * <p>The index comes from a linearizable read. The leader may not be among the endpoints, and a
 * lagging follower's own commit index stops at the end of its log. A user who may not read the key
 * gets the leader's commit index from the health report instead.
 */
final class CatchUp {
  private static final Duration MAX_LAG = Duration.ofSeconds(1);
  private static final PageRequest ANY_KEY =
      PageRequest.of("health").withSize(1).with(PageRequest.Part.KEYS);

  private final KvClient client;
  private RemainingTime allowance = new RemainingTime(Duration.ZERO);
  private @Nullable Long target;

  CatchUp(KvClient client) {
    this.client = client;
  }

  /** Chooses a new index once the nodes' time for the previous one is over. */
  void refresh(RemainingTime time, Supplier<@Nullable HealthReport> health) {
    if (target == null || allowance.isOver()) {
      allowance = new RemainingTime(MAX_LAG);
      target = committedIndex(time.atMost(MAX_LAG), health);
    }
  }

  private @Nullable Long committedIndex(Duration timeout, Supplier<@Nullable HealthReport> health) {
    try {
      ListPage page = Futures.on(client.async().list(ANY_KEY, ReadMode.LINEARIZABLE, timeout));
      return page.by().appliedIndex();
    } catch (KvException failure) {
      HealthReport report =
          failure.reason().equals(KvException.PERMISSION_DENIED) ? health.get() : null;
      return report != null && report.health().hasCommitIndex()
          ? Long.valueOf(report.health().getCommitIndex())
          : null;
    }
  }

  /** Describes what lags, or returns null if all nodes have reached the index. */
  @Nullable String lag(ClusterView view) {
    if (target == null) {
      return "a linearizable read did not complete within a second";
    }
    for (StatusResponse node : view.statuses()) {
      if (node == null) {
        continue;
      }
      long reached = Math.min(node.getAppliedIndex(), node.getDurableIndex());
      long missing = target - reached;
      if (missing > 0) {
        return "node " + node.getHeader().getNodeId() + " is " + missing + " entries behind";
      }
    }
    return null;
  }
}
