package raftkv.storage.wal;

import java.util.Arrays;
import raftkv.ports.LogStore;
import raftkv.raft.LogSpan;

/**
 * A sparse index of consecutive entries of one term in one file. It has a <em>seek point</em> for
 * each large entry, for the first entry of each record, and at least every {@link #STRIDE_BYTES}.
 * The entries after a seek point follow it without padding.
 */
final class EntryRun {
  private static final int STRIDE_BYTES = 32 << 10;

  final long segment;
  final long term;
  final long firstIndex;
  private long lastIndex;

  /** No entry extends past this offset. */
  private int endOffset;

  /** For each seek point: twice its distance from the first index, plus one if it is large. */
  private int[] keys = new int[4];

  private int[] offsets = new int[4];
  private int points;

  /** The size of all entries; an estimate after a truncation. */
  private long entryBytes;

  EntryRun(long segment, long term, long firstIndex) {
    this.segment = segment;
    this.term = term;
    this.firstIndex = firstIndex;
    this.lastIndex = firstIndex - 1;
  }

  long lastIndex() {
    return lastIndex;
  }

  boolean continuesWith(long otherSegment, long index, long otherTerm) {
    return otherSegment == segment && otherTerm == term && index == lastIndex + 1;
  }

  /** Adds the entry after the last. */
  void add(int offset, int sizeBytes) {
    lastIndex++;
    boolean large = sizeBytes >= LogStore.LOCATED_BYTES;
    if (large
        || points == 0
        || offset != endOffset
        || offset - offsets[points - 1] >= STRIDE_BYTES) {
      if (points == keys.length) {
        resize(2 * points);
      }
      keys[points] = large ? largeKey(lastIndex) : largeKey(lastIndex) - 1;
      offsets[points++] = offset;
    }
    endOffset = offset + sizeBytes;
    entryBytes += sizeBytes;
  }

  /** Removes the entries from that index on, which is not the first. */
  void cutAt(long index) {
    entryBytes -= Math.max(0, lastIndex - index + 1) * meanEntryBytes();
    lastIndex = Math.min(lastIndex, index - 1);
    int last = pointOf(lastIndex);
    endOffset = endOf(last);
    points = last + 1;
  }

  /** Releases unused capacity. */
  void trim() {
    resize(points);
  }

  /** The segment and offset of a large entry, as in {@link LogStore#locate}; otherwise -1. */
  long locate(long index) {
    int point = pointOf(index);
    return keys[point] == largeKey(index) ? (segment << 32) | offsets[point] : -1;
  }

  long meanEntryBytes() {
    return entryBytes / (lastIndex - firstIndex + 1);
  }

  boolean contains(long index, long otherTerm) {
    return otherTerm == term && firstIndex <= index && index <= lastIndex;
  }

  /** Copies the part that covers the start of a span, and about that many bytes of the file. */
  EntryRun slice(LogSpan span, int maxBytes) {
    int first = pointOf(span.firstIndex());
    int limit = pointOf(Math.min(span.lastIndex(), lastIndex));
    int last = first;
    while (last < limit && endOf(last + 1) - offsets[first] <= maxBytes) {
      last++;
    }
    EntryRun slice = new EntryRun(segment, term, firstIndex);
    slice.keys = Arrays.copyOfRange(keys, first, last + 1);
    slice.offsets = Arrays.copyOfRange(offsets, first, last + 1);
    slice.points = slice.keys.length;
    slice.endOffset = endOf(last);
    slice.lastIndex = Math.min(span.lastIndex(), lastIndexOf(last));
    return slice;
  }

  int points() {
    return points;
  }

  int offsetOf(int point) {
    return offsets[point];
  }

  long firstIndexOf(int point) {
    return firstIndex + keys[point] / 2;
  }

  long lastIndexOf(int point) {
    return point + 1 < points ? firstIndexOf(point + 1) - 1 : lastIndex;
  }

  /** The last seek point at or before that index. */
  private int pointOf(long index) {
    int found = Arrays.binarySearch(keys, 0, points, largeKey(index));
    return found >= 0 ? found : -found - 2;
  }

  int endOf(int point) {
    return point + 1 < points ? offsets[point + 1] : endOffset;
  }

  private int largeKey(long index) {
    return 2 * (int) (index - firstIndex) + 1;
  }

  private void resize(int capacity) {
    keys = Arrays.copyOf(keys, capacity);
    offsets = Arrays.copyOf(offsets, capacity);
  }
}
