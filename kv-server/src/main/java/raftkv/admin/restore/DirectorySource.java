package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.boot.DirectoryRecovery;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.Fence;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.ForkMarker;
import raftkv.storage.OverlayDisk;
import raftkv.storage.wal.LogSalvage;
import raftkv.storage.wal.WalConfig;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/** The data directory of a stopped node: its newest valid snapshot, and the log after it. */
public final class DirectorySource implements RestoreSource {
  private static final String REMEDY =
      "; use another node's directory, or salvage the rest with kv-server restore "
          + RestoreRequest.SKIP_DAMAGED;

  private final DataDirectory directory;
  private final DirectoryRecovery contents;
  private final Replay replay;

  /** Null unless damage is to be skipped. */
  private final @Nullable Salvage salvage;

  private List<String> report = List.of();

  private DirectorySource(
      DataDirectory directory, @Nullable LogSalvage corrections, Consumer<String> notes) {
    KvStateMachine machine = KvStateMachine.empty();
    this.directory = directory;
    this.contents = DirectoryRecovery.read(directory, WalConfig.DEFAULT, machine, notes);
    this.replay = new Replay(directory.values(), machine, contents.snapshot(), corrections != null);
    this.salvage = corrections == null ? null : new Salvage(directory, corrections, replay, notes);
  }

  public static DirectorySource read(
      Path source,
      boolean uncommitted,
      boolean skipDamaged,
      Progress progress,
      Consumer<String> notes) {
    return read(
        progress.reading(source), source.toString(), uncommitted, skipDamaged, progress, notes);
  }

  /**
   * Reads the files, and changes none.
   *
   * @param source the directory's name, for messages
   */
  static DirectorySource read(
      Disk files,
      String source,
      boolean uncommitted,
      boolean skipDamaged,
      Progress progress,
      Consumer<String> notes) {
    OverlayDisk disk = new OverlayDisk(files);
    checkFence(source, disk, notes);
    progress.begin("checking the log", 0);
    LogSalvage corrections =
        skipDamaged ? LogSalvage.correct(disk, Salvage::isWellFormed, notes) : null;
    DataDirectory opened = open(source, disk, corrections, notes);
    try {
      return load(opened, corrections, uncommitted, progress, notes);
    } catch (RuntimeException failure) {
      opened.close();
      throw failure;
    }
  }

  private static DirectorySource load(
      DataDirectory opened,
      @Nullable LogSalvage corrections,
      boolean uncommitted,
      Progress progress,
      Consumer<String> notes) {
    progress.begin("loading the index", 0);
    DirectorySource state = new DirectorySource(opened, corrections, notes);
    progress.begin("replaying the log", 0);
    LogEnd end = state.applyLog(uncommitted, notes);
    Membership members = state.machine().membership();
    if (members == null) {
      throw new StorageFailure(ExitCode.IDENTITY, "the directory has no committed entries");
    }
    state.report = new Survivor(opened.node(), members, end, state.last().index()).report();
    return state;
  }

  private static void checkFence(String source, Disk disk, Consumer<String> notes) {
    Fence fence = FileFenceStore.find(disk);
    // After a fork, the fence only says that the majority has another log.
    if (fence != null && !ForkMarker.exists(disk)) {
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
  }

  /** A salvage takes the owner from the log if the identity file is damaged or missing. */
  private static DataDirectory open(
      String source, Disk disk, @Nullable LogSalvage log, Consumer<String> notes) {
    try {
      return DataDirectory.open(disk, ownerOf(source, disk).node(), notes);
    } catch (StorageFailure failure) {
      DataDirectory.Owner owner = log == null ? null : log.owner();
      if (failure.exitCode() != ExitCode.IDENTITY || owner == null) {
        throw failure;
      }
      notes.accept("warning: " + failure.getMessage() + "; using the identity in the WAL");
      return DataDirectory.claim(disk, owner.node(), owner.cluster());
    }
  }

  private static DataDirectory.Owner ownerOf(String source, Disk disk) {
    DataDirectory.Owner owner;
    try {
      owner = DataDirectory.ownerOf(disk);
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, source + " cannot be read: " + unreadable.getMessage());
    }
    // The cluster's id reaches the identity file a moment after the log.
    if (owner == null) {
      throw new StorageFailure(
          ExitCode.IDENTITY, source + " is not a cluster member's data directory");
    }
    return owner;
  }

  private LogEnd applyLog(boolean uncommitted, Consumer<String> notes) {
    LogEnd end = LogEnd.of(contents);
    long limit = end.last().index() - (uncommitted ? 0 : end.uncommitted());
    if (salvage != null) {
      salvage.run(contents, limit);
    } else {
      applyComplete(limit, notes);
    }
    if (last().index() < end.last().index()) {
      String reason =
          last().index() < limit
              ? "may include acknowledged writes, because they do not continue the snapshot"
              : "are not known to be committed but may include acknowledged writes";
      notes.accept(leftOut(last().index() + 1, end.last().index(), reason));
    }
    return end;
  }

  private void applyComplete(long limit, Consumer<String> notes) {
    if (contents instanceof DirectoryRecovery.Damaged damaged) {
      if (!contents.opensAlone()) {
        throw refusal(damaged.failure());
      }
      notes.accept("warning: " + damaged.failure().getMessage() + "; no needed entry is lost");
    }
    try {
      replay.apply(contents, limit);
    } catch (Replay.Blocked blocked) {
      throw refusal(blocked);
    }
  }

  private static StorageFailure refusal(Exception damage) {
    return new StorageFailure(ExitCode.DAMAGED, damage.getMessage() + REMEDY, damage);
  }

  static String leftOut(long first, long last, String reason) {
    return "warning: left out: entries " + first + " to " + last + ", which " + reason;
  }

  @Override
  public boolean mayHaveLostAuthentication() {
    return salvage != null && salvage.mayHaveLostAuthentication();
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
      return salvage != null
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
        .scan(entry -> {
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
          "key "
              + EntryDescription.printable(entry.keyText())
              + ": "
              + failure.getMessage()
              + REMEDY,
          failure);
    }
  }

  @Override
  public void close() {
    directory.close();
  }
}
