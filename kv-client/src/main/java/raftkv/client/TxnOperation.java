package raftkv.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** An operation of a {@link Txn}. */
public sealed interface TxnOperation {
  /** Stores text. */
  static Put put(String key, String value) {
    return put(key, KvValue.of(value));
  }

  /** Stores a value. */
  static Put put(String key, KvValue value) {
    return new Put(key, value, Lifetime.UNLIMITED, Previous.IGNORED);
  }

  /** Deletes a key. If it does not exist, nothing is deleted. */
  static Delete delete(String key) {
    return delete(KeyRange.key(key));
  }

  /** Deletes keys. */
  static Delete delete(KeyRange keys) {
    return new Delete(keys, Previous.IGNORED);
  }

  /** Reads a key. Sees what earlier operations of the transaction changed. */
  static Read get(String key) {
    return list(KeyRange.key(key));
  }

  /** Reads keys. A transaction's results are limited to 1 MiB, unless they are a single entry. */
  static Read list(KeyRange keys) {
    return new Read(keys, 0, PageRequest.Order.ASCENDING, Content.ENTRIES, 0);
  }

  /** Nests a transaction. Its conditions are also evaluated on the state before the outer one. */
  static Nested txn(Txn txn) {
    return new Nested(txn);
  }

  /** What a read returns. */
  enum Content {
    /** Keys, values and versions. */
    ENTRIES,
    /** Keys and versions. */
    KEYS,
    /** The number of keys. */
    COUNT
  }

  /**
   * Stores a value.
   *
   * @param value null to keep the current value, in which case the key must exist
   */
  record Put(String key, @Nullable KvValue value, Lifetime lifetime, Previous previous)
      implements TxnOperation {
    /** Returns a copy with a TTL. */
    public Put withTtl(Duration time) {
      return with(new Lifetime.Ttl(time));
    }

    /** Returns a copy that attaches the key to a lease. */
    public Put underLease(long leaseId) {
      return with(new Lifetime.OfLease(leaseId));
    }

    /** Returns a copy with another lifetime. */
    public Put with(Lifetime other) {
      return new Put(key, value, other, previous);
    }

    /** Returns a copy whose result includes the previous entry. */
    public Put withPrevious() {
      return new Put(key, value, lifetime, Previous.RETURNED);
    }
  }

  /** Deletes keys. */
  record Delete(KeyRange keys, Previous previous) implements TxnOperation {
    /** Returns a copy whose result includes the deleted entries. */
    public Delete withPrevious() {
      return new Delete(keys, Previous.RETURNED);
    }
  }

  /**
   * Reads keys.
   *
   * @param limit the maximum number of entries; 0 for all
   * @param atIndex the log index to read at; 0 for the current state
   */
  record Read(KeyRange keys, int limit, PageRequest.Order order, Content content, long atIndex)
      implements TxnOperation {}

  /** A nested transaction. */
  record Nested(Txn txn) implements TxnOperation {}
}
