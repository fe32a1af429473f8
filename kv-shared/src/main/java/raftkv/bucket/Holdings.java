package raftkv.bucket;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import raftkv.archive.FileName;

/**
 * The bases and segments that a bucket has of one cluster, known by their names. Thread-safe.
 *
 * <p>A copy that may not delete gains thousands of small segments a day, which longer ones contain.
 * Only a bounded number of those is remembered.
 */
public final class Holdings {
  private static final int MAX_CONTAINED = 10_000;

  private final NavigableMap<Long, FileName> bases = new TreeMap<>();

  /** By first index. None contains another, so their last indexes ascend too. */
  private final NavigableMap<Long, FileName> log = new TreeMap<>();

  private final Map<FileName, Long> sizes = new HashMap<>();
  private final Set<FileName> contained = new HashSet<>();

  public synchronized void add(FileName name, long sizeBytes) {
    if (name.isBase()) {
      bases.put(name.firstIndex(), name);
    } else if (!sizes.containsKey(name)) {
      if (isContained(name)) {
        keepContained(name);
        return;
      }
      Map.Entry<Long, FileName> next;
      while ((next = log.ceilingEntry(name.firstIndex())) != null
          && next.getValue().lastIndex() <= name.lastIndex()) {
        remove(next.getValue());
        keepContained(next.getValue());
      }
      log.put(name.firstIndex(), name);
    }
    sizes.put(name, sizeBytes);
  }

  private void keepContained(FileName segment) {
    if (contained.size() < MAX_CONTAINED) {
      contained.add(segment);
    }
  }

  private boolean isContained(FileName segment) {
    Map.Entry<Long, FileName> before = log.floorEntry(segment.firstIndex());
    return before != null && before.getValue().lastIndex() >= segment.lastIndex();
  }

  public synchronized void remove(FileName name) {
    contained.remove(name);
    sizes.remove(name);
    (name.isBase() ? bases : log).remove(name.firstIndex(), name);
  }

  /** Whether the file is stored with this size, or a longer segment has all its entries. */
  public synchronized boolean has(FileName name, long sizeBytes) {
    Long stored = sizes.get(name);
    return stored != null ? stored == sizeBytes : !name.isBase() && isContained(name);
  }

  /** The bases, and the segments that no other contains, with their sizes. */
  public synchronized Map<FileName, Long> sizes() {
    return new HashMap<>(sizes);
  }

  /** All segments that are remembered. */
  public synchronized List<FileName> segments() {
    List<FileName> all = new ArrayList<>(contained);
    all.addAll(log.values());
    return all;
  }

  /** Adds the segments of an earlier listing that start before an index. */
  public void addLogBefore(long firstIndex, Holdings earlier) {
    Map<FileName, Long> known = earlier.sizes();
    for (FileName segment : earlier.segments()) {
      if (segment.firstIndex() < firstIndex) {
        add(segment, known.getOrDefault(segment, 0L));
      }
    }
  }

  /** 0 without a base. */
  public synchronized long newestBaseIndex() {
    return bases.isEmpty() ? 0 : bases.lastKey();
  }

  /**
   * The first index of the last segment that starts at or before the next entry; 0 if none does.
   */
  public synchronized long startOfLogAfter(long index) {
    Long start = log.floorKey(index + 1);
    return start == null ? 0 : start;
  }

  /** The last index of that segment; 0 if there is none. */
  synchronized long reachOfLogAt(long index) {
    Map.Entry<Long, FileName> segment = log.floorEntry(index + 1);
    return segment == null ? 0 : segment.getValue().lastIndex();
  }

  /** The index up to which the log has every entry after this one. */
  public synchronized long endOfLogAfter(long index) {
    long end = index;
    Map.Entry<Long, FileName> next;
    while ((next = log.floorEntry(end + 1)) != null && next.getValue().lastIndex() > end) {
      end = next.getValue().lastIndex();
    }
    return end;
  }

  /** Whether the log has all entries of a segment, in any number of others. */
  public boolean hasLogOf(FileName segment) {
    return endOfLogAfter(segment.firstIndex() - 1) >= segment.lastIndex();
  }

  /** The last index that can be restored; 0 without a base. */
  public synchronized long endIndex() {
    return bases.isEmpty() ? 0 : endOfLogAfter(bases.lastKey());
  }
}
