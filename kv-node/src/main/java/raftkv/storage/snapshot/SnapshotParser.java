package raftkv.storage.snapshot;

import java.util.Arrays;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StateInput;
import raftkv.raft.Bytes;
import raftkv.values.ValueLocation;

/**
 * Verifies a snapshot file from its bytes, which may be cut into pieces anywhere: every checksum,
 * the order of the chunks, and at the end the hash of the state, which the reader computes again.
 * Buffers one chunk at most. For one thread; not to be used after a {@link DamagedSnapshot}.
 */
final class SnapshotParser {
  /** Is told of each intact part of the file. */
  interface Parts {
    /** Does nothing. */
    Parts IGNORED =
        new Parts() {
          @Override
          public void header(SnapshotHeader header) {}

          @Override
          public void chunk(ChunkHeader chunk, long offset) {}

          @Override
          public void footer(SnapshotFooter footer) {}
        };

    void header(SnapshotHeader header);

    /** A chunk, and the offset of its header. */
    void chunk(ChunkHeader chunk, long offset);

    void footer(SnapshotFooter footer);
  }

  private enum Expected {
    HEADER,
    MEMBERSHIP,
    HEAD,
    STATE,
    FOOTER,
    NOTHING
  }

  private final StateInput reader;
  private final Parts parts;
  private final CRC32C whole = new CRC32C();

  private Expected expected = Expected.HEADER;

  /** The part that is being read. */
  private byte[] part = new byte[SnapshotHeader.FIXED_BYTES];

  private int filled;
  private long offset;

  private byte[] fixed = {};
  private byte[] head = {};
  private @Nullable SnapshotHeader header;
  private @Nullable SnapshotFooter footer;
  private int chunks;
  private long stateBytes;

  /** A verified file, and the state in it. */
  record Verified(SnapshotFile file, StateImage image) {}

  SnapshotParser(StateInput reader, Parts parts) {
    this.reader = reader;
    this.parts = parts;
  }

  SnapshotParser(StateInput reader) {
    this(reader, Parts.IGNORED);
  }

  /** Reads a checkpoint, whose handles must all be in these files. */
  void acceptHandles(Set<Long> files) {
    reader.acceptHandles(handle -> {
      if (!files.contains(ValueLocation.file(handle.location()))) {
        throw new IllegalArgumentException("a value's file is missing from the manifest");
      }
    });
  }

  /** Takes the next bytes of the file. */
  void take(Bytes piece) throws DamagedSnapshot {
    int at = 0;
    while (at < piece.length()) {
      if (expected == Expected.NOTHING) {
        throw new DamagedSnapshot(offset, "unexpected data after the footer");
      }
      int count = Math.min(part.length - filled, piece.length() - at);
      System.arraycopy(piece.array(), piece.offset() + at, part, filled, count);
      filled += count;
      at += count;
      if (filled == part.length) {
        takePart();
      }
    }
  }

  /** Verifies that the file is complete, once all bytes were taken. */
  Verified finish() throws DamagedSnapshot {
    SnapshotHeader first = header;
    SnapshotFooter last = footer;
    if (first == null || last == null) {
      throw new DamagedSnapshot(offset + filled, "the file is truncated");
    }
    StateImage image;
    try {
      image = reader.finish();
    } catch (IllegalArgumentException malformed) {
      throw DamagedSnapshot.noState(last.offset(), malformed);
    }
    if (!image.hash().equals(last.hash())) {
      throw DamagedSnapshot.otherState(last, image.hash());
    }
    boolean same =
        image.index() == first.meta().lastIncluded().index()
            && image.membership().equals(first.meta().membership());
    if (!same) {
      throw new DamagedSnapshot(0, "the header's index or membership does not match the state");
    }
    return new Verified(new SnapshotFile(first.meta(), last.hash(), offset), image);
  }

  private void takePart() throws DamagedSnapshot {
    byte[] taken = part;
    switch (expected) {
      case HEADER -> {
        fixed = taken;
        int membershipBytes = SnapshotHeader.membershipBytes(taken);
        expect(Expected.MEMBERSHIP, taken, membershipBytes);
        if (membershipBytes == 0) {
          takePart();
        }
      }
      case MEMBERSHIP -> {
        header = SnapshotHeader.decode(fixed, taken);
        parts.header(header);
        expect(Expected.HEAD, taken, ChunkHeader.HEAD_BYTES);
      }
      case HEAD -> takeHead(taken);
      case STATE -> takeState(taken);
      case FOOTER -> takeFooter(taken);
      case NOTHING -> throw new IllegalStateException("nothing is expected");
    }
  }

  /** Begins the next part, of {@code nextBytes} bytes. */
  private void expect(Expected next, byte[] done, int nextBytes) {
    whole.update(done);
    offset += done.length;
    expected = next;
    part = new byte[nextBytes];
    filled = 0;
  }

  private void takeHead(byte[] taken) throws DamagedSnapshot {
    ChunkHeader chunk = ChunkHeader.decode(taken);
    if (chunk.length() == 0) {
      part = Arrays.copyOf(taken, SnapshotFooter.SIZE_BYTES);
      expected = Expected.FOOTER;
      return;
    }
    if (chunk.length() < 0
        || chunk.length() > ChunkHeader.MAX_BYTES
        || chunk.number() != chunks + 1) {
      throw new DamagedSnapshot(offset, "invalid chunk header or footer");
    }
    head = taken;
    expect(Expected.STATE, taken, chunk.length());
  }

  private void takeState(byte[] taken) throws DamagedSnapshot {
    ChunkHeader chunk = ChunkHeader.decode(head);
    long at = offset - ChunkHeader.HEAD_BYTES;
    Bytes state = Bytes.wrap(taken);
    if (chunk.checksum() != ChunkHeader.checksum(head, state)) {
      throw new DamagedSnapshot(at, "checksum mismatch in chunk " + chunk.number());
    }
    try {
      reader.take(state);
    } catch (IllegalArgumentException malformed) {
      throw DamagedSnapshot.noState(at, malformed);
    }
    parts.chunk(chunk, at);
    chunks++;
    stateBytes += taken.length;
    expect(Expected.HEAD, taken, ChunkHeader.HEAD_BYTES);
  }

  private void takeFooter(byte[] taken) throws DamagedSnapshot {
    SnapshotFooter found = SnapshotFooter.decode(taken, offset);
    if (found.chunks() != chunks || found.stateBytes() != stateBytes) {
      throw new DamagedSnapshot(offset, "chunks are missing");
    }
    if (found.fileChecksum() != (int) whole.getValue()) {
      throw new DamagedSnapshot(offset, "file checksum mismatch");
    }
    footer = found;
    parts.footer(found);
    expect(Expected.NOTHING, taken, 0);
  }
}
