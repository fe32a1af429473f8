package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.ports.LogCapacity;
import raftkv.ports.LogStore;

/**
 * Checks in each turn whether the log has a shortage of disk space, file descriptors or memory.
 * During a shortage this node hands leadership to a peer without one. It refuses writes before they
 * are proposed, but still serves reads and deletes. Full service returns when the shortage ends
 * (safety rule 7.5). Owned by the loop.
 */
public final class CapacityWatch {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /**
   * Disk space must be free for this time before the shortage counts as over. Otherwise every
   * delete would end it.
   */
  private static final long SETTLED_NANOS = 10_000_000_000L;

  private static final long HAND_OVER_NANOS = 1_000_000_000L;

  private final NodeContext context;
  private final LogStore log;
  private long lastShortNanos;
  private long nextHandOverNanos;

  public CapacityWatch(NodeContext context, LogStore log) {
    this.context = context;
    this.log = log;
  }

  /** Reacts to the beginning and the end of a shortage. Called once a turn. */
  public void check() {
    Shortage before = context.state.shortage();
    Shortage now = log.room(0) == LogCapacity.FREE ? null : shortage();
    if (now != null) {
      lastShortNanos = context.now();
      if (now != before) {
        LOG.warn(
            "{}: this node does not lead or accept writes until this is resolved {}",
            name(now),
            place());
        change(now);
      }
    } else if (before != null && context.now() - lastShortNanos >= settledNanos(before)) {
      LOG.warn("{} {}", end(before), place());
      change(null);
    }
    maybeHandOver();
  }

  /**
   * Returns the present shortage. Queued writes can be too large for the remaining disk space
   * before any call has failed.
   */
  private Shortage shortage() {
    Shortage met = log.shortage();
    return met == null ? Shortage.ROOM : met;
  }

  /**
   * Other shortages are over as soon as one call succeeds. Disk space can be free and full again in
   * turn.
   */
  private static long settledNanos(Shortage shortage) {
    return shortage == Shortage.ROOM ? SETTLED_NANOS : 0;
  }

  private static String name(Shortage shortage) {
    return shortage == Shortage.ROOM ? "disk is full" : shortage.condition();
  }

  private static String end(Shortage shortage) {
    return shortage == Shortage.ROOM ? "disk has room again" : "no longer " + shortage.condition();
  }

  private void change(@Nullable Shortage shortage) {
    context.state.setShortage(shortage);
    nextHandOverNanos = context.now();
  }

  /** Hands leadership over, and tries again while no peer can take it. */
  private void maybeHandOver() {
    boolean due = context.state.isShort() && context.now() >= nextHandOverNanos;
    if (due && context.raft.isLeader()) {
      nextHandOverNanos = context.now() + HAND_OVER_NANOS;
      context.raft.transferLeadership(null);
    }
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }
}
