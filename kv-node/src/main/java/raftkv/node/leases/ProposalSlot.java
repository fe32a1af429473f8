package raftkv.node.leases;

import raftkv.node.turn.NodeContext;
import raftkv.raft.Bytes;
import raftkv.raft.DiskSpace;
import raftkv.raft.ProposeResult;

/**
 * Keeps at most one of the leader's own commands in flight, so the log sets the pace and whatever
 * accumulates meanwhile shares the next entry. Valid for one term, in which a leader's entries are
 * never truncated.
 */
final class ProposalSlot {
  private final NodeContext context;

  /** The index of the command in flight, or 0. */
  private long index;

  ProposalSlot(NodeContext context) {
    this.context = context;
  }

  boolean isFree() {
    return index == 0;
  }

  /** Returns whether the command was appended. It is never forwarded. */
  boolean propose(Bytes command) {
    ProposeResult result = context.raft.propose(command, DiskSpace.RESERVE);
    if (result instanceof ProposeResult.Accepted accepted) {
      index = accepted.position().index();
    }
    return !isFree();
  }

  /** Frees the slot if the applied entry is its command, and returns whether it was. */
  boolean release(long appliedIndex) {
    if (appliedIndex != index) {
      return false;
    }
    index = 0;
    return true;
  }
}
