package raftkv.storage.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import org.jspecify.annotations.Nullable;
import raftkv.ports.CheckpointSink;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.values.ReadAhead;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.values.ValueWriter;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;

/**
 * Writes a state that arrives as a stream to a checkpoint and value files. The methods of {@link
 * CheckpointSink} throw {@link UncheckedIOException}. For one thread.
 */
final class CheckpointWriter implements CheckpointSink, AutoCloseable {
  private final ValueFiles files;
  private final SnapshotMeta meta;
  private final SnapshotFileWriter output;
  private final ValueWriter values;
  private final ReadAhead ownValues;
  private final Manifest.Builder manifest = new Manifest.Builder();

  /**
   * Creates the file.
   *
   * @param present this node's state, whose values may be reused
   */
  CheckpointWriter(ValueFiles files, SnapshotMeta meta, @Nullable StateCapture present)
      throws IOException {
    this.files = files;
    this.meta = meta;
    this.values = new ValueWriter(files);
    this.ownValues =
        new ReadAhead(files, present == null ? Collections::emptyIterator : present::valueHandles);
    this.output =
        new SnapshotFileWriter(
            files.disk(), SnapshotNames.arriving(meta.lastIncluded()), files.syncBytes());
  }

  /** Called before each piece of the stream. */
  void beginPiece() {
    ownValues.beginPiece();
  }

  @Override
  public ValueHandle store(Bytes value, @Nullable ValueHandle present) {
    try {
      int checksum = ValueHandle.checksumOf(value);
      long reused = present == null ? ValueLocation.NONE : present.location();
      ValueHandle handle = new ValueHandle(reused, value.length(), checksum);
      if (!isIntactCopy(handle, value)) {
        handle.move(reused, values.append(value));
      }
      manifest.add(handle);
      return handle;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reuse lets a lagging follower install a snapshot without disk space for a second copy. */
  private boolean isIntactCopy(ValueHandle handle, Bytes value) {
    try {
      return handle.location() != ValueLocation.NONE
          && Bytes.wrap(ownValues.read(handle)).equals(value);
    } catch (ValueUnavailable unreadable) {
      return false;
    }
  }

  @Override
  public void write(Bytes piece) {
    try {
      if (output.sizeBytes() == 0) {
        output.header(meta);
      }
      output.chunk(piece);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Makes the values durable, and then the checkpoint under its final name. */
  StoredSnapshot finish(StateHash hash) throws IOException {
    values.sync();
    output.footer(hash);
    // If publishing fails halfway, a restart may still find the checkpoint.
    manifest.files.forEach(files.references()::addLive);
    return output.publish(meta, hash, manifest);
  }

  @Override
  public void close() {
    QuietCleanup.close(output);
    values.close();
    ownValues.close();
  }
}
