package raftkv.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a {@link TxnOperation}. */
public sealed interface OperationResult {
  /**
   * A value was stored, at the index of the transaction.
   *
   * @param version number of writes since the key was created, including this one
   * @param leaseId the lease that the key is attached to; 0 if none
   * @param previous the previous entry; null if there was none, or it was not requested
   */
  record Stored(long createIndex, long version, long leaseId, @Nullable KvEntry previous)
      implements OperationResult {}

  /**
   * Keys were deleted.
   *
   * @param previous the deleted entries, if requested
   */
  record Deleted(long count, List<KvEntry> previous) implements OperationResult {}

  /**
   * Keys were read.
   *
   * @param entries empty if only the count was requested
   * @param count the number of keys in the range, regardless of the limit
   * @param hasMore whether the limit truncated the entries
   */
  record Found(List<KvEntry> entries, long count, boolean hasMore) implements OperationResult {}

  /**
   * The result of a nested transaction.
   *
   * @param succeeded whether all its conditions held
   * @param results one for each operation that was executed
   */
  record Branch(boolean succeeded, List<OperationResult> results) implements OperationResult {}
}
