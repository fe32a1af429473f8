package raftkv.storage.snapshot;

import java.util.Collections;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;

/**
 * A snapshot file on this node.
 *
 * @param storedBytes the size of the file itself
 * @param valueFiles the files that it refers to; empty if it is self-contained
 */
public record StoredSnapshot(SnapshotFile file, long storedBytes, Set<Long> valueFiles) {
  static StoredSnapshot of(
      SnapshotMeta meta, StateHash hash, long storedBytes, @Nullable Manifest manifest) {
    return manifest == null
        ? new StoredSnapshot(
            new SnapshotFile(meta, hash, storedBytes), storedBytes, Collections.emptySet())
        : new StoredSnapshot(
            new SnapshotFile(meta, hash, manifest.streamBytes()), storedBytes, manifest.files());
  }

  public LogPosition position() {
    return file.meta().lastIncluded();
  }
}
