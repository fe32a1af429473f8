package raftkv.storage.snapshot;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.SnapshotMeta;

/** Frames a state with header, chunk headers and footer, for a file or a stream. */
final class SnapshotFraming {
  private final CRC32C whole = new CRC32C();
  private long offset;
  private int chunks;
  private long stateBytes;

  ByteBuffer header(SnapshotMeta meta) {
    return counted(ByteBuffer.wrap(SnapshotHeader.encode(meta)));
  }

  /** Returns the chunk's header and its contents. */
  ByteBuffer[] chunk(Bytes state) {
    Check.that(state.length() <= ChunkHeader.MAX_BYTES, "a piece of state fits into a chunk");
    stateBytes += state.length();
    return new ByteBuffer[] {
      counted(ChunkHeader.head(++chunks, state)),
      counted(ByteBuffer.wrap(state.array(), state.offset(), state.length()))
    };
  }

  ByteBuffer footer(StateHash hash) {
    return ByteBuffer.wrap(
        new SnapshotFooter(chunks, (int) whole.getValue(), stateBytes, hash, offset).encode());
  }

  long stateBytes() {
    return stateBytes;
  }

  private ByteBuffer counted(ByteBuffer bytes) {
    whole.update(bytes.duplicate());
    offset += bytes.remaining();
    return bytes;
  }
}
