package raftkv.cli.undo;

import org.jspecify.annotations.Nullable;
import raftkv.client.Keys;
import raftkv.client.KvValue;
import raftkv.proto.kv.v1.AdjustableLimits;

/**
 * What one transaction can hold.
 *
 * @param maxKeys the keys that it may compare, delete and read
 */
record TxnLimits(long maxOperations, long maxKeys) {
  /** No cluster allows less. */
  static final TxnLimits DEFAULT = new TxnLimits(128, 10_000);

  /** The limit of a request, less room for its other fields. */
  private static final int MAX_REQUEST_BYTES = (2 << 20) - 1_024;

  /** More than a write needs, so that the result also stays within its limit of 1 MiB. */
  private static final int BYTES_PER_WRITE = 64;

  private static final int BYTES_PER_GUARD = 32;

  static TxnLimits of(AdjustableLimits cluster) {
    return new TxnLimits(
        Math.max(DEFAULT.maxOperations, cluster.getMaxTxnOperations()),
        Math.max(DEFAULT.maxKeys, cluster.getMaxDeleteKeys()));
  }

  /** The size of a put, or of a delete if there is no value. */
  static long writeBytes(String key, @Nullable KvValue value) {
    long valueBytes = value == null ? 0 : value.toBytes().length;
    return BYTES_PER_WRITE + valueBytes + Keys.toBytes(key).length;
  }

  /** The key also occurs in its condition, and in both bounds of the read after a conflict. */
  static long guardedBytes(String key, @Nullable KvValue value) {
    return writeBytes(key, value) + BYTES_PER_GUARD + 3L * Keys.toBytes(key).length;
  }

  boolean holds(long writes, long bytes) {
    return exceeded(writes, bytes, 0) == null;
  }

  /** Describes the limit that such a transaction exceeds, and its remedy; null if it fits. */
  @Nullable String exceeded(long writes, long bytes, long keys) {
    if (writes > 1 && bytes > MAX_REQUEST_BYTES) {
      return "it has about " + bytes + " bytes, but the limit is 2 MiB: change fewer keys at once";
    }
    if (writes > maxOperations) {
      return raise("has " + writes + " writes", maxOperations, "--txn-ops " + writes);
    }
    return keys > maxKeys
        ? raise("touches " + keys + " keys", maxKeys, "--delete-keys " + keys)
        : null;
  }

  private static String raise(String need, long limit, String option) {
    return "it " + need + ", but the limit is " + limit + ": run 'kv-cli limits " + option + "'";
  }
}
