package raftkv.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.RequestOutcome;

/**
 * The outcome of an earlier write, as returned by {@link KvClient#fateOf} and {@link
 * KvClient#cancel}.
 *
 * @param index log index at which the write was applied; 0 if it was not
 * @param answer the stored result of the write: a {@link PutResult}, {@link DeleteResult}, {@link
 *     CompareAndSetResult}, {@link TxnResult}, {@link LeaseGrant} or {@link DeletedKeys}; a {@link
 *     Refused}, if the write was rejected when it was applied; null if none is stored. A put with a
 *     lifetime and the deletion of a range are transactions
 */
public record FateResult(Fate fate, long index, @Nullable Record answer, AnsweredBy by) {
  /** What the cluster knows of a write. */
  public enum Fate {
    /**
     * It was applied. If it had a condition, {@code answer} and {@link KvClient#conditionHeld} say
     * whether that held.
     */
    APPLIED,
    /** It has not been applied yet, but may still be in flight. */
    NOT_YET_APPLIED,
    /** It was cancelled, or rejected: it was not applied and never will be. */
    NOT_APPLIED,
    /**
     * Unknown: the cluster no longer remembers the session or sequence number, or the query lacks
     * the session start.
     */
    EXPIRED
  }

  /**
   * The error with which the write was rejected.
   *
   * @param reason as in {@link KvException#reason}
   */
  public record Refused(String reason, String message) {}

  static FateResult of(GetRequestOutcomeResponse response) {
    return new FateResult(
        fate(response.getOutcome()),
        response.getIndex(),
        stored(response),
        AnsweredBy.of(response.getHeader(), false));
  }

  /** Once the node has loaded a snapshot, only the stored response tells. */
  static Optional<Boolean> conditionHeld(GetRequestOutcomeResponse response) {
    return switch (response.getResultCase()) {
      case DELETE -> Optional.of(response.getDelete().getSucceeded());
      case COMPARE_AND_SET -> Optional.of(response.getCompareAndSet().getSucceeded());
      case TXN -> Optional.of(response.getTxn().getSucceeded());
      case PUT, LEASE_GRANT, LEASE_REVOKE -> Optional.of(true);
      case ERROR, RESULT_NOT_SET ->
          response.hasSucceeded() ? Optional.of(response.getSucceeded()) : Optional.empty();
    };
  }

  private static Fate fate(RequestOutcome outcome) {
    return switch (outcome) {
      case REQUEST_OUTCOME_APPLIED -> Fate.APPLIED;
      case REQUEST_OUTCOME_NOT_APPLIED -> Fate.NOT_APPLIED;
      case REQUEST_OUTCOME_EXPIRED -> Fate.EXPIRED;
      case REQUEST_OUTCOME_NOT_YET_APPLIED, REQUEST_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
          Fate.NOT_YET_APPLIED;
    };
  }

  private static @Nullable Record stored(GetRequestOutcomeResponse response) {
    return switch (response.getResultCase()) {
      case PUT -> PutResult.of(response.getPut(), false);
      case DELETE -> DeleteResult.of(response.getDelete(), false);
      case COMPARE_AND_SET -> CompareAndSetResult.of(response.getCompareAndSet(), false);
      case TXN -> TxnResult.of(response.getTxn(), false);
      case LEASE_GRANT -> LeaseGrant.of(response.getLeaseGrant(), false);
      case LEASE_REVOKE -> DeletedKeys.of(response.getLeaseRevoke(), false);
      case ERROR -> refused(ErrorReader.read(response.getError()).failure());
      case RESULT_NOT_SET -> null;
    };
  }

  private static Refused refused(CopyFailure failure) {
    return new Refused(failure.reason(), failure.text());
  }
}
