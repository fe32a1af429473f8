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

  /** Reads keys. The results of a transaction have at most 1 MiB, or a single entry. */
  static Read list(KeyRange keys) {
    return new Read(keys, 0, PageRequest.Order.ASCENDING, Content.ENTRIES, 0);
  }

  /** A transaction inside. Its conditions, too, look at the state before the outer one. */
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
   * @param value null to keep the present one; then the key has to exist
   */
  record Put(String key, @Nullable KvValue value, Lifetime lifetime, Previous previous)
      implements TxnOperation {
    /** The same; the key is deleted after this time. */
    public Put withTtl(Duration time) {
      return with(new Lifetime.Ttl(time));
    }

    /** The same; the key is deleted when this lease ends. */
    public Put underLease(long leaseId) {
      return with(new Lifetime.OfLease(leaseId));
    }

    /** The same with another lifetime. */
    public Put with(Lifetime other) {
      return new Put(key, value, other, previous);
    }

    /** The same; the result has the entry before. */
    public Put withPrevious() {
      return new Put(key, value, lifetime, Previous.RETURNED);
    }
  }

  /** Deletes keys. */
  record Delete(KeyRange keys, Previous previous) implements TxnOperation {
    /** The same; the result has the deleted entries. */
    public Delete withPrevious() {
      return new Delete(keys, Previous.RETURNED);
    }
  }

  /**
   * Reads keys.
   *
   * @param limit most entries; 0 for all
   * @param atIndex reads the state after this log index; 0 for the present one
   */
  record Read(KeyRange keys, int limit, PageRequest.Order order, Content content, long atIndex)
      implements TxnOperation {}

  /** A transaction inside another one. */
  record Nested(Txn txn) implements TxnOperation {}
}
