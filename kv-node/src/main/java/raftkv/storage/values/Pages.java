package raftkv.storage.values;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import raftkv.raft.Bytes;
import raftkv.raft.Check;

/**
 * Holds values for a few seconds each, in pages of a few large arrays. With an array for each
 * value, the collector would have to copy a whole backup into the old generation. For one thread.
 */
final class Pages {
  private static final int PAGE_BYTES = 512;

  /** With its header, an array fills a region of the heap, which the collector does not copy. */
  private static final int PAGES_PER_ARRAY = (4 << 20) / PAGE_BYTES - 1;

  private final int capacity;
  private final List<byte[]> arrays = new ArrayList<>();

  /** A stack of the pages that were released. They are used before new ones. */
  private int[] released = new int[16];

  private int releasedCount;
  private int nextUnused;

  /** Allocates nothing yet. */
  Pages(long maxBytes) {
    this.capacity = Math.toIntExact(maxBytes / (PAGE_BYTES + Integer.BYTES));
  }

  /** The number of pages for a value of this size. */
  static int countFor(int bytes) {
    return (bytes + PAGE_BYTES - 1) / PAGE_BYTES;
  }

  int capacity() {
    return capacity;
  }

  int free() {
    return capacity - nextUnused + releasedCount;
  }

  int[] reserve(int count) {
    Check.that(count <= free(), "there are enough free pages");
    int[] pages = new int[count];
    for (int i = 0; i < count; i++) {
      if (releasedCount == 0 && nextUnused % PAGES_PER_ARRAY == 0) {
        arrays.add(new byte[Math.min(PAGES_PER_ARRAY, capacity - nextUnused) * PAGE_BYTES]);
      }
      pages[i] = releasedCount > 0 ? released[--releasedCount] : nextUnused++;
    }
    return pages;
  }

  void release(int[] pages) {
    if (releasedCount + pages.length > released.length) {
      released = Arrays.copyOf(released, Math.min(capacity, 2 * (releasedCount + pages.length)));
    }
    System.arraycopy(pages, 0, released, releasedCount, pages.length);
    releasedCount += pages.length;
  }

  void write(int[] pages, Bytes value) {
    for (int i = 0, at = 0; at < value.length(); i++, at += PAGE_BYTES) {
      int count = Math.min(PAGE_BYTES, value.length() - at);
      System.arraycopy(
          value.array(), value.offset() + at, array(pages[i]), offset(pages[i]), count);
    }
  }

  byte[] read(int[] pages, int length) {
    byte[] value = new byte[length];
    for (int i = 0, at = 0; at < length; i++, at += PAGE_BYTES) {
      int count = Math.min(PAGE_BYTES, length - at);
      System.arraycopy(array(pages[i]), offset(pages[i]), value, at, count);
    }
    return value;
  }

  private byte[] array(int page) {
    return arrays.get(page / PAGES_PER_ARRAY);
  }

  private static int offset(int page) {
    return page % PAGES_PER_ARRAY * PAGE_BYTES;
  }
}
