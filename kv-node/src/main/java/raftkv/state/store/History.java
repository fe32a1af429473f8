package raftkv.state.store;

import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Limit;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;

/**
 * The newest changes of the entries, in log order. A part of the replicated state, so that any node
 * can read the past and tell what has changed. It refers to the entries themselves and copies none.
 * Capturing it takes constant time, and dropping records logarithmic time ({@link Records}). Owned
 * by the loop; a captured {@link View} may be read by any thread.
 *
 * <p>Its size is bounded. The oldest records go first, and the changes of one index stay together.
 * The size is counted by fixed numbers, because it decides what the state contains. Changes that
 * have left the state may stay on this node for its watches: {@link Hold}.
 */
public final class History {
  private static final long RECORD_BYTES = 64;
  private static final long ENTRY_BYTES = 128;

  /** A record's share of a {@link Chunk}. */
  private static final long RECORD_HEAP_BYTES = 72;

  /** Following one link of a key's changes takes a fraction of the time to scan this many. */
  private static final int SCANNED_PER_LINK = 2_048;

  /** Index 1 forms the cluster, so no key has changed before this index. */
  private static final long FIRST_COMMAND_INDEX = 2;

  private final HashSum hash;
  private final Records records = new Records();
  private final Hold hold = new Hold();
  private final DroppedDeletes droppedDeletes;

  private long maxBytes;
  private long maxHeapBytes = Long.MAX_VALUE;
  private long spareBytes;

  /** The number of the oldest record of the state. Earlier ones are only held. */
  private long first;

  private long start;
  private long compacted;
  private long completeFrom;

  /** Whether this node knows that the history has every change since the cluster was formed. */
  private boolean whole;

  /**
   * The running totals of the heap at the two ends of the pinned capture, with its held changes.
   */
  private long pinnedFromBytes;

  private long pinnedToBytes;

  /** A change of a key at an index. At least one of the entries is there, and has the key. */
  public record Change(long index, @Nullable KvEntry before, @Nullable KvEntry after) {
    public byte[] key() {
      KvEntry named = before == null ? after : before;
      return Check.present(named, "a change has an entry").keyArray();
    }

    /** The part of the state hash that covers this change. */
    public ItemHash hash() {
      return after == null
          ? hash(index, before, 0, 0)
          : hash(index, before, after.hashHigh(), after.hashLow());
    }

    /** The same, from the hash of the entry after the change; 0 if there is none. */
    public static ItemHash hash(
        long index, @Nullable KvEntry before, long afterHigh, long afterLow) {
      return new ItemHash(ItemHash.CHANGE)
          .number(index)
          .number(before == null ? 0 : before.hashHigh())
          .number(before == null ? 0 : before.hashLow())
          .number(afterHigh)
          .number(afterLow);
    }

    long sizeBytes() {
      return RECORD_BYTES + (before == null ? 0 : ENTRY_BYTES + before.sizeBytes());
    }

    /** Includes the key: each change in a snapshot has its own copy. */
    long heapBytes() {
      return RECORD_HEAP_BYTES + (before == null ? key().length : Footprint.indexBytes(before));
    }

    long storedBytes() {
      return before == null ? 0 : Footprint.storedBytes(before);
    }

    long writtenBytes() {
      return RECORD_BYTES + (after == null ? 0 : Footprint.residentBytes(after));
    }
  }

  /** The changes at one log index, by number. Immutable if it was captured. */
  public static final class View {
    final Records.Table table;

    /** The heap that a node may spend on held changes, and again on caches of the past. */
    public final long spareBytes;

    /** The number of the oldest change. */
    public final long first;

    /** The number after the newest change. */
    public final long end;

    /** The oldest index that can be read on every node, and by a command. */
    public final long oldest;

    /** {@link #oldest}, or lower if this node knows that the store had always been empty before. */
    public final long readableFrom;

    /** The highest index at which a client asked for a compaction, 0 if none did. */
    public final long compacted;

    /**
     * The replicated start: every change from this index on is present. From level 3 on it can be
     * below {@link #compacted}, if the log entries in between changed no key.
     */
    public final long start;

    /** The first index that can be watched: {@link #start}, or lower if this node knows better. */
    public final long completeFrom;

    /** The number of the oldest change that {@link #at} can return; at most {@link #first}. */
    public final long firstHeld;

    /** Shared by all views that number the changes alike. For the loop only. */
    public final Hold hold;

    /** For the loop only. */
    public final DroppedDeletes droppedDeletes;

    private View(History history) {
      this.readableFrom = history.whole ? Math.max(1, history.compacted) : history.oldest();
      this.completeFrom = Math.min(history.completeFrom, readableFrom);
      this.firstHeld = history.records.first();
      this.hold = history.hold;
      this.droppedDeletes = history.droppedDeletes;
      this.table = history.records.table();
      this.spareBytes = history.spareBytes;
      this.first = history.first;
      this.end = history.records.end();
      this.start = history.start;
      this.oldest = history.oldest();
      this.compacted = history.compacted;
    }

    /** The index of the newest change; of the beginning of the history if there is none. */
    public long newest() {
      return first == end ? oldest : indexOf(end - 1);
    }

    /** Returns a change by its number. */
    public Change at(long number) {
      return table.chunkOf(number).change(number);
    }

    /** Returns the index of a change by its number. */
    public long indexOf(long number) {
      return table.get(number, Chunk.INDEX);
    }

    /** Returns the number of the first change at or above the index. */
    public long numberOf(long index) {
      return table.search(Chunk.INDEX, index, first, end);
    }

    /**
     * Returns the entry that a key had after an index, by the chain of its changes ({@link
     * RangeChanges}). If that is long, a scan for the key's next change is faster.
     *
     * @param current the key's entry after the newest change
     * @param spend receives the units of work, before that work
     */
    public @Nullable KvEntry entryAt(
        KeyRange key, @Nullable KvEntry current, long index, LongConsumer spend) {
      long lowest = numberOf(index + 1);
      KvEntry entry = current;
      if (current == null || current.createIndex() > index) {
        long[] firstDelete = {-1};
        SortedDeletes.visit(this, lowest, key, spend, number -> (firstDelete[0] = number) < 0);
        entry = firstDelete[0] < 0 ? null : at(firstDelete[0]).before();
      }
      if (entry == null || entry.createIndex() > index) {
        return null;
      }
      for (long links = (end - lowest) / SCANNED_PER_LINK; entry.modIndex() > index; links--) {
        spend.accept(links > 0 ? RangeChanges.UNITS_PER_SEARCH : (end - lowest) / Chunk.SIZE);
        entry = replacedAfter(key.from(), links > 0 ? entry.modIndex() - 1 : index);
      }
      return entry;
    }

    /** What the key's first change after an index has replaced. Scans four bytes per record. */
    private KvEntry replacedAfter(byte[] key, long index) {
      int keyHash = Chunk.hashOf(key);
      Change found = null;
      for (long from = numberOf(index + 1); found == null && from < end; from = Chunk.endOf(from)) {
        found = table.chunkOf(from).find(key, keyHash, from, Math.min(end, Chunk.endOf(from)));
      }
      return Check.present(
          found == null ? null : found.before(), "the key existed, and has changed");
    }
  }

  /**
   * Creates a history whose changes are added by {@link #admit} and whose hash is in the sum.
   *
   * @param start see {@link View#start}
   * @param compacted the highest index at which a client asked for a compaction, 0 if none did
   * @param origin an index after which the cluster was not restored
   */
  public History(HashSum hash, long maxBytes, long start, long compacted, long origin) {
    this.droppedDeletes = new DroppedDeletes(Math.min(origin, start), start);
    this.hash = hash;
    this.maxBytes = maxBytes;
    this.spareBytes = maxBytes;
    this.start = start;
    this.compacted = compacted;
    this.completeFrom = start;
    this.whole = start <= FIRST_COMMAND_INDEX;
  }

  /**
   * Notes that no key was written before the history began. Snapshots do not record this, so after
   * loading one it is known only if the history began with the first command.
   */
  public void markWhole() {
    whole = true;
  }

  /** Creates the history of a state that has none yet. It begins with the state at the index. */
  public static History beginningAt(long index, long maxBytes, HashSum hash) {
    hash.add(hashOfBounds(index, 0));
    return new History(hash, maxBytes, index, 0, index);
  }

  /** Sets the limits. While no member has reported its heap, the size of level 2 applies. */
  public void limit(ModelLimits limits) {
    maxBytes = limits.online().bound(Limit.HISTORY_BYTES);
    if (limits.online().heaps().isEmpty()) {
      maxBytes = Math.min(maxBytes, limits.maxHistoryBytes());
      maxHeapBytes = Long.MAX_VALUE;
      spareBytes = limits.maxHistoryBytes();
    } else {
      maxHeapBytes = MemoryPlan.maxHistory(limits.online().smallestHeap());
      spareBytes = MemoryPlan.minHistory(limits.online().smallestHeap());
    }
  }

  /** Adds a change, whose index is not below the newest one, and its hash. */
  public void add(Change change) {
    ItemHash item = change.hash();
    hash.add(item);
    records.add(change, item);
  }

  /** Adds a change from a snapshot, whose hash is already in the sum. */
  public void admit(Change change) {
    records.add(change, change.hash());
  }

  /** Counts growth of the state that changes no key, such as leases, against the {@link Hold}. */
  public void countWritten(long growthBytes) {
    records.addWritten(Math.max(0, growthBytes));
  }

  /** Drops the oldest changes until the rest fits. Called after each applied entry. */
  public void trim() {
    trimBefore(oldestWithin(maxBytes, maxHeapBytes), Long.MAX_VALUE);
    release(false);
  }

  /** The index before which changes have to go for the rest to fit. The newest always stay. */
  public long oldestWithin(long totalBytes, long heapBytes) {
    long kept = records.firstWithin(Chunk.BYTES, totalBytes, first);
    kept = records.firstWithin(Chunk.HEAP_BYTES, heapBytes, kept);
    return kept == first ? oldest() : Math.min(indexOf(kept - 1) + 1, newest());
  }

  /**
   * Drops the changes before an index. This is not a client's compaction. The newest revision is
   * dropped only if it exceeds {@code floorBytes}; the history then restarts at the index after it.
   */
  public void trimBefore(long index, long floorBytes) {
    long before = first;
    forgetBefore(Math.min(index, newest()));
    if (first > before) {
      bounds(indexOf(first), compacted);
    }
    if (index > newest() && sizeBytes() > floorBytes) {
      long next = newest() + 1;
      forgetBefore(next);
      bounds(next, compacted);
    }
    droppedDeletes.add(records.table(), before, first, start);
  }

  /** Lowers the index of a trim, if it would drop too many deletes for one turn. */
  public long oneTrimTowards(long index) {
    long end = current().numberOf(index);
    long kept = records.table().afterDeletes(DroppedDeletes.DELETES_PER_TRIM, first, end);
    return kept == end ? index : indexOf(kept);
  }

  /** Forgets what is in front of the index, because a client has asked for it. */
  public void compact(long index, int level) throws Rejection {
    if (index <= compacted) {
      throw new Rejection(Rejection.Reason.COMPACTED, oldest());
    }
    if (index > newest()) {
      throw new Rejection(Rejection.Reason.FUTURE_INDEX, newest());
    }
    long before = first;
    forgetBefore(index);
    long exact = first > before ? completeFrom : start;
    bounds(FormatLevel.of(level).hasCorrectedResults() ? exact : Math.max(start, index), index);
    droppedDeletes.skipTo(start);
  }

  private void bounds(long newStart, long newCompacted) {
    hash.subtract(hashOfBounds(start, compacted));
    start = newStart;
    compacted = newCompacted;
    hash.add(hashOfBounds(start, compacted));
  }

  private void forgetBefore(long index) {
    long kept = records.table().search(Chunk.INDEX, index, first, records.end());
    if (kept > first) {
      records.subtractHashes(first, kept, hash);
      completeFrom = indexOf(kept - 1) + 1;
      first = kept;
      whole = false;
    }
  }

  /**
   * Frees the records that have left the state, and returns whether some are still held.
   *
   * @param evenHeld whether to ignore the {@link Hold}
   */
  public boolean release(boolean evenHeld) {
    long wanted = evenHeld ? first : Math.max(records.first(), hold.from());
    long held =
        wanted < first ? records.firstWithin(Chunk.WRITTEN_BYTES, spareBytes, wanted) : first;
    records.freeBefore(Math.min(held, first));
    return held < first;
  }

  /** The index of the newest change; of the beginning of the history if there is none. */
  public long newest() {
    return first == records.end() ? oldest() : indexOf(records.end() - 1);
  }

  /** The oldest index that can be read. */
  public long oldest() {
    return Math.max(start, compacted);
  }

  /** Adds the recomputed hashes of all changes and of the bounds to the sum. */
  public void addTo(HashSum sum) {
    for (long number = first; number < records.end(); number++) {
      sum.add(records.table().chunkOf(number).change(number).hash());
    }
    sum.add(hashOfBounds(start, compacted));
  }

  /** The part of the state hash that covers the bounds of the history. */
  public static ItemHash hashOfBounds(long start, long compacted) {
    return new ItemHash(ItemHash.HISTORY).number(start).number(compacted);
  }

  /** The size of the changes, with the keys and values that they replaced. */
  public long sizeBytes() {
    return records.sumFrom(first, Chunk.BYTES);
  }

  /** The part of {@link #sizeBytes} that the newest revision takes. */
  public long newestBytes() {
    return records.sumFrom(current().numberOf(newest()), Chunk.BYTES);
  }

  /** The heap that the changes take if large values are on disk. */
  public long heapBytes() {
    return records.sumFrom(first, Chunk.HEAP_BYTES);
  }

  /** The heap that all changes have allocated, without their entries. It only grows. */
  public long allocatedBytes() {
    return records.end() * RECORD_HEAP_BYTES;
  }

  /** Restarts {@link #retainedBytes} for a capture of the present changes. */
  public void pin() {
    pinnedFromBytes = records.totalBefore(records.first(), Chunk.HEAP_BYTES);
    pinnedToBytes = records.totalBefore(records.end(), Chunk.HEAP_BYTES);
  }

  /** The heap of the pinned changes that have left the history. */
  public long retainedBytes() {
    return Math.min(records.totalBefore(first, Chunk.HEAP_BYTES), pinnedToBytes) - pinnedFromBytes;
  }

  /** The total length of the changes' large values, including the held ones. */
  public long storedBytes() {
    return records.sumFrom(records.first(), Chunk.STORED_BYTES);
  }

  /** Returns a view of the changes. It is valid on the loop until the next change. */
  public View current() {
    return new View(this);
  }

  /** Captures the changes. After this, chunks are copied before they change. */
  public View capture() {
    records.capture();
    return new View(this);
  }

  private long indexOf(long number) {
    return records.table().get(number, Chunk.INDEX);
  }
}
