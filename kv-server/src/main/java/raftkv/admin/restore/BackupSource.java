package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.StateReader;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.image.KvStateReader;
import raftkv.state.model.KvEntry;
import raftkv.storage.snapshot.BackupFile;
import raftkv.storage.snapshot.SnapshotDump;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * A backup file. The first pass verifies it and builds the index; the second streams its values.
 */
public record BackupSource(
    KvStateMachine machine, LogPosition last, Disk disk, String name, long sizeBytes)
    implements RestoreSource {
  /** The location of a value that the first pass drops: there is no file 0. */
  private static final long DROPPED = ValueLocation.of(0, 1);

  /** Whether a regular file begins like a backup or a checkpoint. */
  static boolean recognizes(Path source, Progress progress) throws IOException {
    Path file = source.toAbsolutePath();
    return SnapshotDump.isSnapshot(progress.reading(file.getRoot()), file.toString());
  }

  static BackupSource read(Path source, Progress progress) throws IOException {
    BackupFile.Contents contents =
        verify(source, progress, KvStateReader.indexing(value -> DROPPED));
    KvStateMachine machine = KvStateMachine.empty();
    machine.restore(contents.image());
    Path file = source.toAbsolutePath();
    return new BackupSource(
        machine,
        contents.file().meta().lastIncluded(),
        progress.reading(file.getRoot()),
        file.toString(),
        Files.size(file));
  }

  /** Checks every byte of a backup, and passes its state to the reader. */
  public static BackupFile.Contents verify(Path source, Progress progress, StateReader reader)
      throws IOException {
    if (!Files.isRegularFile(source)) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, source + " is not a regular file: save the backup to one first");
    }
    if (Files.size(source) == 0) {
      throw new StorageFailure(
          ExitCode.DAMAGED, progress.nameOf(source) + " is empty: save or copy it again");
    }
    if (!recognizes(source, progress)) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          progress.nameOf(source)
              + " has an invalid snapshot header: it is neither a backup nor an etcd snapshot, or its first bytes are damaged");
    }
    Path file = source.toAbsolutePath();
    Disk disk = progress.reading(file.getRoot());
    progress.begin("verifying the backup", Files.size(file));
    return BackupFile.read(disk, file.toString(), reader);
  }

  @Override
  public boolean isLost(KvEntry entry) {
    return false;
  }

  @Override
  public void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress) {
    progress.begin("copying values", sizeBytes);
    BackupFile.read(disk, name, KvStateReader.reporting(entry -> copy(entry, target)));
  }

  private void copy(KvEntry read, BiConsumer<ValueHandle, byte[]> target) {
    KvEntry kept = read.handle() == null ? null : machine.get(read.key());
    if (kept != null && kept.equals(read)) {
      target.accept(Check.present(kept.handle(), "the value is large"), read.valueArray());
    }
  }

  @Override
  public void close() {
    // Each pass closes the file.
  }
}
