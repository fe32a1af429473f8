package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.contract.NodeStatus;

/** Measures the duration of turns. A long turn delays heartbeats. Owned by the loop. */
public final class TurnClock {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long SLOW_NANOS = 50_000_000L;
  private static final long QUIET_NANOS = 1_000_000_000L;

  /** A new process loads and compiles its code, which makes many turns slow for about this long. */
  private static final long WARM_UP_NANOS = 60_000_000_000L;

  /** Warming up does not explain a longer turn. */
  private static final long STALL_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private long firstTurnNanos;
  private long begunNanos;
  private long turns;
  private long totalNanos;
  private long longestNanos;
  private long slowTurns;
  private long quietUntilNanos = Long.MIN_VALUE;

  public TurnClock(NodeContext context) {
    this.context = context;
  }

  public void begin(long nowNanos) {
    begunNanos = nowNanos;
    firstTurnNanos = turns == 0 ? nowNanos : firstTurnNanos;
    context.tick(nowNanos);
  }

  public void end(long nowNanos) {
    long took = nowNanos - begunNanos;
    turns++;
    totalNanos += took;
    longestNanos = Math.max(longestNanos, took);
    if (took > SLOW_NANOS) {
      slowTurns++;
      if (took > STALL_NANOS || begunNanos - firstTurnNanos >= WARM_UP_NANOS) {
        warn(nowNanos, took);
      }
    }
  }

  /** Logs at most one line a second. */
  private void warn(long nowNanos, long took) {
    if (nowNanos >= quietUntilNanos) {
      quietUntilNanos = nowNanos + QUIET_NANOS;
      LOG.warn(
          "the event loop was busy for {}, which delays requests and heartbeats"
              + " slow_turns={} node={} term={}",
          TextFormat.millis(took),
          slowTurns,
          context.self(),
          context.raft.term());
    }
  }

  public NodeStatus.TurnStatus status() {
    return new NodeStatus.TurnStatus(turns, totalNanos, longestNanos, slowTurns);
  }
}
