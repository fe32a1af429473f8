package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateReader;
import raftkv.ports.StoredValue;
import raftkv.ports.Worker;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;

/**
 * Reads and verifies the stored snapshots, newest first. It does not keep them from being deleted:
 * one that is gone is skipped. All fields belong to the worker.
 */
final class SnapshotScan implements SnapshotStore.Scan {
  private final Disk disk;
  private final Worker worker;
  private final StoredSnapshots stored;
  private final Supplier<StateReader> checkers;
  private final Consumer<StoredValue> values;
  private final BiConsumer<StoredSnapshot, String> whenDamaged;
  private final Queue<StoredSnapshot> left;
  private @Nullable SnapshotFileReader reading;

  SnapshotScan(
      Disk disk,
      Worker worker,
      StoredSnapshots stored,
      Supplier<StateReader> checkers,
      Consumer<StoredValue> values,
      BiConsumer<StoredSnapshot, String> whenDamaged) {
    this.disk = disk;
    this.worker = worker;
    this.stored = stored;
    this.checkers = checkers;
    this.values = values;
    this.whenDamaged = whenDamaged;
    this.left = new ArrayDeque<>(stored.all());
  }

  @Override
  public void next(Consumer<Boolean> hasMore) {
    worker.execute(() -> {
      StoredSnapshot file = left.peek();
      if (file != null && !(stored.isCurrent(file) && step(file))) {
        QuietCleanup.close(reading);
        reading = null;
        left.remove();
      }
      hasMore.accept(!left.isEmpty());
    });
  }

  /** Returns whether more of the file is left to read. */
  private boolean step(StoredSnapshot file) {
    try {
      SnapshotFileReader reader = reader(file);
      long end = reader.offset() + STEP_BYTES;
      while (reader.step() == null) {
        if (reader.offset() >= end) {
          return true;
        }
      }
    } catch (StorageFailure mayBeIntact) {
      return false;
    } catch (DamagedSnapshot found) {
      if (found.reason() == DamagedSnapshot.Reason.DAMAGED) {
        whenDamaged.accept(file, String.valueOf(found.getMessage()));
      }
    } catch (IOException e) {
      if (Shortages.of(e) == null) {
        whenDamaged.accept(file, "and cannot be read: " + IoCause.of(e));
      }
    }
    return false;
  }

  private SnapshotFileReader reader(StoredSnapshot file) throws DamagedSnapshot {
    if (reading == null) {
      DiskFile opened = openDirect(SnapshotNames.of(file.position()));
      StateReader checker = checkers.get();
      checker.reportStored(values);
      reading = new SnapshotFileReader(opened, new SnapshotParser(checker));
    }
    return reading;
  }

  private DiskFile openDirect(String name) throws DamagedSnapshot {
    try {
      return disk.openDirect(name);
    } catch (IOException unopened) {
      // An ordinary attempt tells a missing file from one that may be intact.
      return SnapshotFileReader.openStored(disk, name);
    }
  }
}
