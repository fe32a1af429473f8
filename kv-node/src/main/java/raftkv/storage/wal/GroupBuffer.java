package raftkv.storage.wal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;

/**
 * Assembles the bytes of one group commit. Reuses one direct buffer, which grows to the size of the
 * largest group. Owned by the disk worker.
 *
 * <p>Entries are copied into this buffer. A gathering write would copy them too: a channel copies
 * each heap buffer to a temporary direct one, and the thread would cache up to 1,024 of those, each
 * as large as an entry. Copying into one buffer costs the same and takes bounded memory.
 */
final class GroupBuffer {
  private static final int INITIAL_BYTES = 8 << 10;
  private static final byte[] ZEROS = new byte[Layout.SECTOR];

  /**
   * Ends the padding of a batch. A last sector with only its trailing zeros would look unwritten.
   */
  private static final byte PADDING = (byte) 0xFF;

  private final CRC32C entriesChecksum = new CRC32C();
  private ByteBuffer buffer = ByteBuffer.allocateDirect(INITIAL_BYTES);

  /** The offset of the current record, and the number of its entries. */
  private int recordStart;

  private int entries;

  /** The size of the group if the current record got that many more bytes of entries. */
  int sizeWith(int entryBytes) {
    return Layout.roundUp(buffer.position() + entryBytes, Layout.SECTOR);
  }

  int sizeBytes() {
    return buffer.position();
  }

  /** The offset of the current record in the group. */
  int recordStart() {
    return recordStart;
  }

  int payloadBytes() {
    return buffer.position() - recordStart - RecordHeader.SIZE_BYTES;
  }

  void beginRecord() {
    Check.that(buffer.position() % Layout.SECTOR == 0, "a record begins at a sector");
    recordStart = buffer.position();
    entries = 0;
    entriesChecksum.reset();
    grow(Layout.SECTOR);
    buffer.position(recordStart + RecordHeader.SIZE_BYTES);
  }

  void add(LogEntry entry) {
    Bytes encoded = entry.encoded();
    grow(encoded.length() + Layout.SECTOR);
    buffer.put(encoded.array(), encoded.offset(), encoded.length());
    entriesChecksum.update(encoded.array(), encoded.offset(), EntryCodec.HEADER_BYTES);
    entries++;
  }

  RecordHeader.Payload payload() {
    return entries == 0
        ? RecordHeader.Payload.NONE
        : new RecordHeader.Payload(payloadBytes(), entries, (int) entriesChecksum.getValue());
  }

  /**
   * Completes the record: writes its header, and padding up to the sector's end. Returns the
   * header's checksum.
   */
  int endRecord(RecordHeader header) {
    int end = buffer.position();
    buffer.put(ZEROS, 0, sizeWith(0) - end);
    if (entries > 0 && end < buffer.position()) {
      buffer.put(buffer.position() - 1, PADDING);
    }
    return header.encodeAt(buffer, recordStart);
  }

  /**
   * Returns the whole group and empties the buffer. The bytes are valid until the next record
   * begins.
   */
  ByteBuffer take() {
    ByteBuffer group = buffer.duplicate().flip();
    buffer.clear();
    return group;
  }

  private void grow(int more) {
    if (buffer.remaining() < more) {
      int needed = Math.max(buffer.capacity() * 2, buffer.position() + more);
      buffer = ByteBuffer.allocateDirect(needed).put(buffer.flip());
    }
  }
}
