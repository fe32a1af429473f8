package raftkv.state.model;

import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.raft.Bytes;

/**
 * The answer to an applied command. A session stores it for duplicates if it is a {@link Result}.
 * Encoded by {@link AnswerCodec}.
 */
public interface KvAnswer {
  /** Whether an earlier copy of the request took effect. */
  boolean deduplicated();

  /** Encodes the answer ({@link AnswerCodec}). */
  Bytes encode();

  /** A definite result of an operation. */
  interface Result extends KvAnswer {
    /** The log index of the copy that took effect. */
    long index();

    /** False if a condition did not hold, or a delete found no key. */
    default boolean succeeded() {
      return true;
    }

    /** Whether the result reveals stored keys or values. */
    default boolean hasEntries() {
      return false;
    }
  }

  /** A refusal. The command changed no keys, and no answer was stored for duplicates. */
  sealed interface Refused extends KvAnswer {
    @Override
    default boolean deduplicated() {
      return false;
    }

    /** Returns the refusal of this copy of the write. */
    Refusal refusal();

    /**
     * Returns the refusal of the write. While another copy is undecided, "not applied" is not
     * certain (safety rule 3.3). Then the client must not repeat the write in another session
     * (safety rule 4.4). A cancel applies to all copies, so its refusal stays certain.
     */
    default Refusal refusal(boolean otherCopyUndecided) {
      Refusal refusal = refusal();
      if (!otherCopyUndecided || refusal.reason() == Reason.CANCELLED_BY_CLIENT) {
        return refusal;
      }
      if (refusal.reason() == Reason.SESSION_EXPIRED) {
        return Refusal.unknown(Refusal.Cause.LINK_LOST, true);
      }
      return refusal.fate() == Fate.NOT_APPLIED ? refusal.withFate(Fate.UNKNOWN) : refusal;
    }
  }

  /** The sequence number was used for another operation at that index. This one is not applied. */
  record SeqNumReused(long index) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.SEQ_NUM_REUSED,
              Fate.NOT_APPLIED,
              "this seq_num was already used for a different request: use a new one")
          .with("index", index)
          .withField("seq_num");
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.refusal(AnswerCodec.SEQ_NUM_REUSED, index);
    }
  }

  /**
   * The sequence number is forgotten, so it is unknown whether the write was applied.
   *
   * @param highest the highest sequence number of the session
   * @param floor sequence numbers up to this one are forgotten
   */
  record SeqNumTooOld(long highest, long floor) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.SEQ_NUM_TOO_OLD,
              Fate.UNKNOWN,
              "this seq_num is older than the session's retained results: its outcome is unknown")
          .with("highest", highest)
          .with("floor", floor);
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.refusal(AnswerCodec.SEQ_NUM_TOO_OLD, highest, floor);
    }
  }

  /**
   * The sequence number is above the window of the session. The write is not applied.
   *
   * @param floor sequence numbers up to this one are forgotten
   * @param window sequence numbers up to floor + window are accepted
   */
  record SeqNumAhead(long floor, long window) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.SEQ_NUM_AHEAD,
              Fate.NOT_APPLIED,
              "this seq_num is beyond the session's window: wait for earlier responses")
          .with("floor", floor)
          .with("window", window);
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.refusal(AnswerCodec.SEQ_NUM_AHEAD, floor, window);
    }
  }

  /**
   * The session is unknown and may have been evicted, so it is unknown whether the write was
   * applied.
   *
   * @param currentIndex a valid session_start for a session with a new client_id
   */
  record SessionExpired(long currentIndex, ExpiryCause cause) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(Reason.SESSION_EXPIRED, Fate.UNKNOWN, cause.message(currentIndex))
          .with("current_index", currentIndex)
          .with("expiry", cause.name());
    }

    @Override
    public Bytes encode() {
      return cause == ExpiryCause.IDS_UNKNOWN
          ? AnswerCodec.refusal(AnswerCodec.SESSION_EXPIRED, currentIndex)
          : AnswerCodec.begin(AnswerCodec.EXPIRED_WITH_CAUSE, 0, Long.BYTES + 1)
              .eightBytes(currentIndex)
              .oneByte(cause.code())
              .bytes();
    }
  }

  /** An earlier copy was applied at that index, but its answer is no longer stored. */
  record AnswerForgotten(long index) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.ANSWER_FORGOTTEN,
              Fate.APPLIED,
              "this write was already processed, but its result is no longer retained: if it had a"
                  + " condition, read the key to see whether that held")
          .with("index", index);
    }

    /** The refusal of a node that knows whether the write's condition held. */
    public Refusal refusalKnowing(boolean succeeded) {
      String sentence =
          succeeded
              ? "this write was already applied, but its result is no longer retained"
              : "this write was already processed, and its condition failed; the rest of its"
                  + " result is no longer retained";
      return new Refusal(Reason.ANSWER_FORGOTTEN, Fate.APPLIED, sentence)
          .with("index", index)
          .with("succeeded", Boolean.toString(succeeded));
    }

    @Override
    public boolean deduplicated() {
      return true;
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.refusal(AnswerCodec.ANSWER_FORGOTTEN, index);
    }
  }

  /** The request was cancelled at that index. It is not applied. */
  record CancelledByClient(long index) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.CANCELLED_BY_CLIENT,
              Fate.NOT_APPLIED,
              "this seq_num was cancelled: it will never be applied")
          .with("index", index);
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.refusal(AnswerCodec.CANCELLED_BY_CLIENT, index);
    }
  }

  /**
   * The session is of the other kind, which its first write determined. This copy is not applied.
   */
  record WrongSessionKind(SessionKind kind) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              Reason.WRONG_SESSION_KIND,
              Fate.NOT_APPLIED,
              kind == SessionKind.WINDOWED
                  ? "this session was opened with ack_seq: all its writes must set it"
                  : "this session was opened without ack_seq: its writes must not set it")
          .withField("ack_seq");
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.begin(AnswerCodec.WRONG_SESSION_KIND, 0, 1).oneByte(kind.code()).bytes();
    }
  }

  /**
   * The state at that index did not allow the command. Unlike other refusals it is definite, so it
   * is stored for duplicates like a result (safety rule 4.11).
   */
  record Rejected(long index, Rejection.Reason reason, long number, boolean deduplicated)
      implements Result, Refused {
    /** Returns the same answer to an entry at the index. */
    public Rejected at(long entryIndex) {
      return new Rejected(entryIndex, reason, number, deduplicated);
    }

    static Rejected read(AnswerReader reader) {
      Rejection.Reason reason = Rejection.Reason.ofCode(reader.oneByte());
      return new Rejected(reader.number(), reason, reader.number(), reader.isDeduplicated());
    }

    @Override
    public Refusal refusal() {
      return reason.refusal(number);
    }

    @Override
    public Bytes encode() {
      int flags = deduplicated ? AnswerCodec.DEDUPLICATED : 0;
      return AnswerCodec.begin(AnswerCodec.REJECTED, flags, 1 + 2 * Long.BYTES)
          .oneByte(reason.code())
          .eightBytes(index)
          .eightBytes(number)
          .bytes();
    }
  }

  /**
   * The caller of a request with an identity is not a user, so its session was not consulted. This
   * copy is not applied, but an earlier one may have been (safety rule 14.4).
   */
  record UnknownCaller(Rejection.Reason reason) implements Refused {
    @Override
    public Refusal refusal() {
      return reason.refusal(0).withFate(Fate.UNKNOWN);
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.begin(AnswerCodec.UNKNOWN_CALLER, 0, 1).oneByte(reason.code()).bytes();
    }
  }

  /** The key or the value exceeds the cluster's limit. The write is not applied. */
  record LimitExceeded(SizeLimit limit, long sizeBytes, long maxBytes) implements Refused {
    @Override
    public Refusal refusal() {
      return new Refusal(
              limit == SizeLimit.KEY ? Reason.KEY_TOO_LARGE : Reason.VALUE_TOO_LARGE,
              Fate.NOT_APPLIED,
              SizeLimit.sentence(limit.field(), sizeBytes, maxBytes))
          .withField(limit.field());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.begin(AnswerCodec.LIMIT_EXCEEDED, 0, 1 + 2 * Long.BYTES)
          .oneByte(limit.code())
          .eightBytes(sizeBytes)
          .eightBytes(maxBytes)
          .bytes();
    }
  }
}
