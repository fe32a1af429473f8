package raftkv.state.store;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateHash;
import raftkv.raft.Check;
import raftkv.state.model.ItemHash;

/**
 * The records of the {@link History} that are in memory: a queue, numbered from 0. Its chunks
 * belong to an epoch, so it can be captured in O(1) (ADR 0010). Owned by the loop.
 */
final class Records {
  private static final int MIN_CHUNKS = 4;

  /** By column: the totals of all records so far. */
  private final long[] totals = new long[Chunk.COLUMNS];

  private final HashSum hashes = new HashSum();
  private Table table = new Table(new Chunk[MIN_CHUNKS], 0, 1);
  private long epoch = 1;
  private long first;
  private long end;

  /** The chunks. After a capture, it never changes and is readable by any thread. */
  static final class Table {
    private final @Nullable Chunk[] chunks;
    private final long firstChunk;
    private final long epoch;

    private Table(@Nullable Chunk[] chunks, long firstChunk, long epoch) {
      this.chunks = chunks;
      this.firstChunk = firstChunk;
      this.epoch = epoch;
    }

    private int slotOf(long number) {
      return (int) (number / Chunk.SIZE - firstChunk);
    }

    Chunk chunkOf(long number) {
      return Check.present(
          chunks[slotOf(number)], "a change between the first and the end is there");
    }

    long get(long number, int column) {
      return chunkOf(number).get(number, column);
    }

    byte[] keyOf(long number) {
      return chunkOf(number).change(number).key();
    }

    /**
     * Returns the first record with at least that value in an ascending column, or {@code end}. The
     * search gallops, because trimming usually moves by one record.
     */
    long search(int column, long value, long from, long end) {
      long low = from;
      long high = from;
      for (long step = 1; high < end && get(high, column) < value; step *= 2) {
        low = high + 1;
        high = Math.min(end, high + step);
      }
      while (low < high) {
        long middle = (low + high) >>> 1;
        if (get(middle, column) < value) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }

    /** Returns the first record after the revision with the n-th delete, or {@code end}. */
    long afterDeletes(int n, long from, long end) {
      int left = n;
      for (long number = from; end - number >= left; number++) {
        if (chunkOf(number).isDelete(number) && --left == 0) {
          return search(Chunk.INDEX, get(number, Chunk.INDEX) + 1, number, end);
        }
      }
      return end;
    }
  }

  long first() {
    return first;
  }

  long end() {
    return end;
  }

  Table table() {
    return table;
  }

  /** From now on, the present table is copied before it changes. */
  void capture() {
    epoch++;
  }

  void add(History.Change change, ItemHash hash) {
    owned(end).set(end, change, totals);
    end++;
    if (end % SortedDeletes.RUN == 0 && end - SortedDeletes.RUN >= first) {
      owned(end - 1).sortedDeletes = SortedDeletes.sort(table, end - SortedDeletes.RUN);
    }
    hashes.add(hash);
    StateHash sum = hashes.value();
    totals[Chunk.HASH_HIGH] = sum.high();
    totals[Chunk.HASH_LOW] = sum.low();
    totals[Chunk.BYTES] += change.sizeBytes();
    totals[Chunk.HEAP_BYTES] += change.heapBytes();
    totals[Chunk.STORED_BYTES] += change.storedBytes();
    addWritten(change.writtenBytes());
  }

  /** Adds to what the newest record has written. */
  void addWritten(long bytes) {
    totals[Chunk.WRITTEN_BYTES] += bytes;
  }

  /** The sum of a column over the records from a number on. */
  long sumFrom(long number, int column) {
    return totals[column] - totalBefore(number, column);
  }

  /** The lowest number, at least {@code from}, whose {@link #sumFrom} is within the limit. */
  long firstWithin(int column, long limit, long from) {
    return table.search(column, totals[column] - limit, from, end);
  }

  /** Subtracts the hashes of a range of records from a sum. */
  void subtractHashes(long from, long to, HashSum sum) {
    sum.subtract(totalBefore(to, Chunk.HASH_HIGH), totalBefore(to, Chunk.HASH_LOW));
    sum.add(totalBefore(from, Chunk.HASH_HIGH), totalBefore(from, Chunk.HASH_LOW));
  }

  /** The sum of a column over all records before a number, including the freed ones. */
  long totalBefore(long number, int column) {
    return number == end ? totals[column] : table.get(number, column);
  }

  /** Frees the records before a number. Whole chunks are dropped without visiting them. */
  void freeBefore(long number) {
    if (number >= Chunk.endOf(first)) {
      ownTable();
      Arrays.fill(table.chunks, table.slotOf(first), table.slotOf(number), null);
      first = number - number % Chunk.SIZE;
    }
    for (; first < number; first++) {
      owned(first).forget(first);
    }
  }

  private Chunk owned(long number) {
    ownTable();
    int slot = table.slotOf(number);
    Chunk chunk = table.chunks[slot];
    if (chunk == null || chunk.epoch != epoch) {
      chunk = chunk == null ? new Chunk(epoch) : chunk.copy(epoch);
      table.chunks[slot] = chunk;
    }
    return chunk;
  }

  /** Replaces a table that is captured or full by one without the freed slots. */
  private void ownTable() {
    int last = table.slotOf(end);
    if (table.epoch != epoch || last >= table.chunks.length) {
      int from = table.slotOf(first);
      int to = last + MIN_CHUNKS + (last - from) / 4;
      table = new Table(Arrays.copyOfRange(table.chunks, from, to), first / Chunk.SIZE, epoch);
    }
  }
}
