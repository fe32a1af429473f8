package raftkv.state.store;

import java.util.Arrays;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import raftkv.state.model.KeyRange;

/**
 * Finds the deletes of a range in the history. No entry leads to a delete, so each complete
 * <i>run</i> of records lists its deletes in key order, at two bytes each. The list is kept in the
 * run's last chunk, and is not part of the replicated state.
 */
final class SortedDeletes {
  /** A read searches each complete run, and scans the two incomplete ones. */
  static final int RUN = 8 * Chunk.SIZE;

  private static final int UNITS_PER_RUN = 4;
  private static final int SCANNED_PER_UNIT = 8;

  private SortedDeletes() {}

  /** Returns the offsets of the deletes in the run that begins at this number. */
  static short[] sort(Records.Table table, long start) {
    @SuppressWarnings("ArrayRecordComponent") // Never compared for equality.
    record Delete(byte[] key, short offset) {}
    Delete[] deletes = new Delete[RUN];
    int count = 0;
    for (short offset = 0; offset < RUN; offset++) {
      if (table.chunkOf(start + offset).isDelete(start + offset)) {
        deletes[count++] = new Delete(table.keyOf(start + offset), offset);
      }
    }
    Arrays.sort(deletes, 0, count, (a, b) -> Arrays.compareUnsigned(a.key, b.key));
    short[] offsets = new short[count];
    for (int i = 0; i < count; i++) {
      offsets[i] = deletes[i].offset;
    }
    return offsets;
  }

  /**
   * Visits the numbers of the range's deletes, from the lowest on, until the visitor returns false.
   * Those of each key ascend.
   */
  static void visit(
      History.View history,
      long lowest,
      KeyRange range,
      LongConsumer spend,
      LongPredicate visitor) {
    boolean goesOn = true;
    for (long start = lowest - lowest % RUN; goesOn && start < history.end; start += RUN) {
      // A search would need the keys of records that are freed.
      if (start >= history.firstHeld && start + RUN <= history.end) {
        spend.accept(UNITS_PER_RUN);
        goesOn =
            search(history.table, start, range, number -> number < lowest || visitor.test(number));
      } else {
        long from = Math.max(lowest, start);
        long end = Math.min(history.end, start + RUN);
        spend.accept((end - from) / (range.isOneKey() ? Chunk.SIZE : SCANNED_PER_UNIT));
        goesOn = scan(history.table, from, end, range, visitor);
      }
    }
  }

  private static boolean search(
      Records.Table table, long start, KeyRange range, LongPredicate visitor) {
    short[] offsets = table.chunkOf(start + RUN - 1).sortedDeletes;
    int low = 0;
    for (int high = offsets.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(table.keyOf(start + offsets[middle]), range.from()) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    for (; low < offsets.length && range.contains(table.keyOf(start + offsets[low])); low++) {
      if (!visitor.test(start + offsets[low])) {
        return false;
      }
    }
    return true;
  }

  private static boolean scan(
      Records.Table table, long from, long end, KeyRange range, LongPredicate visitor) {
    // One key is found by its hash, without touching the entries of other deletes.
    boolean isOneKey = range.isOneKey();
    int hash = isOneKey ? Chunk.hashOf(range.from()) : 0;
    for (long number = from; number < end; number++) {
      Chunk chunk = table.chunkOf(number);
      boolean mayMatch = (!isOneKey || chunk.keyHash(number) == hash) && chunk.isDelete(number);
      if (mayMatch && range.contains(table.keyOf(number)) && !visitor.test(number)) {
        return false;
      }
    }
    return true;
  }
}
