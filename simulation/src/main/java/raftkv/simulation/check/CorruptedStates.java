package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.Violations;

/**
 * Tracks replicas whose state is wrong because a bit flipped in memory. Only such a replica may
 * raise a fence (safety rule 7.1). Until it does, its answers may be wrong.
 */
final class CorruptedStates {
  private static final String CHECKER = "state machine safety";

  private final Violations violations;

  /** By node: whether its state is wrong, and whether it has raised a fence. */
  private final boolean[] wrong;

  private final boolean[] fenced;

  /** By node: whether it has ever raised a fence, which a former volume may still have. */
  private final boolean[] wasFenced;

  /** By node: the last index at which its state is known to have been wrong. */
  private final long[] wrongUntil;

  /** By node: its state hashes at indexes that no other node has reached. */
  private final List<SortedMap<Long, StateHash>> ahead = new ArrayList<>();

  private long lastNanos = -1;

  CorruptedStates(Violations violations, int nodes) {
    this.violations = violations;
    this.wrong = new boolean[nodes + 1];
    this.fenced = new boolean[nodes + 1];
    this.wasFenced = new boolean[nodes + 1];
    this.wrongUntil = new long[nodes + 1];
    for (int node = 0; node <= nodes; node++) {
      ahead.add(new TreeMap<>());
    }
  }

  void flipped(NodeId node) {
    wrong[node.value()] = true;
  }

  void fenced(NodeId node, Fence fence) {
    if (isRight(node) && fence.index() > wrongUntil[node.value()]) {
      throw violations.violated(
          CHECKER, "node " + node + " raises a fence although its state is right: " + fence);
    }
    fenced[node.value()] = true;
    wasFenced[node.value()] = true;
  }

  /** A fence returns with its volume. One that the node never raised excuses nothing. */
  void fenceFound(NodeId node) {
    fenced[node.value()] = wasFenced[node.value()];
  }

  /** The node's state was replaced, by a restart or a snapshot. */
  void replaced(NodeId node, long nowNanos) {
    ahead.get(node.value()).clear();
    if (wrong[node.value()]) {
      wrong[node.value()] = false;
      lastNanos = nowNanos;
    }
  }

  /** A node whose state may be wrong is the first to reach that index. */
  void isAhead(NodeId node, long index, StateHash hash) {
    ahead.get(node.value()).put(index, hash);
  }

  /** The right state hash at that index is known now. */
  void known(long index, StateHash right, long nowNanos) {
    for (int node = 0; node < wrong.length; node++) {
      StateHash said = ahead.get(node).remove(index);
      if (said != null && wrong[node]) {
        // While the node is ahead of the others, its later states cannot be checked yet.
        boolean isLast = ahead.get(node).isEmpty();
        compare(node, index, said.equals(right), isLast, nowNanos);
      }
    }
  }

  /** A node has applied an entry that another node had applied before. */
  void compare(NodeId node, long index, boolean isRight, long nowNanos) {
    if (wrong[node.value()]) {
      compare(node.value(), index, isRight, true, nowNanos);
    }
  }

  /** A later write may have replaced the wrong value, which makes the state right again. */
  private void compare(int node, long index, boolean isRight, boolean isLast, long nowNanos) {
    if (!isRight) {
      wrongUntil[node] = Math.max(wrongUntil[node], index);
    } else if (isLast && !fenced[node]) {
      wrong[node] = false;
      lastNanos = nowNanos;
    }
  }

  /** The fence was removed from the disk; until then it survives restarts. */
  void fenceEnds(NodeId node) {
    fenced[node.value()] = false;
  }

  boolean isRight(NodeId node) {
    return !wrong[node.value()];
  }

  boolean isFenced(NodeId node) {
    return fenced[node.value()];
  }

  /** Whether all states have been right since that time. */
  boolean areAllRightSince(long nanos) {
    boolean right = lastNanos < nanos;
    for (boolean each : wrong) {
      right &= !each;
    }
    return right;
  }
}
