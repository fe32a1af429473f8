package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.contract.NodeStatus;

/** Measures the duration of turns. A long turn delays heartbeats. Owned by the loop. */
public final class TurnClock {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long SLOW_NANOS = 50_000_000L;
  private static final long QUIET_NANOS = 60_000_000_000L;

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

  /** The longest turn that is still to be logged; 0 if there is none. */
  private long unloggedNanos;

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
        unloggedNanos = Math.max(unloggedNanos, took);
      }
    }
    warnIfDue(nowNanos);
  }

  /** Logs at most one line a minute, with the longest turn since the last line. */
  private void warnIfDue(long nowNanos) {
    if (unloggedNanos > 0 && nowNanos >= quietUntilNanos) {
      quietUntilNanos = nowNanos + QUIET_NANOS;
      LOG.warn(
          "the event loop was busy for {}, which delays requests and heartbeats"
              + " slow_turns={} node={} term={}",
          TextFormat.millis(unloggedNanos),
          slowTurns,
          context.self(),
          context.raft.term());
      unloggedNanos = 0;
    }
  }

  public NodeStatus.TurnStatus status() {
    return new NodeStatus.TurnStatus(turns, totalNanos, longestNanos, slowTurns);
  }
}
