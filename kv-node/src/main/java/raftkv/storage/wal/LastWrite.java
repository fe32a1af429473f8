package raftkv.storage.wal;

import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;

/**
 * Tells a damaged last write from a torn one, where no later record shows whether it was forced
 * (safety rule 6.1).
 *
 * <p>The log is written over durable zeros, and a sector is written whole or not at all. So a crash
 * leaves each sector of a write either right or all zeros. Anything else is damage, and the write
 * may have been acknowledged.
 *
 * <pre>
 *   at the end of the chain                                  verdict
 *   a sector of zeros, but for a few flipped bits            torn, or nothing was written
 *   a batch whose first bad entry touches a sector of zeros  torn
 *   only zeros after that entry, and at least one sector     torn: the write call was cut short
 *   anything else                                            damaged
 * </pre>
 *
 * <p>Only the bad entry counts, because another entry's value may consist of zeros.
 */
final class LastWrite {
  /** A record's header has at least twice as many bytes that are not zero. */
  private static final int MAX_STRAY_BYTES = 8;

  private LastWrite() {}

  /** Whether no crash explains the bytes at {@code offset}, where the chain of records ends. */
  static boolean isDamaged(SegmentImage segment, int offset) {
    RecordHeader record = segment.recordAt(offset);
    if (record == null || !segment.holds(record)) {
      return setBytes(segment, offset, offset + Layout.SECTOR) > MAX_STRAY_BYTES;
    }
    return !isTorn(segment, record);
  }

  /** Whether the batch has a bad entry that a crash explains. It must end within the file. */
  static boolean isTorn(SegmentImage segment, RecordHeader batch) {
    byte[] bytes = segment.bytes();
    int at = batch.offset() + RecordHeader.SIZE_BYTES;
    int end = at + batch.payload().sizeBytes();
    while (at < end) {
      int size = EntryCodec.intactSizeAt(bytes, at, end);
      if (size < 0) {
        int claimed = EntryCodec.lengthOfFirst(Bytes.wrap(bytes, at, end - at));
        int next = at + Math.max(claimed, EntryCodec.HEADER_BYTES);
        int behind = Layout.roundUp(next, Layout.SECTOR);
        // A write that was cut short in this entry has neither later entries nor its padding.
        return hasZeroSector(segment, at, behind)
            || (behind < end && setBytes(segment, next, Layout.roundUp(end, Layout.SECTOR)) == 0);
      }
      at += size;
    }
    return false;
  }

  private static boolean hasZeroSector(SegmentImage segment, int from, int to) {
    for (int at = from - from % Layout.SECTOR; at < to; at += Layout.SECTOR) {
      if (setBytes(segment, at, at + Layout.SECTOR) == 0) {
        return true;
      }
    }
    return false;
  }

  /** The number of bytes that are not zero. */
  private static int setBytes(SegmentImage segment, int from, int to) {
    byte[] bytes = segment.bytes();
    int count = 0;
    for (int at = from; at < Math.min(to, bytes.length); at++) {
      count += bytes[at] == 0 ? 0 : 1;
    }
    return count;
  }
}
