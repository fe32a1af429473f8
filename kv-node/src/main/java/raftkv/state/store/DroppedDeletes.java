package raftkv.state.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.KeyRange;
import raftkv.state.model.MalformedInput;

/**
 * Where the deletes were that the {@link History} has dropped (ADR 103). Each of them, from a
 * certain index on, lies in a range of this table whose index is at least its own. Ranges are
 * merged to bound the size, so the table can claim a delete that never happened, but never hides
 * one. It is local: no hash, result or snapshot depends on it. Owned by the loop.
 *
 * <pre>
 *   1 format 1   8 origin   8 first index covered   8 index after the last   4 number of ranges
 *   for each, ascending:   the range (KeyRange)   8 index
 * </pre>
 */
public final class DroppedDeletes {
  public static final int MAX_RANGES = 2_048;

  /** A longer key is recorded as a prefix of this length. */
  public static final int MAX_KEY_BYTES = 128;

  /** A trim that a node proposes ends with the revision in which it reaches this many deletes. */
  public static final int DELETES_PER_TRIM = 1 << 16;

  /** Bounds a turn: if one trim drops more deletes before its last revision, the table restarts. */
  public static final int MAX_DELETES_AT_ONCE = 1 << 18;

  /** Bounds a turn: a large revision is recorded as this many spans, each of two ranges. */
  private static final int SPANS_PER_REVISION = 1 << 13;

  private static final int FORMAT = 1;

  /** The ranges do not overlap, and are found by their first key. */
  private final TreeMap<byte[], Deleted> ranges = new TreeMap<>(Arrays::compareUnsigned);

  /** The cluster was not restored or imported after this index. */
  private long origin;

  private long from;
  private long to;

  /** No key of the range was deleted after the index. If it is one key, it was deleted there. */
  public record Deleted(KeyRange keys, long index) {
    private Deleted with(Deleted other) {
      return new Deleted(keys.span(other.keys), Math.max(index, other.index));
    }
  }

  /** Creates an empty table for a history that starts at that index. */
  DroppedDeletes(long origin, long start) {
    this.origin = origin;
    this.from = start;
    this.to = start;
  }

  /**
   * Whether the index is certain to be of this cluster, and not of one that it was restored from.
   */
  public boolean isOwnIndex(long index) {
    return index >= origin;
  }

  /** Whether the table has all dropped deletes from the index on. */
  public boolean covers(long index) {
    return index >= from;
  }

  /** Returns the ranges that overlap the keys, and may have a delete at or after the index. */
  public List<Deleted> since(long index, KeyRange keys) {
    return near(keys).stream()
        .filter(deleted -> deleted.index >= index && deleted.keys.overlaps(keys))
        .toList();
  }

  /** The ranges that overlap the keys, and perhaps one before them. */
  private Collection<Deleted> near(KeyRange keys) {
    byte[] before = ranges.floorKey(keys.from());
    byte[] first = before == null ? keys.from() : before;
    byte[] end = keys.end();
    if (keys.isEmpty()) {
      return List.of();
    }
    return (end == null ? ranges.tailMap(first) : ranges.subMap(first, end)).values();
  }

  /** Adds the deletes among some records, after which the history starts at that index. */
  void add(Records.Table records, long first, long end, long start) {
    if (start <= to) {
      return;
    }
    if (records.afterDeletes(MAX_DELETES_AT_ONCE, first, end) < end) {
      skipTo(start);
      return;
    }
    long number = first;
    while (number < end) {
      number =
          records.chunkOf(number).isDelete(number) ? addRevision(records, number, end) : number + 1;
    }
    to = start;
  }

  /** Adds a delete and the others of its revision. Returns the number of the record after them. */
  private long addRevision(Records.Table records, long first, long end) {
    long after = records.afterDeletes(1, first, end);
    long step = 1 + (after - first) / SPANS_PER_REVISION;
    for (long number = first; number < after; number += step) {
      addSpan(records, number, Math.min(number + step, after));
    }
    return after;
  }

  /**
   * Adds the deletes among some records of one revision. They are cut where the first prefix ends,
   * so that no range reaches from one crowded prefix to the next.
   */
  private void addSpan(Records.Table records, long first, long end) {
    List<byte[]> keys = new ArrayList<>();
    for (long number = first; number < end; number++) {
      if (records.chunkOf(number).isDelete(number)) {
        keys.add(records.chunkOf(number).change(number).key());
      }
    }
    if (keys.isEmpty()) {
      return;
    }
    keys.sort(Arrays::compareUnsigned);
    byte[] lowest = keys.get(0);
    byte[] highest = keys.getLast();
    int shared = Arrays.mismatch(lowest, highest);
    int cut = 1;
    while (cut < keys.size() && Arrays.mismatch(lowest, keys.get(cut)) > shared) {
      cut++;
    }
    long index = records.chunkOf(first).change(first).index();
    add(new Deleted(rangeOf(lowest).span(rangeOf(keys.get(cut - 1))), index));
    if (cut < keys.size()) {
      add(new Deleted(rangeOf(keys.get(cut)).span(rangeOf(highest)), index));
    }
  }

  private static KeyRange rangeOf(byte[] key) {
    return key.length <= MAX_KEY_BYTES
        ? KeyRange.only(Bytes.wrap(key))
        : KeyRange.prefix(Bytes.wrap(key, 0, MAX_KEY_BYTES));
  }

  private void add(Deleted deleted) {
    Deleted merged = deleted;
    for (Deleted old : List.copyOf(near(deleted.keys))) {
      if (old.keys.overlaps(deleted.keys)) {
        ranges.remove(old.keys.from());
        merged = old.index < deleted.index ? keepOutside(old, merged) : merged.with(old);
      }
    }
    ranges.put(merged.keys.from(), merged);
    if (ranges.size() > MAX_RANGES) {
      List<Deleted> all = List.copyOf(ranges.values());
      ranges.clear();
      putAtMost(MAX_RANGES / 2, all);
    }
  }

  /**
   * Puts back the parts of a range that a later delete leaves, so that they keep their index. A
   * part of one key would claim an exact delete, so the returned range includes it instead.
   */
  private Deleted keepOutside(Deleted old, Deleted later) {
    List<KeyRange> parts = new ArrayList<>();
    parts.add(KeyRange.between(Bytes.wrap(old.keys.from()), Bytes.wrap(later.keys.from())));
    byte[] from = later.keys.end();
    byte[] end = old.keys.end();
    if (from != null) {
      parts.add(KeyRange.between(Bytes.wrap(from), end == null ? null : Bytes.wrap(end)));
    }
    Deleted rest = later;
    for (KeyRange part : parts) {
      if (part.isOneKey()) {
        rest = rest.with(new Deleted(part, old.index));
      } else if (!part.isEmpty()) {
        ranges.put(part.from(), new Deleted(part, old.index));
      }
    }
    return rest;
  }

  /**
   * Puts neighboring ranges back, as at most that many. They are grouped by the first byte in which
   * they differ, and each group gets an equal share, or what smaller groups leave. So only crowded
   * prefixes are merged, and a quiet prefix between two of them stays outside every range.
   */
  private void putAtMost(int count, List<Deleted> neighbors) {
    if (neighbors.size() <= count) {
      neighbors.forEach(deleted -> ranges.put(deleted.keys.from(), deleted));
      return;
    }
    List<List<Deleted>> groups = groupsOf(neighbors);
    if (groups.size() > count) {
      Deleted merged = neighbors.stream().reduce(Deleted::with).orElseThrow();
      ranges.put(merged.keys.from(), merged);
      return;
    }
    groups.sort(Comparator.comparingInt(List::size));
    int full = ranges.size() + count;
    for (int i = 0; i < groups.size(); i++) {
      putAtMost((full - ranges.size()) / (groups.size() - i), groups.get(i));
    }
  }

  private static List<List<Deleted>> groupsOf(List<Deleted> neighbors) {
    byte[] last = neighbors.getLast().keys.from();
    int at = Arrays.mismatch(neighbors.get(0).keys.from(), last);
    Map<Integer, List<Deleted>> groups = new TreeMap<>();
    for (Deleted deleted : neighbors) {
      byte[] key = deleted.keys.from();
      int next = at < key.length ? Byte.toUnsignedInt(key[at]) : -1;
      groups.computeIfAbsent(next, first -> new ArrayList<>()).add(deleted);
    }
    return new ArrayList<>(groups.values());
  }

  /** The history now starts at the index, and the deletes before it are not needed or not known. */
  void skipTo(long start) {
    if (start > to) {
      ranges.clear();
      from = start;
      to = start;
    }
  }

  /** Returns the table for a file or a peer, or null if it covers no index. */
  public @Nullable Bytes encode() {
    return from == to ? null : ByteWriter.encode(this::writeTo);
  }

  private void writeTo(ByteWriter writer) {
    writer.oneByte(FORMAT).eightBytes(origin).eightBytes(from).eightBytes(to);
    writer.fourBytes(ranges.size());
    for (Deleted deleted : ranges.values()) {
      deleted.keys.writeTo(writer);
      writer.eightBytes(deleted.index);
    }
  }

  /**
   * Adds another table of this cluster, if it covers more and leaves no index in between.
   *
   * @return whether this table covers more now
   * @throws MalformedInput and changes nothing
   */
  public boolean merge(Bytes encoded) {
    ByteReader reader = new ByteReader(encoded).format(FORMAT, "format of dropped deletes");
    long otherOrigin = reader.eightBytes();
    long otherFrom = reader.eightBytes();
    long otherTo = reader.eightBytes();
    List<Deleted> others = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      others.add(new Deleted(KeyRange.read(reader), reader.eightBytes()));
    }
    reader.end();
    origin = Math.min(origin, otherOrigin);
    if (otherFrom > to || otherTo < from || (otherFrom >= from && otherTo <= to)) {
      return false;
    }
    others.forEach(this::add);
    from = Math.min(from, otherFrom);
    to = Math.max(to, otherTo);
    return true;
  }
}
