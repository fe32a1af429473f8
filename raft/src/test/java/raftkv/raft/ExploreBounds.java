package raftkv.raft;

import java.util.Arrays;
import java.util.Locale;

/**
 * How often each kind of event may still happen in an exploration. The rest is part of a state.
 *
 * <p>Everything else is unbounded. Messages arrive in any order or never, and disks complete their
 * writes at any time.
 */
final class ExploreBounds {
  /** The kinds of events that are bounded. */
  enum Kind {
    /** An election timer expires, and an election in a new term begins. */
    CAMPAIGN,
    PROPOSE,
    /** A leader sends a heartbeat. */
    HEARTBEAT,
    READ,
    /** A node restarts, and loses what its disk has not forced. */
    CRASH,
    /** A node restarts with a blank disk. */
    WIPE,
    /** A node restarts with a disk that it had before. */
    REMOUNT,
    /** A message arrives a second time, later. */
    DUPLICATE,
    /** A leader adds a node, and promotes it once it has caught up. */
    ADD,
    /** A leader removes a member. */
    REMOVE
  }

  private final int[] left;

  /** The only node that may lose its disk; 0 for any node. */
  private final int loser;

  private ExploreBounds(int[] left, int loser) {
    this.left = left;
    this.loser = loser;
  }

  /** Bounds that allow messages and disk writes only. */
  static ExploreBounds none() {
    return new ExploreBounds(new int[Kind.values().length], 0);
  }

  /** Allows that many events of that kind. */
  ExploreBounds with(Kind kind, int count) {
    int[] changed = left.clone();
    changed[kind.ordinal()] = count;
    return new ExploreBounds(changed, loser);
  }

  /** Allows only that node to lose its disk. */
  ExploreBounds losing(int node) {
    return new ExploreBounds(left, node);
  }

  boolean mayLose(NodeId node) {
    return loser == 0 || loser == node.value();
  }

  boolean allows(Kind kind) {
    return left[kind.ordinal()] > 0;
  }

  /** Returns the bounds after one event of that kind. */
  ExploreBounds spent(Kind kind) {
    return with(kind, left[kind.ordinal()] - 1);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(left);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ExploreBounds that && Arrays.equals(left, that.left);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (Kind kind : Kind.values()) {
      if (allows(kind)) {
        text.append(text.isEmpty() ? "" : ", ").append(left[kind.ordinal()]).append(' ');
        text.append(kind.name().toLowerCase(Locale.ROOT));
      }
    }
    return text.toString();
  }
}
