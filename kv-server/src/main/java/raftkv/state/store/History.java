package raftkv.state.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;

/**
 * The newest changes of the entries, in log order. A part of the replicated state, so that any node
 * can read the past and tell what has changed. It refers to the entries themselves and copies none.
 * Records lie in chunks that belong to an epoch, so it can be captured in O(1) (ADR 0010). Owned by
 * the loop; a captured {@link View} may be read by any thread.
 *
 * <p>Its size is bounded. The oldest records go first, and the changes of one index stay together.
 * The size is counted by fixed numbers, because it decides what the state contains. Changes that
 * have left the state may stay on this node for its watches: {@link Hold}.
 */
public final class History {
  private static final long RECORD_BYTES = 64;
  private static final long ENTRY_BYTES = 128;

  private final HashSum hash;
  private final long maxBytes;

  /** {@code chunks[i]} has the records from {@code (firstChunk + i) * Chunk.SIZE} on. */
  private @Nullable Chunk[] chunks = new Chunk[4];

  private long firstChunk;
  private long epoch = 1;
  private long chunksEpoch = 1;

  private final Hold hold = new Hold();

  /** The number of the oldest record in memory. Those before {@link #first} are only held. */
  private long firstHeld;

  /** The heap that the records from {@link #firstHeld} on added when they were applied. */
  private long writtenBytes;

  /** The number of the oldest record. Records are numbered as they come, from 0. */
  private long first;

  /** The number of the next record. */
  private long next;

  private long bytes;
  private long heapBytes;
  private long start;
  private long compacted;
  private long completeFrom;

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

    long heapBytes() {
      return RECORD_BYTES + (before == null ? 0 : before.heapBytes());
    }

    long writtenBytes() {
      return RECORD_BYTES + (after == null ? 0 : after.heapBytes());
    }
  }

  private static Chunk chunk(@Nullable Chunk[] chunks, long firstChunk, long number) {
    Chunk chunk = chunks[(int) (number / Chunk.SIZE - firstChunk)];
    return Check.present(chunk, "a change between the first and the end is there");
  }

  /** The changes at one log index, by number. Immutable if it was captured. */
  public static final class View {
    private final @Nullable Chunk[] chunks;
    private final long firstChunk;

    /** The number of the oldest change. */
    public final long first;

    /** The number after the newest change. */
    public final long end;

    /** The oldest index that can be read. */
    public final long oldest;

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

    private View(History history) {
      this.completeFrom = history.completeFrom;
      this.firstHeld = history.firstHeld;
      this.hold = history.hold;
      this.chunks = history.chunks;
      this.firstChunk = history.firstChunk;
      this.first = history.first;
      this.end = history.next;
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
      return chunk(chunks, firstChunk, number).change(number);
    }

    /** Returns the index of a change by its number. */
    public long indexOf(long number) {
      return chunk(chunks, firstChunk, number).get(number, Chunk.INDEX);
    }

    /** Returns the number of the first change at or above the index. */
    public long numberOf(long index) {
      long low = first;
      long high = end;
      while (low < high) {
        long middle = (low + high) >>> 1;
        if (indexOf(middle) < index) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }

  /**
   * Creates a history whose changes are added by {@link #admit} and whose hash is in the sum.
   *
   * @param start see {@link View#start}
   * @param compacted the highest index at which a client asked for a compaction, 0 if none did
   */
  public History(HashSum hash, long maxBytes, long start, long compacted) {
    this.hash = hash;
    this.maxBytes = maxBytes;
    this.start = start;
    this.compacted = compacted;
    this.completeFrom = start;
  }

  /** Creates the history of a state that has none yet. It begins with the state at the index. */
  public static History beginningAt(long index, long maxBytes, HashSum hash) {
    hash.add(hashOfBounds(index, 0));
    return new History(hash, maxBytes, index, 0);
  }

  /** Adds a change, whose index is not below the newest one, and its hash. */
  public void add(Change change) {
    ItemHash item = change.hash();
    hash.add(item);
    admit(change, item);
  }

  /** Adds a change from a snapshot, whose hash is already in the sum. */
  public void admit(Change change) {
    admit(change, change.hash());
  }

  private void admit(Change change, ItemHash item) {
    owned(next / Chunk.SIZE).set(next, change, item);
    next++;
    bytes += change.sizeBytes();
    heapBytes += change.heapBytes();
    writtenBytes += change.writtenBytes();
  }

  /** Counts growth of the state that changes no key, such as leases, against the {@link Hold}. */
  public void countWritten(long growthBytes) {
    if (growthBytes > 0 && firstHeld < next) {
      owned((next - 1) / Chunk.SIZE).addWritten(next - 1, growthBytes);
      writtenBytes += growthBytes;
    }
  }

  /** Drops the oldest changes until the rest fits. Called after each applied entry. */
  public void trim() {
    long before = first;
    while (bytes > maxBytes && indexOf(first) < newest()) {
      forgetBefore(indexOf(first) + 1);
    }
    if (first > before) {
      bounds(indexOf(first), compacted);
    }
    release();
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
    bounds(level >= 3 ? exact : Math.max(start, index), index);
  }

  private void bounds(long newStart, long newCompacted) {
    hash.subtract(hashOfBounds(start, compacted));
    start = newStart;
    compacted = newCompacted;
    hash.add(hashOfBounds(start, compacted));
  }

  private void forgetBefore(long index) {
    while (first < next && indexOf(first) < index) {
      Chunk chunk = chunk(chunks, firstChunk, first);
      hash.subtract(chunk.get(first, Chunk.HASH_HIGH), chunk.get(first, Chunk.HASH_LOW));
      bytes -= chunk.get(first, Chunk.BYTES);
      heapBytes -= chunk.get(first, Chunk.HEAP_BYTES);
      completeFrom = chunk.get(first, Chunk.INDEX) + 1;
      first++;
    }
  }

  /** Frees the records that have left the state, unless they are held. */
  private void release() {
    while (firstHeld < first && (!hold.covers(firstHeld) || writtenBytes > maxBytes)) {
      Chunk chunk = owned(firstHeld / Chunk.SIZE);
      writtenBytes -= chunk.get(firstHeld, Chunk.WRITTEN_BYTES);
      chunk.forget(firstHeld);
      firstHeld++;
      if (firstHeld % Chunk.SIZE == 0) {
        dropFirstChunk();
      }
    }
  }

  /** The index of the newest change; of the beginning of the history if there is none. */
  public long newest() {
    return first == next ? oldest() : indexOf(next - 1);
  }

  /** The oldest index that can be read. */
  public long oldest() {
    return Math.max(start, compacted);
  }

  /** Adds the recomputed hashes of all changes and of the bounds to the sum. */
  public void addTo(HashSum sum) {
    for (long number = first; number < next; number++) {
      sum.add(chunk(chunks, firstChunk, number).change(number).hash());
    }
    sum.add(hashOfBounds(start, compacted));
  }

  /** The part of the state hash that covers the bounds of the history. */
  public static ItemHash hashOfBounds(long start, long compacted) {
    return new ItemHash(ItemHash.HISTORY).number(start).number(compacted);
  }

  /** The heap that the changes take, with the entries that only they hold. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns a view of the changes. It is valid on the loop until the next change. */
  public View current() {
    return new View(this);
  }

  /** Captures the changes. After this, chunks are copied before they change. */
  public View capture() {
    epoch++;
    return new View(this);
  }

  private long indexOf(long number) {
    return chunk(chunks, firstChunk, number).get(number, Chunk.INDEX);
  }

  private Chunk owned(long number) {
    int at = (int) (number - firstChunk);
    if (chunksEpoch != epoch || at >= chunks.length) {
      chunks = Arrays.copyOf(chunks, at < chunks.length ? chunks.length : 2 * chunks.length);
      chunksEpoch = epoch;
    }
    Chunk chunk = chunks[at];
    if (chunk == null) {
      chunk = new Chunk(epoch);
      chunks[at] = chunk;
    } else if (chunk.epoch != epoch) {
      chunk = chunk.copy(epoch);
      chunks[at] = chunk;
    }
    return chunk;
  }

  private void dropFirstChunk() {
    @Nullable Chunk[] rest = new Chunk[chunks.length];
    System.arraycopy(chunks, 1, rest, 0, chunks.length - 1);
    chunks = rest;
    chunksEpoch = epoch;
    firstChunk++;
  }
}
