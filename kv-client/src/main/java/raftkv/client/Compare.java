package raftkv.client;

import org.jspecify.annotations.Nullable;

/**
 * A condition of a {@link Txn}. It is evaluated on the state before the transaction, and on a range
 * must hold for every key. For a missing key, all numbers are 0 and any condition on the value is
 * false.
 *
 * @param value what the value is compared with, byte by byte; null for the other properties
 * @param number what a number is compared with; 0 for the value
 */
public record Compare(
    KeyRange keys, Property property, Relation relation, @Nullable KvValue value, long number) {
  /** What is compared. */
  public enum Property {
    /** The value. Text and bytes are equal if their bytes are. */
    VALUE,
    /** See {@link KvEntry#createIndex}. */
    CREATE_INDEX,
    /** See {@link KvEntry#modIndex}. */
    MOD_INDEX,
    /** See {@link KvEntry#version}. */
    VERSION,
    /** See {@link KvEntry#leaseId}. */
    LEASE_ID
  }

  /** How the stored property must compare with the operand. */
  public enum Relation {
    /** Equal to the operand. */
    EQUAL,
    /** Different from the operand. */
    NOT_EQUAL,
    /** Greater than the operand. */
    GREATER,
    /** Less than the operand. */
    LESS
  }

  /** Checks that a value is given if and only if the property is {@code VALUE}. */
  public Compare {
    if ((property == Property.VALUE) != (value != null)) {
      throw new IllegalArgumentException(
          "a value is required for Property.VALUE, and not allowed otherwise");
    }
  }

  /** The key has this value. */
  public static Compare value(String key, String value) {
    return value(key, Relation.EQUAL, KvValue.of(value));
  }

  /** Compares the key's value with the given one. */
  public static Compare value(String key, Relation relation, KvValue value) {
    return new Compare(KeyRange.key(key), Property.VALUE, relation, value, 0);
  }

  /** Compares a numeric property of a key, or of each key in a range. */
  public static Compare number(KeyRange keys, Property property, Relation relation, long number) {
    return new Compare(keys, property, relation, null, number);
  }

  /** The key was last modified at this log index. */
  public static Compare modIndex(String key, long modIndex) {
    return number(KeyRange.key(key), Property.MOD_INDEX, Relation.EQUAL, modIndex);
  }

  /** The key does not exist. */
  public static Compare absent(String key) {
    return number(KeyRange.key(key), Property.VERSION, Relation.EQUAL, 0);
  }

  /** The key exists. */
  public static Compare exists(String key) {
    return number(KeyRange.key(key), Property.VERSION, Relation.NOT_EQUAL, 0);
  }
}
