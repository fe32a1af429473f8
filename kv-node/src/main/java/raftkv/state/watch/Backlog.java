package raftkv.state.watch;

import java.util.Arrays;

/**
 * Where in the history the unread changes of one watch are, in constant space. The first few are
 * listed by number. If there are more, the backlog overflows: any later change may be one.
 */
final class Backlog {
  /** Greater than the number of any change. */
  static final long NONE = Long.MAX_VALUE;

  private static final int MAX_LISTED = 32;

  private long[] listed = new long[1];
  private int size;
  private boolean overflowed;

  boolean isEmpty() {
    return size == 0;
  }

  boolean hasOverflowed() {
    return overflowed;
  }

  /** Adds a number that is greater than all others. The backlog must not have overflowed. */
  void add(long number) {
    if (size == listed.length) {
      listed = Arrays.copyOf(listed, 2 * size);
    }
    listed[size++] = number;
    overflowed = size == MAX_LISTED;
  }

  long first() {
    return size == 0 ? NONE : listed[0];
  }

  /** The lowest number at or above the given one that may be an unread change, or {@link #NONE}. */
  long ceiling(long number) {
    if (size == 0 || number > listed[size - 1]) {
      return overflowed ? number : NONE;
    }
    return listed[countBelow(number)];
  }

  void clear() {
    size = 0;
    overflowed = false;
  }

  /** Makes a result of {@link #ceiling} the first number. */
  void startAt(long number) {
    int removed = Math.min(countBelow(number), size - 1);
    size -= removed;
    System.arraycopy(listed, removed, listed, 0, size);
    listed[0] = number;
  }

  private int countBelow(long number) {
    int found = Arrays.binarySearch(listed, 0, size, number);
    return found >= 0 ? found : -found - 1;
  }
}
