package raftkv.node.limits;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.turn.NodeContext;
import raftkv.ports.LimitBook;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StateMachine;

/** Decides whether the store is full, so that only deletes are accepted. Used on the loop. */
public record StoreCapacity(NodeContext context, StateMachine machine) {
  /** This node's heap; {@link Long#MAX_VALUE} if it is not limited. */
  long ownHeap() {
    return context.config.snapshots().heapBytes();
  }

  /** The cap on {@link StateMachine#dataBytes}. Below level 3, only this node's heap is known. */
  public long maxIndexBytes() {
    LimitBook book = machine.limitBook();
    return MemoryPlan.index(book == null ? ownHeap() : Math.min(ownHeap(), book.smallestHeap()));
  }

  /** Returns the refusal of writes that add data, or null if they are accepted. */
  public @Nullable Refusal refusal() {
    if (machine.dataBytes() > maxIndexBytes()) {
      return Refusal.storeFull();
    }
    LimitBook book = machine.limitBook();
    return book != null && book.exceedsQuota() ? Refusal.quotaExceeded() : null;
  }
}
