package raftkv.state.store;

import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueHandle;

/**
 * What an entry costs (ADR 62). The sizes are fixed numbers, equal on all nodes wherever a value
 * happens to be, because they decide how much history the replicated state keeps.
 */
public final class Footprint {
  /** 64 for the object, 40 for the headers of two arrays, 8 for its share of a leaf. */
  private static final long ENTRY_BYTES = 112;

  private static final long HANDLE_BYTES = 32;

  private Footprint() {}

  /** The heap from level 3 on, where a large value is on disk. */
  public static long indexBytes(KvEntry entry) {
    int length = entry.valueLength();
    return ENTRY_BYTES
        + entry.keyArray().length
        + (length < ValueHandle.MIN_BYTES ? length : HANDLE_BYTES);
  }

  /** The length of the value if it is large enough to be kept on disk, else 0. */
  static long storedBytes(KvEntry entry) {
    int length = entry.valueLength();
    return length < ValueHandle.MIN_BYTES ? 0 : length;
  }

  /** The heap with the value in memory, as below level 3. */
  static long residentBytes(KvEntry entry) {
    return ENTRY_BYTES + entry.keyArray().length + Bytes.heapBytes(entry.valueLength());
  }
}
