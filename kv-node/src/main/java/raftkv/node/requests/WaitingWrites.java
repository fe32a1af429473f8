package raftkv.node.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Budget;

/**
 * Writes that wait because there is no leader, or because the leader accepts no more from this node
 * at present. The latter are queued and sent in the order of arrival.
 */
final class WaitingWrites {
  private List<WriteCall> unrouted = new ArrayList<>();
  private final ArrayDeque<WriteCall> queued = new ArrayDeque<>();

  /** Limits all waiting writes. Includes writes that were answered but not removed yet. */
  private final Budget budget;

  WaitingWrites(long maxBytes) {
    this.budget = Budget.ofBytes(maxBytes);
  }

  boolean hasRoomFor(WriteCall call) {
    return budget.hasRoom(call.command().length());
  }

  void add(WriteCall call) {
    unrouted.add(call);
    budget.add(call.command().length());
  }

  void queue(WriteCall call) {
    queued.add(call);
    budget.add(call.command().length());
  }

  boolean hasQueued() {
    return !queued.isEmpty();
  }

  /** The next write to send, or null. */
  @Nullable WriteCall firstQueued() {
    while (!queued.isEmpty() && queued.element().isDone()) {
      removeFirstQueued();
    }
    return queued.peek();
  }

  void removeFirstQueued() {
    budget.end(queued.remove().command().length());
  }

  /**
   * Removes and returns all unanswered writes, oldest first. Writes that were sent once are older
   * than queued ones.
   */
  List<WriteCall> takeAll() {
    List<WriteCall> taken = new ArrayList<>();
    unrouted.stream().filter(WriteCall::wasForwarded).forEach(taken::add);
    taken.addAll(queued);
    unrouted.stream().filter(call -> !call.wasForwarded()).forEach(taken::add);
    taken.removeIf(WriteCall::isDone);
    unrouted = new ArrayList<>();
    queued.clear();
    budget.clear();
    return taken;
  }
}
