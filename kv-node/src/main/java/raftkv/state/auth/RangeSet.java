package raftkv.state.auth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;

/** A union of key ranges, as disjoint ranges in key order. Immutable; for any thread. */
final class RangeSet {
  private final List<KeyRange> ranges;

  /** Merges ranges that overlap or touch. They must be in the order of their first keys. */
  RangeSet(List<KeyRange> sorted) {
    List<KeyRange> merged = new ArrayList<>();
    for (KeyRange next : sorted) {
      int last = merged.size() - 1;
      if (last < 0 || isGapBetween(merged.get(last), next)) {
        merged.add(next);
      } else if (!merged.get(last).encloses(next)) {
        merged.set(last, joined(merged.get(last), next));
      }
    }
    ranges = List.copyOf(merged);
  }

  private static boolean isGapBetween(KeyRange first, KeyRange second) {
    byte[] end = first.end();
    return end != null && Arrays.compareUnsigned(end, second.from()) < 0;
  }

  private static KeyRange joined(KeyRange first, KeyRange second) {
    byte[] end = second.end();
    return KeyRange.between(Bytes.wrap(first.from()), end == null ? null : Bytes.wrap(end));
  }

  /** Returns the range that contains the key, or null. */
  @Nullable KeyRange around(byte[] key) {
    int low = 0;
    int high = ranges.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(ranges.get(middle).from(), key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low > 0 && ranges.get(low - 1).contains(key) ? ranges.get(low - 1) : null;
  }
}
