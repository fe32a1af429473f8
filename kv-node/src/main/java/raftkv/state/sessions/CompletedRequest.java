package raftkv.state.sessions;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/**
 * A request that was answered or cancelled. It is kept while its session remembers the sequence
 * number. If its answer is dropped to save space, a copy without the answer replaces it. Immutable
 * and shared with captures, except for the links of the budget, which the loop owns.
 */
public final class CompletedRequest {
  private static final byte[] SEAL = {};

  /**
   * The heap that a completed request takes: 64 bytes for the object, 8 for its place in the
   * session.
   */
  static final long HEAP_BYTES = 72;

  private static final long ARRAY_HEADER_BYTES = 24;

  private static final int FORGOTTEN = 0;
  private static final int STORED = 1;
  private static final int SEALED = 2;

  /** The slot of its session. */
  public final SessionSlot slot;

  public final long seqNum;
  public final long index;

  /** Links of the {@link AnswerBudget}. */
  @Nullable CompletedRequest older;

  @Nullable CompletedRequest newer;

  private final long fingerprintHigh;
  private final long fingerprintLow;

  /** {@link #SEAL}, or the encoded answer, or null if it was dropped. */
  private final byte @Nullable [] answer;

  /**
   * Whether the condition held, if this process has dropped the answer. It is neither hashed nor
   * captured, so it is null in a state that was loaded after the drop.
   */
  private final @Nullable Boolean succeeded;

  /**
   * The fields of a completed request without its answer.
   *
   * @param index the index of the entry that answered or sealed the request
   * @param fingerprintHigh the upper half of the operation's fingerprint, 0 if sealed
   */
  public record Facts(long seqNum, long index, long fingerprintHigh, long fingerprintLow) {}

  private CompletedRequest(SessionSlot slot, Facts facts, byte @Nullable [] answer) {
    this(slot, facts, answer, null);
  }

  private CompletedRequest(
      SessionSlot slot, Facts facts, byte @Nullable [] answer, @Nullable Boolean succeeded) {
    this.succeeded = succeeded;
    this.slot = slot;
    this.seqNum = facts.seqNum;
    this.index = facts.index;
    this.fingerprintHigh = facts.fingerprintHigh;
    this.fingerprintLow = facts.fingerprintLow;
    this.answer = answer;
  }

  /** Creates an answered request. The answer's array must not be shared. */
  static CompletedRequest answered(
      SessionSlot slot, RequestIdentity request, long index, ItemHash print, Bytes answer) {
    Facts facts = new Facts(request.seqNum(), index, print.high(), print.low());
    return new CompletedRequest(slot, facts, KvEntry.exact(answer));
  }

  /** Creates a request that was cancelled before it was applied. */
  static CompletedRequest sealed(SessionSlot slot, RequestIdentity request, long index) {
    return new CompletedRequest(slot, new Facts(request.seqNum(), index, 0, 0), SEAL);
  }

  /**
   * Reads a completed request from a captured state (docs/internals/storage-format.md).
   *
   * @throws MalformedInput if it is malformed
   */
  public static CompletedRequest read(SessionSlot slot, ByteReader reader) {
    Facts facts =
        new Facts(
            reader.eightBytes(), reader.eightBytes(), reader.eightBytes(), reader.eightBytes());
    int what = reader.oneByte();
    if (what > SEALED) {
      throw MalformedInput.because("unknown kind of completed request " + what);
    }
    if (what != STORED) {
      return new CompletedRequest(slot, facts, what == SEALED ? SEAL : null);
    }
    byte[] answer = reader.sized().toByteArray();
    MalformedInput.unless(AnswerCodec.isResult(answer), "a stored answer is not a result");
    return new CompletedRequest(slot, facts, answer);
  }

  /** Returns the fields without the answer. */
  public Facts facts() {
    return new Facts(seqNum, index, fingerprintHigh, fingerprintLow);
  }

  /** Returns the code for files: answer dropped, answer stored, or sealed. */
  public int what() {
    if (answer == null) {
      return FORGOTTEN;
    }
    return isSealed() ? SEALED : STORED;
  }

  /** Returns a copy that reveals nothing of the answer. */
  CompletedRequest withoutAnswer() {
    return new CompletedRequest(slot, facts(), null);
  }

  /** Returns a copy that keeps of the answer only whether the condition held. */
  CompletedRequest withOnlySuccess() {
    return new CompletedRequest(slot, facts(), null, succeeded().orElse(null));
  }

  /** Whether the condition held, if that is known. */
  Optional<Boolean> succeeded() {
    return answer == null || isSealed()
        ? Optional.ofNullable(succeeded)
        : Optional.of(AnswerCodec.decodeStored(answer).succeeded());
  }

  @SuppressWarnings("ReferenceEquality") // the identity is meant
  public boolean isSealed() {
    return answer == SEAL;
  }

  boolean isOf(ItemHash operation) {
    return fingerprintHigh == operation.high() && fingerprintLow == operation.low();
  }

  /**
   * The stored answer; null if it was dropped, empty if the request was sealed. Callers must not
   * change it.
   */
  public byte @Nullable [] answer() {
    return answer;
  }

  /** Whether a duplicate gets the first answer. */
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  public boolean hasStoredAnswer() {
    return answer != null && answer != SEAL;
  }

  /** Whether the state did not allow the request. */
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  boolean isRejected() {
    return answer != null && answer != SEAL && AnswerCodec.isRejection(answer);
  }

  /** Whether the answer, or what is left of it, may reveal something of stored keys. */
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  boolean revealsEntries() {
    return answer == null || (answer != SEAL && AnswerCodec.decodeStored(answer).hasEntries());
  }

  int answerBytes() {
    return answer == null ? 0 : answer.length;
  }

  /** The heap that the stored answer takes. */
  long answerHeapBytes() {
    return ARRAY_HEADER_BYTES + Bytes.heapBytes(answerBytes());
  }

  /** The outcome of the request. */
  RequestOutcome outcome() {
    if (isSealed()) {
      return RequestOutcome.of(RequestOutcome.Kind.NOT_APPLIED);
    }
    KvAnswer.Result stored = answer == null ? null : AnswerCodec.decodeStored(answer);
    return new RequestOutcome(RequestOutcome.Kind.APPLIED, index, stored);
  }

  /** Returns the answer for a duplicate: the first answer, or a refusal. */
  Bytes answerTo(ItemHash operation) {
    if (isSealed()) {
      return AnswerCodec.encode(new KvAnswer.CancelledByClient(index));
    }
    if (!isOf(operation)) {
      return AnswerCodec.encode(new KvAnswer.SeqNumReused(index));
    }
    return answer == null
        ? AnswerCodec.encode(new KvAnswer.AnswerForgotten(index))
        : AnswerCodec.deduplicated(answer);
  }

  /** The part of the state hash that covers this request. */
  public ItemHash hash() {
    ItemHash hash =
        new ItemHash(ItemHash.ANSWER)
            .bytes(slot.clientId)
            .number(seqNum)
            .number(index)
            .number(fingerprintHigh)
            .number(fingerprintLow);
    hash.number(what());
    return answer != null && hasStoredAnswer() ? hash.bytes(answer) : hash;
  }
}
