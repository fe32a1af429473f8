package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueUnavailable;

/**
 * Reads a checkpoint as a self-contained snapshot, in constant memory. The state hash is recomputed
 * from the values, and the footer follows only if it is right (safety rule 6.9). For one thread.
 */
final class ExpandedCheckpoint {
  /** All chunks but the last have this size, so the size of the stream is known in advance. */
  private static final int CHUNK_BYTES = 64 << 10;

  private final SnapshotFile snapshot;
  private final StateReader.Expansion expansion;
  private final SnapshotFileReader checkpoint;
  private final SnapshotFraming framing = new SnapshotFraming();
  private final Queue<ByteBuffer> output = new ArrayDeque<>();
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private Bytes item = Bytes.EMPTY;
  private boolean ended;

  ExpandedCheckpoint(DiskFile file, SnapshotFile snapshot, StateReader checker, ValueFiles values) {
    this.snapshot = snapshot;
    this.expansion = checker.expanding(values::read);
    this.checkpoint = new SnapshotFileReader(file, new SnapshotParser(expansion));
    output.add(framing.header(snapshot.meta()));
  }

  static long sizeOf(SnapshotMeta meta, long stateBytes) {
    long chunks = (stateBytes + CHUNK_BYTES - 1) / CHUNK_BYTES;
    return SnapshotHeader.encode(meta).length
        + chunks * ChunkHeader.HEAD_BYTES
        + stateBytes
        + SnapshotFooter.SIZE_BYTES;
  }

  /**
   * Returns the next bytes; fewer only at the end.
   *
   * @throws ValueUnavailable if a value cannot be read
   */
  Bytes next(int maxBytes) throws IOException, DamagedSnapshot {
    byte[] piece = new byte[maxBytes];
    int filled = 0;
    while (filled < maxBytes && !(ended && output.isEmpty())) {
      ByteBuffer ready = output.peek();
      if (ready == null) {
        frameChunk();
      } else {
        int count = Math.min(ready.remaining(), maxBytes - filled);
        ready.get(piece, filled, count);
        filled += count;
        if (!ready.hasRemaining()) {
          output.remove();
        }
      }
    }
    return Bytes.wrap(piece, 0, filled);
  }

  private void frameChunk() throws IOException, DamagedSnapshot {
    int filled = 0;
    while (filled < CHUNK_BYTES && !ended) {
      if (item.length() == 0) {
        advance();
      }
      int count = Math.min(item.length(), CHUNK_BYTES - filled);
      System.arraycopy(item.array(), item.offset(), chunk, filled, count);
      item = item.from(count);
      filled += count;
    }
    if (filled > 0) {
      output.addAll(List.of(framing.chunk(Bytes.wrap(chunk, 0, filled))));
    }
    if (ended) {
      output.add(framing.footer(snapshot.hash()));
    }
  }

  private void advance() throws IOException, DamagedSnapshot {
    try {
      item = expansion.poll();
    } catch (IllegalArgumentException malformed) {
      throw DamagedSnapshot.noState(checkpoint.offset(), malformed);
    }
    ended = item.length() == 0 && checkpoint.step() != null;
  }
}
