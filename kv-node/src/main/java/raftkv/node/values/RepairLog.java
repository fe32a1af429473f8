package raftkv.node.values;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.turn.NodeContext;
import raftkv.values.ValueVersion;

/**
 * Logs the results of repair passes: one line of each kind per minute at most. It names no keys,
 * because diagnose archives include the log. Owned by the loop.
 */
final class RepairLog {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long INTERVAL_NANOS = 60_000_000_000L;

  private final NodeContext context;
  private long nextDamageNanos = Long.MIN_VALUE;
  private long nextLossNanos = Long.MIN_VALUE;
  private long repaired;
  private boolean warned;

  RepairLog(NodeContext context) {
    this.context = context;
  }

  void onPass(RepairPass pass) {
    repaired += pass.repaired;
    if (pass.cause != null && context.now() >= nextDamageNanos) {
      nextDamageNanos = context.now() + INTERVAL_NANOS;
      warned = true;
      LOG.warn("found damaged values, check the disk: {} node={}", pass.cause, context.self());
    }
    if (!pass.lost.isEmpty() && context.now() >= nextLossNanos) {
      nextLossNanos = context.now() + INTERVAL_NANOS;
      warned = true;
      LOG.error(
          "no reachable member has an intact copy of the values of revisions {}; start all members, or"
              + " overwrite the keys that kv-server verify names, write once more, and compact lost={} node={}",
          pass.firstLost.stream().map(ValueVersion::revision).toList(),
          pass.lost.size(),
          context.self());
    }
    if (warned && pass.remaining.isEmpty()) {
      LOG.info("no damaged values are left repaired={} node={}", repaired, context.self());
      warned = false;
      repaired = 0;
    }
  }
}
