package raftkv.admin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import raftkv.ports.ExitCode;
import raftkv.ports.Fence;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StorageFailure;
import raftkv.raft.DurableState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.OverlayDisk;
import raftkv.storage.ReadOnlyDisk;
import raftkv.storage.snapshot.BackupFile;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/**
 * The state from which a cluster is restored. Reads and changes nothing.
 *
 * @param last the position of the last entry in it
 */
record RestoreSource(KvStateMachine machine, LogPosition last) {
  /**
   * Reads a backup, or the data directory of a node that was stopped.
   *
   * @param uncommitted whether entries count that are not known to be committed
   * @param notes takes lines that an operator should see
   * @throws StorageFailure with the exit code of a start from these files
   */
  static RestoreSource read(Path source, boolean uncommitted, Consumer<String> notes) {
    if (!Files.exists(source)) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, source + " does not exist");
    }
    return Files.isDirectory(source) ? ofDirectory(source, uncommitted, notes) : ofFile(source);
  }

  private static RestoreSource ofFile(Path source) {
    Path file = source.toAbsolutePath().normalize();
    Path directory = file.getParent();
    if (directory == null) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, source + " is not a file");
    }
    KvStateMachine machine = new KvStateMachine();
    BackupFile.Contents contents =
        BackupFile.read(
            new ReadOnlyDisk(directory), String.valueOf(file.getFileName()), machine.reader());
    machine.restore(contents.image());
    return new RestoreSource(machine, contents.file().meta().lastIncluded());
  }

  /** Reads a directory as a start would, and applies its log. */
  private static RestoreSource ofDirectory(
      Path source, boolean uncommitted, Consumer<String> notes) {
    OverlayDisk disk = new OverlayDisk(new ReadOnlyDisk(source));
    Fence fence = FileFenceStore.find(disk);
    if (fence != null) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          source + " has a state that differs from the majority's since index " + fence.index());
    }
    DataDirectory opened = DataDirectory.open(disk, ownerOf(source, disk).node(), notes);
    KvStateMachine machine = new KvStateMachine();
    SnapshotRecovery.Found found =
        SnapshotRecovery.recover(
            opened, new FileSnapshotStore.Readers(machine::reader, machine::checker), notes);
    RecoveredLog log = LogRecovery.recover(opened, WalConfig.DEFAULT, notes);
    SnapshotFile newest = found.newest();
    DurableState durable = log.startingFrom(newest == null ? null : newest.meta());
    StateImage image = found.image();
    if (image != null) {
      machine.restore(image);
    }
    LogPosition last = newest == null ? LogPosition.ZERO : newest.meta().lastIncluded();
    return new RestoreSource(machine, replay(machine, last, durable, uncommitted, notes));
  }

  private static DataDirectory.Owner ownerOf(Path source, OverlayDisk disk) {
    DataDirectory.Owner owner;
    try {
      owner = DataDirectory.ownerOf(disk);
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, source + " cannot be read: " + unreadable.getMessage());
    }
    if (owner == null || owner.cluster() == null) {
      throw new StorageFailure(
          ExitCode.IDENTITY, source + " is not the data directory of a member of a cluster");
    }
    return owner;
  }

  private static LogPosition replay(
      KvStateMachine machine,
      LogPosition from,
      DurableState durable,
      boolean uncommitted,
      Consumer<String> notes) {
    long limit = uncommitted ? Long.MAX_VALUE : durable.commitIndex();
    LogPosition last = from;
    long end = from.index();
    for (LogEntry entry : durable.entries()) {
      if (entry.index() == last.index() + 1 && entry.index() <= limit) {
        machine.apply(entry);
        last = entry.position();
      }
      end = Math.max(end, entry.index());
    }
    if (last.isZero()) {
      throw new StorageFailure(ExitCode.IDENTITY, "nothing in this directory is committed");
    }
    if (end > last.index()) {
      notes.accept(
          "warning: left out: entries "
              + (last.index() + 1)
              + " to "
              + end
              + ", which are not known to be committed but may include acknowledged writes;"
              + " to keep them, restore every member with "
              + RestoreRequest.UNCOMMITTED);
    }
    return last;
  }
}
