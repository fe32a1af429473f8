package raftkv.node.values;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * A set of {@link ValueLocation}s. Values lie at least {@link ValueHandle#MIN_BYTES} apart, so a
 * bitmap of 4 KiB covers a whole file, however much of it is damaged. Thread-safe.
 */
final class LocationSet {
  private final Map<Long, BitSet> byFile = new TreeMap<>();

  /** Returns whether the location is new. */
  synchronized boolean add(long location) {
    boolean added = !contains(location);
    byFile.computeIfAbsent(ValueLocation.file(location), file -> new BitSet()).set(bit(location));
    return added;
  }

  synchronized boolean contains(long location) {
    BitSet bits = byFile.get(ValueLocation.file(location));
    return bits != null && bits.get(bit(location));
  }

  synchronized boolean containsFileOf(long location) {
    return byFile.containsKey(ValueLocation.file(location));
  }

  synchronized boolean isEmpty() {
    return byFile.isEmpty();
  }

  synchronized long size() {
    return byFile.values().stream().mapToLong(BitSet::cardinality).sum();
  }

  synchronized LocationSet copy() {
    LocationSet copy = new LocationSet();
    byFile.forEach((file, bits) -> copy.byFile.put(file, (BitSet) bits.clone()));
    return copy;
  }

  /** Empties this set and returns what it contained. */
  synchronized LocationSet drain() {
    LocationSet all = copy();
    byFile.clear();
    return all;
  }

  /** The other set must not change meanwhile. */
  synchronized void removeAll(LocationSet other) {
    byFile.forEach((file, bits) -> bits.andNot(other.byFile.getOrDefault(file, new BitSet())));
    byFile.values().removeIf(BitSet::isEmpty);
  }

  private static int bit(long location) {
    return (int) (ValueLocation.offset(location) / ValueHandle.MIN_BYTES);
  }
}
