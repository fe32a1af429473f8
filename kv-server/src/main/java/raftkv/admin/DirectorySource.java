package raftkv.admin;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import raftkv.boot.DirectoryRecovery;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Fence;
import raftkv.ports.LogFragments;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.OverlayDisk;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/** The data directory of a stopped node: its newest valid snapshot, and the log after it. */
final class DirectorySource implements RestoreSource {
  private static final String REMEDY =
      "; use another node's directory, or salvage the rest with " + RestoreRequest.SKIP_DAMAGED;

  private final DataDirectory directory;
  private final boolean skipDamaged;
  private final Consumer<String> notes;
  private final DirectoryRecovery contents;
  private final Replay replay;
  private List<String> report = List.of();

  private DirectorySource(DataDirectory directory, boolean skipDamaged, Consumer<String> notes) {
    this.directory = directory;
    this.skipDamaged = skipDamaged;
    this.notes = notes;
    KvStateMachine machine = new KvStateMachine();
    this.contents = DirectoryRecovery.read(directory, WalConfig.DEFAULT, machine, notes);
    this.replay = new Replay(directory.values(), machine, contents.snapshot(), skipDamaged);
  }

  static DirectorySource read(
      Path source,
      boolean uncommitted,
      boolean skipDamaged,
      Progress progress,
      Consumer<String> notes) {
    OverlayDisk disk = new OverlayDisk(progress.reading(source));
    Fence fence = FileFenceStore.find(disk);
    if (fence != null) {
      throw new StorageFailure(
          ExitCode.DAMAGED,
          source
              + (" is fenced: its state diverged from the majority's at index " + fence.index())
              + "; use another node's directory");
    }
    if (FileFenceStore.isPartial(disk)) {
      notes.accept(
          source
              + " belongs to a node that had not finished catching up, so keys and users may be"
              + " missing; prefer another node's directory or a backup");
    }
    DataDirectory opened = DataDirectory.open(disk, ownerOf(source, disk).node(), notes);
    progress.begin("loading the index", 0);
    DirectorySource state = new DirectorySource(opened, skipDamaged, notes);
    progress.begin("replaying the log", 0);
    LogEnd end = state.applyLog(uncommitted);
    Membership members = state.machine().membership();
    if (members == null) {
      throw new StorageFailure(ExitCode.IDENTITY, "the directory has no committed entries");
    }
    state.report = new Survivor(opened.node(), members, end, state.last().index()).report();
    return state;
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
          ExitCode.IDENTITY, source + " is not a cluster member's data directory");
    }
    return owner;
  }

  private LogEnd applyLog(boolean uncommitted) {
    if (contents instanceof DirectoryRecovery.Damaged damaged) {
      requireSkipping(damaged.failure());
      notes.accept(
          "warning: acknowledged writes may be missing: " + damaged.failure().getMessage());
      LogFragments intact = damaged.log().fragments();
      long end = intact.last().index();
      apply(intact.entries(), damaged.log()::locate, uncommitted ? end : intact.commitIndex(), end);
      return LogEnd.of(intact);
    }
    RecoveredLog log = ((DirectoryRecovery.Intact) contents).log();
    long end = log.entries().last().index();
    apply(
        log.entries().after(last().index() - 1),
        log::locate,
        uncommitted ? end : log.commitIndex(),
        end);
    return LogEnd.of(contents.snapshot(), log);
  }

  private void requireSkipping(Exception damage) {
    if (!skipDamaged) {
      throw new StorageFailure(ExitCode.DAMAGED, damage.getMessage() + REMEDY, damage);
    }
  }

  private void apply(
      Iterable<LogEntry> log, ToLongFunction<LogPosition> locations, long limit, long end) {
    try {
      replay.apply(log, locations, limit);
      if (last().index() < limit) {
        warnLeftOut(
            end,
            "may include acknowledged writes, because the first of them is lost or does not continue the snapshot");
      } else {
        warnLeftOut(
            end,
            "are not known to be committed but may include acknowledged writes; to keep them, restore every member with "
                + RestoreRequest.UNCOMMITTED);
      }
    } catch (Replay.Blocked blocked) {
      requireSkipping(blocked);
      warnLeftOut(end, "may include acknowledged writes, because " + blocked.getMessage());
    }
  }

  private void warnLeftOut(long end, String reason) {
    long first = last().index() + 1;
    if (first <= end) {
      notes.accept("warning: left out: entries " + first + " to " + end + ", which " + reason);
    }
  }

  @Override
  public KvStateMachine machine() {
    return replay.machine();
  }

  @Override
  public LogPosition last() {
    return replay.last();
  }

  @Override
  public List<String> report() {
    return report;
  }

  @Override
  public boolean isLost(KvEntry entry) {
    ValueHandle handle = entry.handle();
    try {
      return skipDamaged
          && handle != null
          && !entry.hasValue(Bytes.wrap(directory.values().read(handle)));
    } catch (ValueUnavailable failure) {
      Replay.requireDamage(failure);
      return true;
    }
  }

  @Override
  public void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress) {
    progress.begin("copying values", machine().storedValueBytes());
    machine()
        .now()
        .scan(
            entry -> {
              ValueHandle handle = entry.handle();
              if (handle != null) {
                target.accept(handle, valueOf(entry, handle));
              }
              return true;
            });
  }

  private byte[] valueOf(KvEntry entry, ValueHandle handle) {
    try {
      byte[] value = directory.values().read(handle);
      if (!entry.hasValue(Bytes.wrap(value))) {
        throw new ValueUnavailable("hash mismatch between the value and its index entry", true);
      }
      return value;
    } catch (ValueUnavailable failure) {
      Replay.requireDamage(failure);
      throw new StorageFailure(
          ExitCode.DAMAGED,
          "key " + Printer.printable(entry.keyText()) + ": " + failure.getMessage() + REMEDY,
          failure);
    }
  }

  @Override
  public void close() {
    directory.close();
  }
}
