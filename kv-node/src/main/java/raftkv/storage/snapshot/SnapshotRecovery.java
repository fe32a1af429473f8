package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.raft.ClusterId;
import raftkv.raft.LogPosition;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileAccess;
import raftkv.storage.io.IoCause;
import raftkv.storage.values.ValueFiles;

/**
 * Finds the newest valid snapshot at start. First deletes unfinished files, and renames damaged
 * ones with a warning (safety rule 6.6). A file that cannot be opened is not known to be damaged:
 * the start is refused, and the file stays as it is.
 */
public final class SnapshotRecovery {
  private final Disk disk;
  private final ValueFiles values;
  private final @Nullable ClusterId cluster;
  private final FileSnapshotStore.Readers readers;
  private final Quarantine quarantine;

  /**
   * The snapshots that were found.
   *
   * @param stored all valid snapshots, newest first
   * @param image the state in the newest snapshot, or null if there is none
   */
  public record Found(List<StoredSnapshot> stored, @Nullable StateImage image) {
    /** Copies the list. */
    public Found {
      stored = List.copyOf(stored);
    }

    /** The newest snapshot, or null. */
    public @Nullable SnapshotFile newest() {
      return stored.isEmpty() ? null : stored.get(0).file();
    }
  }

  private SnapshotRecovery(
      DataDirectory directory, FileSnapshotStore.Readers readers, Consumer<String> warnings) {
    this.disk = directory.disk();
    this.values = directory.values();
    this.cluster = directory.clusterId();
    this.readers = readers;
    this.quarantine = new Quarantine(disk, warnings);
  }

  /**
   * Reads the snapshots. Blocks; the state of the newest valid one is in memory afterwards.
   *
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT}, {@link ExitCode#IDENTITY} for
   *     another cluster's snapshot, or {@link ExitCode#UNAVAILABLE} if the directory or a snapshot
   *     cannot be opened
   */
  public static Found recover(
      DataDirectory directory, FileSnapshotStore.Readers readers, Consumer<String> warnings) {
    try {
      return new SnapshotRecovery(directory, readers, warnings).run();
    } catch (IOException e) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          "cannot open the snapshots "
              + directory.disk().describe(DataDirectory.SNAPSHOT_PREFIX + "*")
              + (": " + IoCause.of(e)),
          e);
    }
  }

  private Found run() throws IOException {
    List<LogPosition> positions = new ArrayList<>();
    List<String> names = disk.list();
    values.discover(names);
    for (String name : names) {
      LogPosition position = SnapshotNames.position(name);
      if (position != null) {
        positions.add(position);
      } else if (SnapshotNames.isUnfinished(name)) {
        disk.delete(name);
      }
    }
    positions.sort(Comparator.comparingLong(LogPosition::index).reversed());
    List<StoredSnapshot> stored = new ArrayList<>();
    StateImage image = null;
    for (LogPosition position : positions) {
      SnapshotParser.Verified verified = image == null ? maybeVerify(position) : null;
      StoredSnapshot file = image == null && verified == null ? null : maybePeek(position);
      if (file != null) {
        refuseForeign(file.file());
        values.references().retain(position, file.valueFiles());
        stored.add(file);
        image = verified == null ? image : verified.image();
      }
    }
    disk.forceDirectory(); // a process that was killed may not have forced it
    if (!stored.isEmpty()) {
      values.references().replaceLive(stored.get(0).valueFiles());
      quarantine.deleteOlder(stored.get(0).position().index());
    }
    values.space().setStoredBytes(stored.isEmpty() ? 0 : stored.get(0).storedBytes());
    return new Found(stored, image);
  }

  /** Reads and verifies a snapshot; returns null if it is damaged. */
  private SnapshotParser.@Nullable Verified maybeVerify(LogPosition position) throws IOException {
    String name = SnapshotNames.of(position);
    DiskFile open = FileAccess.open(disk, name);
    try (SnapshotFileReader reading =
        new SnapshotFileReader(open, new SnapshotParser(readers.building().get()))) {
      SnapshotParser.Verified verified = reading.verify();
      checkPlace(verified.file(), position);
      return verified;
    } catch (DamagedSnapshot damaged) {
      afterDamage(name, damaged);
    } catch (IOException unreadable) {
      afterReadError(name, unreadable);
    }
    return null;
  }

  /**
   * Reads header and footer of a snapshot that is not needed now; returns null if they are damaged.
   */
  private @Nullable StoredSnapshot maybePeek(LogPosition position) throws IOException {
    String name = SnapshotNames.of(position);
    try (DiskFile open = FileAccess.open(disk, name)) {
      long sizeBytes = FileAccess.sizeBytes(open, disk.describe(name));
      StoredSnapshot file = SnapshotFileReader.peek(open, sizeBytes);
      checkPlace(file.file(), position);
      return file;
    } catch (DamagedSnapshot damaged) {
      afterDamage(name, damaged);
    } catch (IOException unreadable) {
      afterReadError(name, unreadable);
    }
    return null;
  }

  private static void checkPlace(SnapshotFile file, LogPosition named) throws DamagedSnapshot {
    LogPosition found = file.meta().lastIncluded();
    if (!found.equals(named)) {
      throw new DamagedSnapshot(
          0, "the header's position " + found + " does not match the file name");
    }
  }

  private void afterDamage(String name, DamagedSnapshot damaged) throws IOException {
    if (damaged.reason() == DamagedSnapshot.Reason.NEWER_FORMAT) {
      throw new StorageFailure(
          ExitCode.NEWER_FORMAT, disk.describe(name) + " " + damaged.getMessage());
    }
    quarantine.put(name, String.valueOf(damaged.getMessage()));
  }

  /** A read error in an open file is damage, unless a shortage caused it. */
  private void afterReadError(String name, IOException unreadable) throws IOException {
    FileAccess.refuseIfShort(disk.describe(name), unreadable);
    quarantine.put(name, "and cannot be read: " + IoCause.of(unreadable));
  }

  private void refuseForeign(SnapshotFile file) {
    ClusterId theirs = file.meta().membership().clusterId();
    if (cluster != null && !cluster.equals(theirs)) {
      throw new StorageFailure(
          ExitCode.IDENTITY,
          disk.describe(SnapshotNames.of(file.meta().lastIncluded()))
              + (" belongs to cluster " + theirs)
              + (", but the data directory belongs to " + cluster));
    }
  }
}
