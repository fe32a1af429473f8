package raftkv.node.members;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.turn.PendingRequest;
import raftkv.ports.Probe;

/**
 * A membership request on its way through this node. Owned by the loop.
 *
 * <pre>
 *   route --another node leads--> forwarded --reply--> done, or route if it had no effect
 *     |
 *     +--leadership confirmed--> plan --> satisfied or refused --> done
 *                                  |----> probe or wait ---------> route
 *                                  +----> proposed --committed---> done
 *                                             +------replaced----> route
 * </pre>
 */
final class MemberCall extends PendingRequest<MemberResult> {
  final Operation operation;
  final long deadlineNanos;

  /** When this node began to serve it. */
  long arrivalNanos;

  /** Whether another node has forwarded it, so that it is not forwarded again. */
  final boolean leaderOnly;

  /** What the probes for this request have found, by address. */
  final Map<String, Probe> probes = new TreeMap<>();

  /** Why it has not succeeded so far; the refusal at the deadline. Null if it seeks a leader. */
  @Nullable Refusal obstacle;

  /** Whether it was proposed or forwarded, and its outcome is not known yet. */
  boolean undecided;

  /** Whether its CONFIG entry is committed, so that only the admission is outstanding. */
  boolean committed;

  MemberCall(
      Operation operation,
      long deadlineNanos,
      boolean leaderOnly,
      Consumer<Outcome<MemberResult>> answer) {
    super(answer);
    this.operation = operation;
    this.deadlineNanos = deadlineNanos;
    this.leaderOnly = leaderOnly;
  }

  /** Whether the response waits until a promoted replica is a voter. */
  boolean awaitsAdmission() {
    return operation instanceof Operation.Change request
        && request.change() instanceof MemberRequest.Promote promote
        && promote.awaitsAdmission();
  }

  /** The refusal if it ends now: a change in flight may still be committed (safety rule 3.1). */
  Refusal interrupted(Refusal.Cause cause, Refusal otherwise) {
    if (!undecided || operation instanceof Operation.ListMembers) {
      return otherwise;
    }
    boolean assignsId =
        operation instanceof Operation.Change request
            && request.change() instanceof MemberRequest.Add add
            && add.node() == null;
    return MemberRefusals.unknown(cause, !assignsId);
  }

  /** Delivers the outcome, corrected for a change that an earlier attempt committed. */
  @Override
  public void answer(Outcome<MemberResult> outcome) {
    Refusal refusal = outcome.refusal();
    if (!committed) {
      super.answer(outcome);
    } else if (refusal != null) {
      super.answer(Outcome.refused(refusal.withFate(Refusal.Fate.APPLIED)));
    } else {
      super.answer(Outcome.of(new MemberResult(outcome.get().node(), true, outcome.get().list())));
    }
  }
}
