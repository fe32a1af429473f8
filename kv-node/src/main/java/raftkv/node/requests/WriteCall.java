package raftkv.node.requests;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.PendingRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;

/**
 * A write on its way through this node. Owned by the loop.
 *
 * <pre>
 *   WAITING --> QUEUED            (the leader accepts no more yet)    --> as WAITING
 *   WAITING --> HELD              (this node leads, but is behind)    --> as WAITING
 *   WAITING --> PROPOSED          (this node leads)                   --> DONE
 *   WAITING --> FORWARDED         (another leads) --> WAITING again   --> DONE
 *   FORWARDED --> WATCHED         (the link broke, no id) --> WAITING --> DONE
 *   WATCHED --> FORWARDED         (resent with the same mark)
 * </pre>
 */
final class WriteCall extends PendingRequest<Written> {
  enum State {
    /** No copy is under way. */
    WAITING,
    /** No copy is under way, because too many other writes are under way to the leader. */
    QUEUED,
    /** This node leads and will propose the write once it has caught up ({@link HeldWrites}). */
    HELD,
    /** The write is in this node's log, at the position in {@link PendingProposals}. */
    PROPOSED,
    /** The write was forwarded to another node. */
    FORWARDED,
    /** It was forwarded and the link broke; this node will see its fate ({@link MarkedWrites}). */
    WATCHED,
    DONE
  }

  final WriteRequest request;

  private State state = State.WAITING;
  private int copies;
  private boolean resent;
  private int answerBytes;
  private String backlog = "";

  /** Whether the fate of an earlier copy is unknown (safety rule 3.3). */
  private boolean copyUndecided;

  /** The number of its copy in {@link MarkedWrites}, which sets it; null if there is none. */
  @Nullable Integer mark;

  /** Its newest place in {@link PendingProposals}, which sets it; null if it has had none. */
  PendingProposals.@Nullable Pending proposal;

  /** The load of the values that the command needs; null if it has needed none so far. */
  ValueCheck.@Nullable Load load;

  /** The refusal that the leader has postponed last; null if there was none so far. */
  WriteAdmission.@Nullable Postponed postponed;

  /** The only term in which the write may be proposed; 0 for any. */
  final long onlyInTerm;

  WriteCall(WriteRequest request, long onlyInTerm, Consumer<Outcome<Written>> answer) {
    super(answer);
    this.request = request;
    this.onlyInTerm = onlyInTerm;
  }

  Bytes command() {
    return request.command();
  }

  /** Whether the caller has gone (ADR 86). */
  boolean isAbandoned() {
    return request.abandoned().getAsBoolean();
  }

  State state() {
    return state;
  }

  void becomes(State next) {
    state = next;
  }

  /** The write was proposed; its answer will have about this size. */
  void becomesProposed(int bytes) {
    state = State.PROPOSED;
    answerBytes = bytes;
  }

  /** Returns the size reserved for the answer to the last proposal, once; otherwise 0. */
  int takeAnswerBytes() {
    int reserved = answerBytes;
    answerBytes = 0;
    return reserved;
  }

  void becomesHeld(String cause) {
    state = State.HELD;
    backlog = cause;
  }

  /** What a held write waits for. */
  String backlog() {
    return backlog;
  }

  /** Returns the number of this copy. */
  int becomesForwarded() {
    resent = state == State.WATCHED;
    state = State.FORWARDED;
    return ++copies;
  }

  /** Whether the last copy repeats an earlier one, which may have been proposed. */
  boolean isResent() {
    return resent;
  }

  /** The last copy was certainly not applied. A late reply to it means nothing. */
  void becomesDropped() {
    state = State.WAITING;
    copies++;
  }

  /** The number of the last copy that was sent to another node. */
  int copy() {
    return copies;
  }

  /** Whether the write was sent to another node at least once. */
  boolean wasForwarded() {
    return copies > 0;
  }

  void leaveCopyUndecided() {
    copyUndecided = true;
  }

  /**
   * Corrects an outcome if the fate of an earlier copy is unknown: NOT_APPLIED is then true only of
   * the last copy (safety rule 3.3).
   */
  private Outcome<Written> truthOf(Outcome<Written> outcome) {
    if (!copyUndecided) {
      return outcome;
    }
    Refusal refusal = outcome.refusal();
    if (refusal == null) {
      Written written = outcome.get();
      return Outcome.of(new Written(written.position(), written.answer(), true));
    }
    return refusal.fate() == Refusal.Fate.NOT_APPLIED
        ? Outcome.refused(unknown(Refusal.Cause.LINK_LOST))
        : outcome;
  }

  /** The refusal for a write whose fate is unknown. */
  Refusal unknown(Refusal.Cause cause) {
    return Refusal.unknown(cause, request.identified());
  }

  @Override
  public void answer(Outcome<Written> outcome) {
    state = State.DONE;
    if (proposal != null) {
      proposal.forgetWrite();
    }
    if (load != null) {
      load.cancel();
    }
    super.answer(truthOf(outcome));
  }
}
