package raftkv.node.integrity;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EntryCodec;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StateHash;
import raftkv.raft.LogEntry;

/**
 * The state hashes after the newest applied entries. A member that lags needs them to confirm a
 * checkpoint (safety rule 7.2). The entries' checksums are kept too, to detect a fork (safety rule
 * 5.12). Owned by the loop.
 */
public final class HashRing {
  private static final int CHUNK_HASHES = 4_096;
  private static final int CHUNK_BYTES = CHUNK_HASHES * (2 * Long.BYTES + Integer.BYTES);
  private static final int MAX_CHUNKS = 256;
  private static final long[] UNUSED = {};

  /** The high and low half of each hash. A chunk is allocated when it is first written. */
  private final long[][] chunks;

  /** The checksum of each entry, or 0 if it is not known. Allocated with the chunk of hashes. */
  private final int[][] checksums;

  private long first;
  private long last;

  /** Creates a ring of 4,096 to 1,048,576 hashes, depending on the size of the heap. */
  public HashRing(long heapBytes) {
    long count = Math.min(MemoryPlan.stateHashes(heapBytes) / CHUNK_BYTES, MAX_CHUNKS);
    chunks = new long[(int) Math.max(1, count)][];
    Arrays.fill(chunks, UNUSED);
    checksums = new int[chunks.length][0];
  }

  /** Records the hash after an index. The hash of the last index may be recorded again. */
  public void record(long index, StateHash hash) {
    int chunk = chunkOf(index);
    if (chunks[chunk].length == 0) {
      chunks[chunk] = new long[2 * CHUNK_HASHES];
      checksums[chunk] = new int[CHUNK_HASHES];
    }
    if (index != last) {
      checksums[chunk][slotOf(index) / 2] = 0;
    }
    chunks[chunk][slotOf(index)] = hash.high();
    chunks[chunk][slotOf(index) + 1] = hash.low();
    if (first == 0 || index > last + 1) {
      first = index;
    }
    first = Math.max(first, index - (long) chunks.length * CHUNK_HASHES + 1);
    last = index;
  }

  /** Records the hash after an entry, and the entry's checksum. */
  void record(LogEntry entry, StateHash hash) {
    record(entry.index(), hash);
    checksums[chunkOf(last)][slotOf(last) / 2] = EntryCodec.checksumOf(entry);
  }

  /** The checksum of the entry at an index, or 0 if it is not kept. */
  int checksumAt(long index) {
    return at(index) == null ? 0 : checksums[chunkOf(index)][slotOf(index) / 2];
  }

  /** The hash after an index, or null if it is not kept. */
  public @Nullable StateHash at(long index) {
    if (index <= 0 || index < first || index > last) {
      return null;
    }
    long[] chunk = chunks[chunkOf(index)];
    return new StateHash(chunk[slotOf(index)], chunk[slotOf(index) + 1]);
  }

  /** Deletes all hashes because the state was replaced. */
  void clear() {
    first = 0;
    last = 0;
  }

  /** The oldest index with a hash; 0 if there is none. */
  public long oldestIndex() {
    return first;
  }

  private int chunkOf(long index) {
    return (int) (index / CHUNK_HASHES % chunks.length);
  }

  private static int slotOf(long index) {
    return 2 * (int) (index % CHUNK_HASHES);
  }
}
