package raftkv.state.store;

import java.util.BitSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import raftkv.raft.Check;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;

/**
 * Finds the changes of a range in the history, without touching those of other keys, whose entries
 * have long left the CPU's caches. It needs no index of keys, because each key's changes form
 * chains:
 *
 * <pre>
 *   current entry --modIndex--&gt; change --before--&gt; entry --modIndex--&gt; change ...
 *   delete --before--&gt; entry --modIndex--&gt; change ...
 * </pre>
 *
 * <p>The deletes come from {@link SortedDeletes}. For any other link, this notes the key's hash and
 * the chunks of its mod index, and later searches those chunks by hash. So a hot key costs one
 * search for each chunk, not for each change. It may also report changes of other keys.
 */
final class RangeChanges {
  /** The filter of hashes takes 8 KiB, which stay in the CPU's first cache. A power of two. */
  private static final int WORDS = 1 << 10;

  /** The work of searching a chunk by hash, or the history by index. Visiting a key takes 1. */
  static final int UNITS_PER_SEARCH = 4;

  private final History.View history;
  private final long lowest;
  private final KeyRange range;
  private final LongConsumer spend;
  private final long[] hashes = new long[WORDS];

  /** Both count from {@link #lowest}. */
  private final BitSet deletes = new BitSet();

  private final BitSet chunks = new BitSet();

  /** Once the searches by index have cost as much as searching all chunks, that is done instead. */
  private long searchesLeft;

  /** The first index in the chunk that is being visited. */
  private long visitedIndex = Long.MAX_VALUE;

  /** Begins with the range's deletes from the change with that number on. */
  RangeChanges(History.View history, long lowest, KeyRange range, LongConsumer spend) {
    this.history = history;
    this.lowest = lowest;
    this.range = range;
    this.spend = spend;
    this.searchesLeft = chunkOf(history.end) / 2;
    SortedDeletes.visit(
        history,
        lowest,
        range,
        spend,
        number -> {
          deletes.set((int) (number - lowest));
          chunks.set(chunkOf(number));
          return true;
        });
  }

  /** Adds the change that has written this entry. It is not before the lowest. */
  void addWriteOf(KvEntry entry) {
    int hash = Chunk.hashOf(entry.keyArray());
    hashes[wordOf(hash)] |= 1L << hash;
    long index = entry.modIndex();
    if (--searchesLeft == -1) {
      chunks.set(0, chunkOf(history.end - 1) + 1);
    } else if (searchesLeft >= 0) {
      spend.accept(UNITS_PER_SEARCH);
      long from = history.numberOf(index);
      long end = history.table.search(Chunk.INDEX, index + 1, from, history.end);
      chunks.set(chunkOf(from), chunkOf(end - 1) + 1);
    }
  }

  /** Adds the change before the one that is being visited. It is not before the lowest. */
  void follow(History.Change change) {
    KvEntry before = Check.present(change.before(), "an earlier change has written an entry");
    // This change was then found by its hash, which will find the earlier one too.
    boolean isCovered =
        change.after() != null && (before.modIndex() > visitedIndex || searchesLeft < 0);
    if (!isCovered && range.contains(before.keyArray())) {
      addWriteOf(before);
    }
  }

  /** Visits the changes from the newest to the oldest. The visitor may add earlier ones. */
  void visitBackwards(Consumer<History.Change> visitor) {
    for (int at = chunks.length() - 1; at >= 0; at = chunks.previousSetBit(at - 1)) {
      spend.accept(UNITS_PER_SEARCH);
      long start = (lowest / Chunk.SIZE + at) * Chunk.SIZE;
      long from = Math.max(lowest, start);
      Chunk chunk = history.table.chunkOf(from);
      visitedIndex = history.indexOf(from);
      for (long number = Math.min(history.end, start + Chunk.SIZE) - 1; number >= from; number--) {
        int hash = chunk.keyHash(number);
        if ((hashes[wordOf(hash)] & (1L << hash)) != 0 || deletes.get((int) (number - lowest))) {
          visitor.accept(chunk.change(number));
        }
      }
    }
  }

  private int chunkOf(long number) {
    return (int) (number / Chunk.SIZE - lowest / Chunk.SIZE);
  }

  /** A shift uses the lowest six bits of the hash, and this the next ones. */
  private static int wordOf(int hash) {
    return (hash >>> 6) & (WORDS - 1);
  }
}
