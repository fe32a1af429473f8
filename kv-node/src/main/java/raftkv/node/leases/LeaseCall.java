package raftkv.node.leases;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.turn.DeadlineQueue.Deadline;

/** A lease request that has not been answered yet. */
final class LeaseCall {
  final LeaseRequest request;
  final Consumer<Outcome<LeaseTime>> answer;

  /** Its number in messages to the leader; 0 until it is sent. */
  long number;

  /** When it was last sent to the leader. */
  long sentNanos;

  /** The deadline while it waits for the leader or for a log entry. A read has its own. */
  @Nullable Deadline deadline;

  LeaseCall(LeaseRequest request, Consumer<Outcome<LeaseTime>> answer) {
    this.request = request;
    this.answer = answer;
  }
}
