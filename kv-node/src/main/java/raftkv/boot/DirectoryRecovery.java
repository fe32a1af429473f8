package raftkv.boot;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.StateReader;
import raftkv.raft.DurableState;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.DataDirectory;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/**
 * The contents of a data directory. A node's start and the offline tools all get them from {@link
 * #read}, so they agree on whether the directory opens.
 */
public sealed interface DirectoryRecovery {
  /** The valid snapshots. */
  SnapshotRecovery.Found snapshots();

  /** The position and members of the newest valid snapshot, or null. */
  default @Nullable SnapshotMeta snapshot() {
    return metaOf(snapshots());
  }

  /** Whether a node can start without entries from a peer. */
  default boolean opensAlone() {
    return !(this instanceof Damaged damaged) || damaged.log().fragments().isWhole();
  }

  /** The log is complete and continues the snapshot: a node can start. */
  record Intact(SnapshotRecovery.Found snapshots, RecoveredLog log) implements DirectoryRecovery {
    /** The state from which the Raft core starts. */
    public DurableState durable() {
      return log.startingFrom(snapshot());
    }
  }

  /**
   * The log is damaged: a node rewrites it before it starts, with entries from its peers if needed.
   *
   * @param failure describes the first damage
   */
  record Damaged(SnapshotRecovery.Found snapshots, DamagedLog log, StorageFailure failure)
      implements DirectoryRecovery {}

  /**
   * Reads the snapshots and the log. Blocks. It also cleans up after a crash and quarantines
   * damaged snapshots, so tools pass a directory on an {@link raftkv.storage.OverlayDisk}.
   *
   * @param machine an empty state machine, which gets the state of the newest valid snapshot
   * @throws StorageFailure if a file cannot be opened or written, has a newer format, or belongs to
   *     another node
   */
  static DirectoryRecovery read(
      DataDirectory directory, WalConfig wal, StateMachine machine, Consumer<String> warnings) {
    return read(directory, wal, machine, warnings, warnings);
  }

  /** Reads the directory, and reports warnings about snapshots and about the log separately. */
  static DirectoryRecovery read(
      DataDirectory directory,
      WalConfig wal,
      StateMachine machine,
      Consumer<String> snapshotWarnings,
      Consumer<String> logWarnings) {
    LogRecovery logRecovery = new LogRecovery(directory, wal, logWarnings);
    Supplier<StateReader> building =
        () -> {
          logRecovery.reserveBuffer();
          return machine.reader();
        };
    SnapshotRecovery.Found found =
        SnapshotRecovery.recover(
            directory, new FileSnapshotStore.Readers(building, machine::checker), snapshotWarnings);
    StateImage image = found.image();
    if (image != null) {
      machine.restore(image);
    }
    // Only the machine keeps the state, so that it can release it.
    SnapshotRecovery.Found snapshots = new SnapshotRecovery.Found(found.stored(), null);
    SnapshotMeta snapshot = metaOf(snapshots);
    try {
      RecoveredLog log = logRecovery.recover();
      log.checkReaches(snapshot);
      return new Intact(snapshots, log);
    } catch (StorageFailure failure) {
      if (failure.exitCode() != ExitCode.DAMAGED) {
        throw failure;
      }
      directory.closeUnstartedLogs();
      return new Damaged(snapshots, DamagedLog.examine(directory, wal, snapshot), failure);
    }
  }

  private static @Nullable SnapshotMeta metaOf(SnapshotRecovery.Found snapshots) {
    SnapshotFile newest = snapshots.newest();
    return newest == null ? null : newest.meta();
  }
}
