package raftkv.node.values;

import java.util.HexFormat;
import java.util.stream.Collectors;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.turn.NodeContext;
import raftkv.ports.ValueVersion;
import raftkv.raft.Bytes;

/**
 * Logs the results of repair passes: one line of each kind per minute at most. Owned by the loop.
 */
final class RepairLog {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long INTERVAL_NANOS = 60_000_000_000L;
  private static final int MAX_KEY_BYTES = 200;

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
          "no reachable member has an intact copy of {}; start all members, or overwrite these keys and compact lost={} node={}",
          pass.firstLost.stream().map(RepairLog::describe).collect(Collectors.joining(", ")),
          pass.lost.size(),
          context.self());
    }
    if (warned && pass.remaining.isEmpty()) {
      LOG.info("no damaged values are left repaired={} node={}", repaired, context.self());
      warned = false;
      repaired = 0;
    }
  }

  private static String describe(ValueVersion version) {
    Bytes key = version.key();
    StringBuilder text = new StringBuilder("'");
    for (int i = 0; i < Math.min(key.length(), MAX_KEY_BYTES); i++) {
      byte next = key.array()[key.offset() + i];
      boolean printable = next >= ' ' && next <= '~' && next != '\\';
      text.append(printable ? Character.toString(next) : "\\x" + HexFormat.of().toHexDigits(next));
    }
    return text
        + (key.length() > MAX_KEY_BYTES ? "..." : "")
        + "' at revision "
        + version.revision();
  }
}
