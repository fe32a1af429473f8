package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.SnapshotMeta;

/**
 * Writes a snapshot file under its temporary name. Forces it in portions: the log is on the same
 * device, and its forces would wait for a large one.
 */
final class SnapshotFileWriter implements AutoCloseable {
  private final DiskFile file;
  private final Disk disk;
  private final String name;
  private final int portionBytes;
  private final SnapshotFraming framing = new SnapshotFraming();
  private long offset;
  private long forced;

  /** Creates the file; deletes one that a crash has left. */
  SnapshotFileWriter(Disk disk, String name, int portionBytes) throws IOException {
    if (disk.exists(name)) {
      disk.delete(name);
    }
    this.disk = disk;
    this.name = name;
    this.portionBytes = portionBytes;
    this.file = disk.create(name);
  }

  void header(SnapshotMeta meta) throws IOException {
    write(framing.header(meta));
  }

  void chunk(Bytes state) throws IOException {
    if (state.length() > 0) {
      write(framing.chunk(state));
    }
  }

  void footer(StateHash hash) throws IOException {
    write(framing.footer(hash));
  }

  /** Appends the manifest, if there is one, and makes the file durable under its final name. */
  StoredSnapshot publish(SnapshotMeta meta, StateHash hash, Manifest.Builder handles)
      throws IOException {
    Manifest manifest = handles.build(meta, framing.stateBytes());
    if (manifest != null) {
      write(manifest.encode());
    }
    if (forced < offset) {
      force();
    }
    close();
    disk.rename(name, SnapshotNames.of(meta.lastIncluded()));
    disk.forceDirectory();
    return StoredSnapshot.of(meta, hash, offset, manifest);
  }

  void force() throws IOException {
    file.force();
    forced = offset;
  }

  long sizeBytes() {
    return offset;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private void write(ByteBuffer... buffers) throws IOException {
    long length = 0;
    for (ByteBuffer buffer : buffers) {
      length += buffer.remaining();
    }
    file.write(buffers, offset);
    offset += length;
    if (offset - forced >= portionBytes) {
      force();
    }
  }
}
