package raftkv.ports;

/**
 * A 128-bit hash of the replicated state: the sum of its parts' hashes modulo 2^128, independent of
 * their order.
 */
public record StateHash(long high, long low) {
  /** The hash of an empty state. */
  public static final StateHash EMPTY = new StateHash(0, 0);

  public StateHash plus(StateHash other) {
    long sumLow = low + other.low;
    long carry = Long.compareUnsigned(sumLow, low) < 0 ? 1 : 0;
    return new StateHash(high + other.high + carry, sumLow);
  }

  public StateHash minus(StateHash other) {
    long borrow = Long.compareUnsigned(low, other.low) < 0 ? 1 : 0;
    return new StateHash(high - other.high - borrow, low - other.low);
  }

  @Override
  public String toString() {
    return String.format("%016x%016x", high, low);
  }
}
