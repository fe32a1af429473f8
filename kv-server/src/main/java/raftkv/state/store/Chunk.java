package raftkv.state.store;

import org.jspecify.annotations.Nullable;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History.Change;

/**
 * Records of the {@link History} in arrays. What is needed to forget one lies there too: its
 * entries were last used long ago, and reading them would cost more than everything else that a put
 * does here.
 */
final class Chunk {
  static final int SIZE = 256;

  static final int INDEX = 0;
  static final int HASH_HIGH = 1;
  static final int HASH_LOW = 2;
  static final int BYTES = 3;
  static final int HEAP_BYTES = 4;
  static final int WRITTEN_BYTES = 5;
  private static final int NUMBERS = 6;

  final long epoch;
  private final long[] numbers;
  private final @Nullable KvEntry[] entries;

  Chunk(long epoch) {
    this(epoch, new long[NUMBERS * SIZE], new KvEntry[2 * SIZE]);
  }

  private Chunk(long epoch, long[] numbers, @Nullable KvEntry[] entries) {
    this.epoch = epoch;
    this.numbers = numbers;
    this.entries = entries;
  }

  Chunk copy(long newEpoch) {
    return new Chunk(newEpoch, numbers.clone(), entries.clone());
  }

  long get(long number, int what) {
    return numbers[NUMBERS * (int) (number % SIZE) + what];
  }

  Change change(long number) {
    int at = 2 * (int) (number % SIZE);
    return new Change(get(number, INDEX), entries[at], entries[at + 1]);
  }

  void set(long number, Change change, ItemHash hash) {
    int at = (int) (number % SIZE);
    entries[2 * at] = change.before();
    entries[2 * at + 1] = change.after();
    numbers[NUMBERS * at + INDEX] = change.index();
    numbers[NUMBERS * at + HASH_HIGH] = hash.high();
    numbers[NUMBERS * at + HASH_LOW] = hash.low();
    numbers[NUMBERS * at + BYTES] = change.sizeBytes();
    numbers[NUMBERS * at + HEAP_BYTES] = change.heapBytes();
    numbers[NUMBERS * at + WRITTEN_BYTES] = change.writtenBytes();
  }

  void addWritten(long number, long bytes) {
    numbers[NUMBERS * (int) (number % SIZE) + WRITTEN_BYTES] += bytes;
  }

  void forget(long number) {
    int at = 2 * (int) (number % SIZE);
    entries[at] = null;
    entries[at + 1] = null;
  }
}
