package raftkv.node.requests;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Consistency;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.IndexWaiters;

/** A read that is not answered yet. Owned by the loop. */
final class ReadCall {
  private final ReadRequest request;
  private final Consumer<Outcome<Long>> answer;
  private boolean done;
  private @Nullable Deadline deadline;
  private @Nullable ReadBatch batch;
  private IndexWaiters.@Nullable Place place;

  ReadCall(ReadRequest request, Consumer<Outcome<Long>> answer) {
    this.request = request;
    this.answer = answer;
  }

  /** The limits of a stale read; null for a linearizable read. */
  @Nullable Stale stale() {
    Consistency consistency = request.consistency();
    return consistency instanceof Stale stale ? stale : null;
  }

  long deadlineNanos() {
    return request.deadlineNanos();
  }

  void deadline(Deadline armed) {
    deadline = armed;
  }

  @Nullable Deadline deadline() {
    return deadline;
  }

  /** Notes that the read waits for a leader's confirmation, in this batch. */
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

  boolean isDone() {
    return done;
  }

  void answer(Outcome<Long> outcome) {
    done = true;
    answer.accept(outcome);
  }
}
