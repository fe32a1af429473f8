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

  /** The smallest heap that a member has reported, or this node's if that is smaller. */
  public long smallestHeap() {
    LimitBook book = machine.limitBook();
    return book == null ? ownHeap() : Math.min(ownHeap(), book.smallestHeap());
  }

  /** The cap on {@link StateMachine#dataBytes}. */
  public long maxIndexBytes() {
    return MemoryPlan.index(smallestHeap());
  }

  /** The cap on the values that a write loads from the disk. */
  public long maxLoadedBytes() {
    return MemoryPlan.transaction(smallestHeap(), machine.heapBytes());
  }

  /** The cap on leases. Grants that are in flight when it is reached can exceed it. */
  long maxLeases() {
    return Math.min(machine.leaseBook().maxCount(), MemoryPlan.leases(smallestHeap()));
  }

  /** Returns the refusal of a write that adds data and up to that many leases, or null. */
  public @Nullable Refusal refusal(int newLeases) {
    long max = MemoryPlan.leases(smallestHeap());
    return newLeases > 0 && machine.leaseBook().count() + newLeases > max
        ? Refusal.tooManyLeases(maxLeases())
        : refusal();
  }

  /** Returns the refusal of writes that add data, or null if they are accepted. */
  @Nullable Refusal refusal() {
    if (machine.dataBytes() > maxIndexBytes()) {
      return Refusal.storeFull();
    }
    LimitBook book = machine.limitBook();
    return book != null && book.exceedsQuota() ? Refusal.quotaExceeded() : null;
  }
}
