package raftkv.state.model;

import org.jspecify.annotations.Nullable;

/**
 * The outcome of a request, as far as the replicated state knows it (safety rule 4.6).
 *
 * @param index the log index at which it was applied; 0 unless APPLIED
 * @param answer the first answer; null unless APPLIED, still stored, and visible to the caller
 */
public record RequestOutcome(Kind kind, long index, KvAnswer.@Nullable Result answer) {
  /** What is known. */
  public enum Kind {
    /** The request was applied. It took effect, or its condition did not hold. */
    APPLIED,
    /** The request was not applied yet. A copy can still be in progress. */
    NOT_YET_APPLIED,
    /** The request was cancelled and will never be applied. */
    NOT_APPLIED,
    /** The session or the sequence number is forgotten. */
    EXPIRED
  }

  /** Checks that index and answer fit the kind. */
  public RequestOutcome {
    boolean applied = kind == Kind.APPLIED;
    MalformedInput.unless(applied == (index > 0), "index does not fit the outcome");
    MalformedInput.unless(applied || answer == null, "answer does not fit the outcome");
  }

  /** Creates an outcome without index and answer. */
  public static RequestOutcome of(Kind kind) {
    return new RequestOutcome(kind, 0, null);
  }
}
