package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.values.ReadAhead;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/**
 * Reads a checkpoint as a self-contained snapshot, in bounded memory. The state hash is recomputed
 * from the values, and the footer follows only if it is right (safety rule 6.9). For one thread.
 */
final class ExpandedCheckpoint implements AutoCloseable {
  /** All chunks but the last have this size, so the size of the stream is known in advance. */
  private static final int CHUNK_BYTES = 64 << 10;

  private final SnapshotFile snapshot;
  private final ReadAhead values;
  private final StateReader.Expansion expansion;
  private final SnapshotFileReader checkpoint;
  private final SnapshotFraming framing = new SnapshotFraming();
  private final Queue<ByteBuffer> output = new ArrayDeque<>();
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private Bytes item = Bytes.EMPTY;
  private boolean ended;

  ExpandedCheckpoint(
      DiskFile file, SnapshotFile snapshot, Supplier<StateReader> checkers, ValueFiles files) {
    this.snapshot = snapshot;
    this.values = new ReadAhead(files, () -> new Handles(file, checkers.get()));
    this.expansion = checkers.get().expanding(values::read);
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
    values.beginPiece();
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

  /** Leaves the file open. */
  @Override
  public void close() {
    values.close();
  }

  /** A second pass over the checkpoint, ahead of the first, that only lists its handles. */
  private static final class Handles implements Iterator<List<ValueHandle>> {
    private final SnapshotFileReader checkpoint;
    private List<ValueHandle> found = new ArrayList<>();
    private boolean ended;

    Handles(DiskFile file, StateReader checker) {
      checker.reportStored(value -> found.add(value.handle()));
      this.checkpoint = new SnapshotFileReader(file, new SnapshotParser(checker));
    }

    @Override
    public boolean hasNext() {
      return !ended;
    }

    @Override
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    public List<ValueHandle> next() {
      found = new ArrayList<>();
      try {
        ended = checkpoint.step() != null;
        return found;
      } catch (IOException | DamagedSnapshot reportedByTheFirstPass) {
        ended = true;
        return List.of();
      }
    }
  }
}
