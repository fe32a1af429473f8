package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskFile;
import raftkv.ports.StateReader;
import raftkv.raft.SnapshotMeta;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * The trailer that makes a snapshot file a checkpoint: one whose large values are in other files.
 *
 * <pre>
 *   8 * n  ids of the value files, ascending
 *       8  size of the self-contained stream that the checkpoint expands to
 *       4  n
 *       4  "RKVM"
 *       4  CRC32C of the trailer before it
 * </pre>
 */
record Manifest(Set<Long> files, long streamBytes) {
  private static final int MAGIC = 0x524b564d;
  private static final int END_BYTES = 3 * Integer.BYTES;
  private static final int MAX_FILES = 1 << 20;

  /** Collects the manifest from the handles of a checkpoint. */
  static final class Builder {
    final Set<Long> files = new LinkedHashSet<>();
    private long growth;

    void add(ValueHandle handle) {
      files.add(ValueLocation.file(handle.location()));
      growth += handle.length() - StateReader.HANDLE_BYTES;
    }

    /** Returns null if there are no handles: the file is then a self-contained snapshot. */
    @Nullable Manifest build(SnapshotMeta meta, long stateBytes) {
      return files.isEmpty()
          ? null
          : new Manifest(files, ExpandedCheckpoint.sizeOf(meta, stateBytes + growth));
    }
  }

  int sizeBytes() {
    return sizeBytes(files.size());
  }

  private static int sizeBytes(int files) {
    return (files + 1) * Long.BYTES + END_BYTES;
  }

  ByteBuffer encode() {
    ByteBuffer out = ByteBuffer.allocate(sizeBytes());
    files.stream().sorted().forEach(out::putLong);
    out.putLong(streamBytes).putInt(files.size()).putInt(MAGIC);
    return out.putInt(checksum(out)).flip();
  }

  /** Returns null if the file has no intact trailer. A damaged one then fails as a footer. */
  static @Nullable Manifest read(DiskFile file, long fileBytes) throws IOException {
    ByteBuffer end = ByteBuffer.allocate(END_BYTES);
    file.read(end, Math.max(0, fileBytes - END_BYTES));
    int count = end.getInt(0);
    boolean plausible = count >= 1 && count <= MAX_FILES && sizeBytes(count) <= fileBytes;
    if (end.getInt(Integer.BYTES) != MAGIC || !plausible) {
      return null;
    }
    ByteBuffer in = ByteBuffer.allocate(sizeBytes(count));
    file.read(in, fileBytes - in.capacity());
    in.clear();
    Set<Long> files = new LinkedHashSet<>();
    for (int i = 0; i < count; i++) {
      files.add(in.getLong());
    }
    return end.getInt(2 * Integer.BYTES) == checksum(in) ? new Manifest(files, in.getLong()) : null;
  }

  private static int checksum(ByteBuffer trailer) {
    CRC32C crc = new CRC32C();
    crc.update(trailer.array(), trailer.arrayOffset(), trailer.capacity() - Integer.BYTES);
    return (int) crc.getValue();
  }
}
