package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.Check;

/**
 * Reads a self-contained snapshot without its secrets (safety rule 14.7). They are all in the first
 * chunk and are overwritten in place, so only that chunk and the checksums change. For one thread.
 */
final class RedactedSnapshot {
  /** The snapshot with its secrets. It is read in order, and verifies itself. */
  interface Original {
    Bytes read(long offset, int length) throws IOException, DamagedSnapshot;
  }

  private final SnapshotFile file;
  private final StateReader format;
  private final Original original;
  private final CRC32C checksum = new CRC32C();

  private Bytes unsent = Bytes.EMPTY;
  private long sentBytes;
  private long readBytes;

  RedactedSnapshot(SnapshotFile file, StateReader format, Original original) {
    this.file = file;
    this.format = format;
    this.original = original;
  }

  /** Returns the next bytes; fewer only at the end. */
  Bytes read(long offset, int maxBytes) throws IOException, DamagedSnapshot {
    if (offset >= file.sizeBytes()) {
      return Bytes.EMPTY;
    }
    Check.that(offset == sentBytes, "a backup is sent in order", offset, sentBytes);
    ByteBuffer piece = ByteBuffer.allocate((int) Math.min(maxBytes, file.sizeBytes() - offset));
    while (piece.hasRemaining()) {
      if (unsent.length() == 0) {
        unsent = next(piece.remaining());
      }
      int count = Math.min(unsent.length(), piece.remaining());
      piece.put(unsent.array(), unsent.offset(), count);
      unsent = unsent.from(count);
    }
    sentBytes += piece.capacity();
    return Bytes.wrap(piece.array());
  }

  private Bytes next(int wanted) throws IOException, DamagedSnapshot {
    long footerOffset = file.sizeBytes() - SnapshotFooter.SIZE_BYTES;
    if (readBytes == footerOffset) {
      return footer(footerOffset);
    }
    Bytes part =
        readBytes == 0 ? beginning() : take((int) Math.min(wanted, footerOffset - readBytes));
    checksum.update(part.array(), part.offset(), part.length());
    return part;
  }

  /** Returns the header and the first chunk. */
  private Bytes beginning() throws IOException, DamagedSnapshot {
    byte[] header = take(SnapshotHeader.encode(file.meta()).length).toByteArray();
    ChunkHeader chunk = ChunkHeader.decode(take(ChunkHeader.HEAD_BYTES).toByteArray());
    long maxBytes = file.sizeBytes() - SnapshotFooter.SIZE_BYTES - readBytes;
    if (chunk.length() < 1 || chunk.length() > Math.min(maxBytes, ChunkHeader.MAX_BYTES)) {
      throw new DamagedSnapshot(header.length, "invalid length of the first chunk");
    }
    Bytes state = withoutSecrets(take(chunk.length()), header.length);
    return Bytes.wrap(
        ByteBuffer.allocate((int) readBytes)
            .put(header)
            .put(ChunkHeader.head(chunk.number(), state))
            .put(state.array(), state.offset(), state.length())
            .array());
  }

  private Bytes withoutSecrets(Bytes state, long offset) throws DamagedSnapshot {
    try {
      return format.withoutSecrets(state);
    } catch (IllegalArgumentException malformed) {
      throw DamagedSnapshot.noState(offset, malformed);
    }
  }

  private Bytes footer(long offset) throws IOException, DamagedSnapshot {
    SnapshotFooter old =
        SnapshotFooter.decode(take(SnapshotFooter.SIZE_BYTES).toByteArray(), offset);
    int fileChecksum = (int) checksum.getValue();
    return Bytes.wrap(
        new SnapshotFooter(old.chunks(), fileChecksum, old.stateBytes(), old.hash(), offset)
            .encode());
  }

  private Bytes take(int length) throws IOException, DamagedSnapshot {
    Bytes bytes = original.read(readBytes, length);
    readBytes += length;
    return bytes;
  }
}
