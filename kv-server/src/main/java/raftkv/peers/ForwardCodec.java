package raftkv.peers;

import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.ports.Written;
import raftkv.proto.raft.v1.ForwardResponse;
import raftkv.proto.raft.v1.LogPosition;
import raftkv.proto.raft.v1.NotAppliedReason;

/** The outcome of a forwarded write, as a message and back. */
final class ForwardCodec {
  /** What is taken for the outcome when the receiver's own words are missing. */
  static final Outcome<Written> UNKNOWN = Outcome.refused(Refusal.unknown(Cause.LINK_LOST, true));

  private ForwardCodec() {}

  static ForwardResponse.Answer write(long id, Outcome<Written> outcome) {
    ForwardResponse.Answer.Builder answer = ForwardResponse.Answer.newBuilder().setId(id);
    Refusal refusal = outcome.refusal();
    if (refusal == null) {
      return answer.setApplied(applied(outcome.get())).build();
    }
    if (refusal.fate() == Refusal.Fate.UNKNOWN) {
      return answer
          .setUnknown(ForwardResponse.Unknown.newBuilder().setDetail(refusal.sentence()))
          .build();
    }
    return answer
        .setNotApplied(
            ForwardResponse.NotApplied.newBuilder()
                .setReason(reason(refusal.reason()))
                .setName(refusal.reason().name())
                .setField(refusal.field())
                .putAllDetails(refusal.details())
                .setDetail(detail(refusal)))
        .build();
  }

  private static ForwardResponse.Applied applied(Written written) {
    return ForwardResponse.Applied.newBuilder()
        .setPosition(
            LogPosition.newBuilder()
                .setIndex(written.position().index())
                .setTerm(written.position().term()))
        .setAnswer(WireBytes.wrap(written.answer()))
        .build();
  }

  /** What the factory method of the refusal needs to make it again. */
  private static String detail(Refusal refusal) {
    return switch (refusal.reason()) {
      case OVERLOADED -> refusal.details().getOrDefault("limit", "");
      case NOT_READY -> refusal.details().getOrDefault("waits_for", "");
      default -> refusal.sentence();
    };
  }

  /** What cannot be understood is unknown: never a definite answer that nobody gave. */
  static Outcome<Written> read(ForwardResponse.Answer answer) {
    try {
      return switch (answer.getResultCase()) {
        case APPLIED -> written(answer.getApplied());
        case NOT_APPLIED -> Outcome.refused(refusal(answer.getNotApplied()));
        case UNKNOWN, RESULT_NOT_SET -> UNKNOWN;
      };
    } catch (BadPeerMessage bad) {
      return UNKNOWN;
    }
  }

  private static Outcome<Written> written(ForwardResponse.Applied applied) {
    long index = applied.getPosition().getIndex();
    long term = applied.getPosition().getTerm();
    BadPeerMessage.unless(index >= 1 && term >= 1, "position is out of range");
    return Outcome.of(
        new Written(
            new raftkv.raft.LogPosition(index, term),
            WireBytes.unwrap(applied.getAnswer()),
            false));
  }

  private static NotAppliedReason reason(Refusal.Reason reason) {
    return switch (reason) {
      case NOT_LEADER, NO_LEADER -> NotAppliedReason.NOT_APPLIED_REASON_NOT_LEADER;
      case OVERLOADED -> NotAppliedReason.NOT_APPLIED_REASON_OVERLOADED;
      case PROPOSAL_DROPPED -> NotAppliedReason.NOT_APPLIED_REASON_DROPPED;
      case INVALID_REQUEST,
          KEY_TOO_LARGE,
          VALUE_TOO_LARGE,
          MESSAGE_TOO_LARGE,
          DUPLICATE_KEY,
          TOO_MANY_LEASES,
          TOO_MANY_OPERATIONS ->
          NotAppliedReason.NOT_APPLIED_REASON_INVALID;
      case LEVEL_TOO_LOW -> NotAppliedReason.NOT_APPLIED_REASON_LEVEL_TOO_LOW;
      // The reason's name tells these two apart.
      case DISK_FULL, STORE_FULL -> NotAppliedReason.NOT_APPLIED_REASON_DISK_FULL;
      default -> NotAppliedReason.NOT_APPLIED_REASON_NOT_READY;
    };
  }

  private static Refusal refusal(ForwardResponse.NotApplied refused) {
    return switch (refused.getReason()) {
      case NOT_APPLIED_REASON_NOT_LEADER -> Refusal.notLeader();
      case NOT_APPLIED_REASON_OVERLOADED -> Refusal.overloaded(refused.getDetail());
      case NOT_APPLIED_REASON_DROPPED -> Refusal.dropped();
      case NOT_APPLIED_REASON_INVALID ->
          new Refusal(
              invalidReason(refused.getName()),
              Refusal.Fate.NOT_APPLIED,
              refused.getDetail(),
              refused.getField(),
              refused.getDetailsMap());
      case NOT_APPLIED_REASON_DISK_FULL ->
          refused.getName().equals(Refusal.Reason.STORE_FULL.name())
              ? new Refusal(
                  Refusal.Reason.STORE_FULL, Refusal.Fate.NOT_APPLIED, refused.getDetail())
              : Refusal.diskFull(refused.getDetail());
      case NOT_APPLIED_REASON_LEVEL_TOO_LOW -> Refusal.levelTooLow();
      case NOT_APPLIED_REASON_NOT_READY, NOT_APPLIED_REASON_UNSPECIFIED, UNRECOGNIZED ->
          Refusal.notReady(refused.getDetail());
    };
  }

  /** Returns the reason with that name. Newer nodes may have others. */
  private static Refusal.Reason invalidReason(String name) {
    for (Refusal.Reason reason : Refusal.Reason.values()) {
      boolean invalid = reason(reason) == NotAppliedReason.NOT_APPLIED_REASON_INVALID;
      if (invalid && reason.name().equals(name)) {
        return reason;
      }
    }
    return Refusal.Reason.INVALID_REQUEST;
  }
}
