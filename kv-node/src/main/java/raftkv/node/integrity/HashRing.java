package raftkv.node.integrity;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateHash;

/** The state hashes after the last {@value #SIZE} applied entries. Owned by the loop. */
public final class HashRing {
  public static final int SIZE = 4_096;

  private final long[] indexes = new long[SIZE];
  private final StateHash[] hashes = new StateHash[SIZE];
  private long first;
  private long last;

  /** Records the hash after an index. The hash of the last index may be recorded again. */
  public void record(long index, StateHash hash) {
    int slot = (int) (index % SIZE);
    indexes[slot] = index;
    hashes[slot] = hash;
    if (first == 0 || index > last + 1) {
      first = index;
    }
    first = Math.max(first, index - SIZE + 1);
    last = index;
  }

  /** The hash after an index, or null if it is not kept. */
  @Nullable
  public StateHash at(long index) {
    int slot = (int) (index % SIZE);
    return index > 0 && indexes[slot] == index ? hashes[slot] : null;
  }

  /** Deletes all hashes because the state was replaced. */
  void clear() {
    Arrays.fill(indexes, 0);
    first = 0;
    last = 0;
  }

  /** The oldest index with a hash; 0 if there is none. */
  public long oldestIndex() {
    return first;
  }
}
