package raftkv.node.leases;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.turn.PendingRequest;

/** A lease request that has not been answered yet. */
final class LeaseCall extends PendingRequest<LeaseTime> {
  final LeaseRequest request;

  /** Its number in messages to the leader; 0 until it is sent. */
  long number;

  /** When it was last sent to the leader. */
  long sentNanos;

  /** How long after that it is sent again. */
  long pauseNanos;

  /** Whether it waits for the leader or for a log entry, and not for a read. */
  boolean isWaiting;

  LeaseCall(LeaseRequest request, Consumer<Outcome<LeaseTime>> answer) {
    super(answer);
    this.request = request;
  }
}
