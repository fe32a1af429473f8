package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Consecutive entries in memory, added at the end and dropped at the front. */
final class LogEntries {
  /** The heap that an entry's objects take, in addition to its bytes. */
  static final int OVERHEAD_BYTES = 88;

  /** The slots before {@link #head} are empty. They are removed in bulk. */
  private final ArrayList<@Nullable LogEntry> slots = new ArrayList<>();

  private int head;
  private long firstIndex = 1;
  private long heapBytes;

  long firstIndex() {
    return firstIndex;
  }

  /** The last index. Without entries, the index before the next one. */
  long lastIndex() {
    return firstIndex + slots.size() - head - 1;
  }

  long heapBytes() {
    return heapBytes;
  }

  LogEntry get(long index) {
    Check.that(
        index >= firstIndex && index <= lastIndex(), "entry is in memory", index, firstIndex);
    return Check.present(slots.get(head + (int) (index - firstIndex)), "slot is in use");
  }

  /** The entries of a range that fit into that size: at least one, unless the range is empty. */
  List<LogEntry> batch(long fromIndex, long throughIndex, long maxBytes) {
    List<LogEntry> batch = new ArrayList<>();
    long end = Math.min(throughIndex, lastIndex());
    long bytes = 0;
    for (long index = fromIndex; index <= end; index++) {
      LogEntry entry = get(index);
      bytes += entry.sizeBytes();
      if (bytes > maxBytes && index > fromIndex) {
        break;
      }
      batch.add(entry);
    }
    return batch;
  }

  /** The size of the entries of a range, as far as they are in memory. */
  long sizeOf(long fromIndex, long throughIndex) {
    long bytes = 0;
    for (long index = Math.max(fromIndex, firstIndex); index <= throughIndex; index++) {
      bytes += get(index).sizeBytes();
    }
    return bytes;
  }

  void add(LogEntry entry) {
    Check.that(
        entry.index() == lastIndex() + 1, "entries leave no gap", entry.index(), lastIndex());
    slots.add(entry);
    heapBytes += heapBytesOf(entry);
  }

  /** Removes the entries from that index on. The next one has that index. */
  void cutFrom(long index) {
    if (index <= firstIndex) {
      beginAt(index);
    }
    while (lastIndex() >= index) {
      heapBytes -= heapBytesOf(get(lastIndex()));
      slots.removeLast();
    }
  }

  /** Drops the oldest entries until the rest fits into that size, but none after that index. */
  void shrink(long maxHeapBytes, long throughIndex) {
    while (heapBytes > maxHeapBytes && firstIndex <= throughIndex) {
      heapBytes -= heapBytesOf(get(firstIndex));
      slots.set(head++, null);
      firstIndex++;
    }
    if (head > slots.size() / 2) {
      slots.subList(0, head).clear();
      head = 0;
    }
  }

  /** Drops all entries. The next one has that index. */
  void beginAt(long index) {
    slots.clear();
    head = 0;
    firstIndex = index;
    heapBytes = 0;
  }

  private static long heapBytesOf(LogEntry entry) {
    return Bytes.heapBytes(entry.sizeBytes()) + OVERHEAD_BYTES;
  }
}
