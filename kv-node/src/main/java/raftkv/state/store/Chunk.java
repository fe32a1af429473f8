package raftkv.state.store;

import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History.Change;

/**
 * Records of the {@link History} in arrays. Besides its index, a record has the running totals of
 * all records before it. So any number of records is dropped by one subtraction, without touching
 * their entries, which have long left the CPU's caches.
 */
final class Chunk {
  static final int SIZE = 256;
  static final int INDEX = 0;
  static final int HASH_HIGH = 1;
  static final int HASH_LOW = 2;
  static final int BYTES = 3;
  static final int HEAP_BYTES = 4;
  static final int STORED_BYTES = 5;
  static final int WRITTEN_BYTES = 6;
  static final int COLUMNS = 7;

  private static final short[] NONE = {};

  final long epoch;

  /** If this chunk completes a run: see {@link SortedDeletes}. */
  short[] sortedDeletes = NONE;

  private final long[] numbers;
  private final int[] keyHashes;
  private final @Nullable KvEntry[] entries;

  Chunk(long epoch) {
    this(epoch, new long[COLUMNS * SIZE], new int[SIZE], new KvEntry[2 * SIZE]);
  }

  private Chunk(long epoch, long[] numbers, int[] keyHashes, @Nullable KvEntry[] entries) {
    this.epoch = epoch;
    this.numbers = numbers;
    this.keyHashes = keyHashes;
    this.entries = entries;
  }

  /** Numbers and hashes are written once, before any view includes them, so copies share them. */
  Chunk copy(long newEpoch) {
    Chunk copy = new Chunk(newEpoch, numbers, keyHashes, entries.clone());
    copy.sortedDeletes = sortedDeletes;
    return copy;
  }

  static int hashOf(byte[] key) {
    CRC32C crc = new CRC32C();
    crc.update(key, 0, key.length);
    return (int) crc.getValue();
  }

  /** The number of the first record of the next chunk. */
  static long endOf(long number) {
    return (number / SIZE + 1) * SIZE;
  }

  long get(long number, int column) {
    return numbers[COLUMNS * (int) (number % SIZE) + column];
  }

  Change change(long number) {
    int at = 2 * (int) (number % SIZE);
    return new Change(get(number, INDEX), entries[at], entries[at + 1]);
  }

  boolean isDelete(long number) {
    return entries[2 * (int) (number % SIZE) + 1] == null;
  }

  /** Returns the first change of a key among some records of this chunk, or null. */
  @Nullable Change find(byte[] key, int keyHash, long from, long end) {
    int first = (int) (from % SIZE);
    int count = (int) (end - from);
    for (int i = 0; i < count; i++) {
      if (keyHashes[first + i] == keyHash && Arrays.equals(change(from + i).key(), key)) {
        return change(from + i);
      }
    }
    return null;
  }

  int keyHash(long number) {
    return keyHashes[(int) (number % SIZE)];
  }

  void set(long number, Change change, long[] totals) {
    int at = (int) (number % SIZE);
    entries[2 * at] = change.before();
    entries[2 * at + 1] = change.after();
    keyHashes[at] = hashOf(change.key());
    System.arraycopy(totals, 0, numbers, COLUMNS * at, COLUMNS);
    numbers[COLUMNS * at + INDEX] = change.index();
  }

  void forget(long number) {
    int at = 2 * (int) (number % SIZE);
    entries[at] = null;
    entries[at + 1] = null;
  }
}
