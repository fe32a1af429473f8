package raftkv.node.turn;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.raft.Check;

/**
 * An entry of {@link PendingRequests}. Routers extend it with their own state. It is its own
 * deadline task, which saves an allocation per request. Owned by the loop.
 *
 * @param <T> the result of the request
 */
public class PendingRequest<T> implements Runnable {
  private final Consumer<Outcome<T>> answer;

  // Set by the table while it holds the request.
  @Nullable PendingRequests<T, ?> table;
  @Nullable Deadline deadline;
  int slot;

  public PendingRequest(Consumer<Outcome<T>> answer) {
    this.answer = answer;
  }

  /** Whether the request has left its table, or was never admitted. */
  public final boolean isDone() {
    return table == null;
  }

  /** Delivers the outcome. Called once, when the request is not in a table. */
  public void answer(Outcome<T> outcome) {
    answer.accept(outcome);
  }

  /** Called at the deadline. */
  @Override
  public final void run() {
    Check.present(table, "only a pending request has a deadline").expire(slot);
  }

  Deadline deadline() {
    return Check.present(deadline, "a pending request has a deadline");
  }
}
