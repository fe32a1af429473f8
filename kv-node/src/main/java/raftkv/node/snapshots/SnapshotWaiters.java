package raftkv.node.snapshots;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.NodeContext;
import raftkv.ports.SnapshotFile;

/** Requests of operators that wait for a snapshot. Owned by the loop. */
final class SnapshotWaiters {
  private record Waiting(Consumer<Outcome<SnapshotFile>> answer, Deadline deadline) {}

  private final NodeContext context;
  private List<Waiting> waiting = new ArrayList<>();

  /** The reason for the wait, for requests that reach their deadline. */
  private String obstacle = "";

  SnapshotWaiters(NodeContext context) {
    this.context = context;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Adds a request, which {@link #settle} answers. Returns false if too many requests are open. */
  boolean await(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    if (!context.open()) {
      return false;
    }
    Deadline deadline =
        context.deadlines.at(
            request.deadlineNanos(),
            () -> {
              waiting.removeIf(w -> w.answer() == answer);
              context.closed();
              answer.accept(Outcome.refused(Refusal.notReady(obstacle)));
            });
    waiting.add(new Waiting(answer, deadline));
    return true;
  }

  void obstacle(String words) {
    obstacle = words;
  }

  void settle(Outcome<SnapshotFile> outcome) {
    List<Waiting> settled = waiting;
    waiting = new ArrayList<>();
    for (Waiting each : settled) {
      context.deadlines.cancel(each.deadline());
      context.closed();
      each.answer().accept(outcome);
    }
  }
}
