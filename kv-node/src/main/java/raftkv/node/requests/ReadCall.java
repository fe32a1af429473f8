package raftkv.node.requests;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Consistency;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.turn.DeadlineQueue;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.PendingRequest;
import raftkv.node.turn.PendingRequests;

/** A read that is not answered yet. Owned by the loop. */
final class ReadCall extends PendingRequest<Long> {
  final PendingRequests<Long, ReadCall> owner;
  private final ReadRequest request;

  /** Whether a read index was confirmed for this read, so that it is linearizable. */
  boolean isConfirmed;

  /** Ends the wait of a bounded read for a read index; null if it has not begun. */
  DeadlineQueue.@Nullable Deadline refreshTimer;

  private @Nullable ReadBatch batch;
  private IndexWaiters.@Nullable Place place;

  ReadCall(
      PendingRequests<Long, ReadCall> owner, ReadRequest request, Consumer<Outcome<Long>> answer) {
    super(answer);
    this.owner = owner;
    this.request = request;
  }

  /** The limits of a stale read; null for a linearizable read. */
  @Nullable Stale stale() {
    Consistency consistency = request.consistency();
    return consistency instanceof Stale stale ? stale : null;
  }

  boolean needsHistory() {
    return request.needsHistory();
  }

  long deadlineNanos() {
    return request.deadlineNanos();
  }

  /** Notes that the read waits in this batch. */
  void waitsIn(ReadBatch waitingBatch) {
    batch = waitingBatch;
  }

  @Nullable ReadBatch batch() {
    return batch;
  }

  /** Notes that the read waits for an index, at this place in the queue. */
  void waitsAt(IndexWaiters.Place waitingPlace) {
    place = waitingPlace;
  }

  /** Notes that the read was removed from its batch or queue. */
  void waitsNowhere() {
    batch = null;
    place = null;
  }

  IndexWaiters.@Nullable Place place() {
    return place;
  }
}
