package raftkv.client;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.TxnResponse;

/**
 * The result of a {@link Txn}. A failed condition is not an exception.
 *
 * @param succeeded whether all conditions held
 * @param index log index of this request: the {@code modIndex} of what it stored. 0 if no operation
 *     could write
 * @param results one for each operation that was executed, in their order
 */
public record TxnResult(
    boolean succeeded, long index, List<OperationResult> results, AnsweredBy by) {
  /** Copies the list. */
  public TxnResult {
    results = List.copyOf(results);
  }

  static TxnResult of(TxnResponse response, boolean retried) {
    return new TxnResult(
        response.getSucceeded(),
        response.getIndex(),
        TxnMessages.results(response.getResultsList()),
        AnsweredBy.of(response.getHeader(), retried));
  }

  /**
   * The entry that {@link TxnOperation#get} read; null if the key does not exist.
   *
   * @param place the position of the get among the executed operations, from 0
   */
  public @Nullable KvEntry entry(int place) {
    OperationResult.Found found = (OperationResult.Found) results.get(place);
    return found.entries().isEmpty() ? null : found.entries().get(0);
  }
}
