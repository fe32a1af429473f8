package raftkv.admin.inspect;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.admin.restore.Replay;
import raftkv.ports.Disk;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.image.KvStateReader;
import raftkv.state.image.StateListener;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.storage.DumpLine;
import raftkv.storage.snapshot.SnapshotDump;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.values.ValueNames;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueScope;
import raftkv.values.ValueUnavailable;

/**
 * Verifies the values that a data directory refers to, and prints a fault for each damaged version.
 * The state and the checkpoints share most values, which are read only once, at 8 bytes of heap
 * each.
 */
final class ValueCheck {
  private final ValueFiles files;
  private final Printer printer;

  /** The checked locations. The first {@link #sorted} are from earlier passes, and ascend. */
  private long[] checked = new long[1024];

  private int count;
  private int sorted;
  private long bytes;
  private long damaged;
  private boolean hashIncomplete;

  ValueCheck(ValueFiles files, Printer printer) {
    this.files = files;
    this.printer = printer;
  }

  /** Recomputes the state hash from the current values, then checks the history. */
  void state(KvStateMachine machine) {
    ValueScope.run(
        handle -> Bytes.wrap(readForHash(handle)),
        () -> {
          if (!machine.hash().equals(machine.recomputeHash()) && !hashIncomplete) {
            printer.accept(
                DumpLine.damage(
                    VerifyTool.LOG,
                    0,
                    "state hash mismatch: the recorded hash does not match the contents"));
          }
        });
    endPass();
    machine
        .now()
        .scan(entry -> {
          check(entry, "current");
          return true;
        });
    History.View history = machine.history();
    if (history != null) {
      for (long number = history.first; number < history.end; number++) {
        check(history.at(number).before(), "history");
      }
    }
    endPass();
  }

  /** Checks the remaining values of a checkpoint, which a start may need to replay the log. */
  void checkpoint(Disk disk, String name) throws IOException {
    StateListener versions =
        new StateListener() {
          @Override
          public void entry(KvEntry entry) {
            check(entry, "checkpoint");
          }

          @Override
          public void change(long index, byte[] key, @Nullable KvEntry before) {
            check(before, "checkpoint");
          }
        };
    SnapshotDump.dump(disk, name, KvStateReader.reporting(versions), printedBefore -> {});
    endPass();
  }

  void printSummary() {
    if (count > 0) {
      printer.accept(
          DumpLine.of("values", ValueNames.PREFIX + "*", 0)
              .with("checked", count)
              .with("bytes", bytes)
              .with("damaged", damaged));
    }
  }

  private byte[] readForHash(ValueHandle handle) {
    try {
      byte[] value = files.read(handle);
      remember(handle);
      return value;
    } catch (ValueUnavailable reportedWithItsKeyLater) {
      hashIncomplete = true;
      return new byte[0];
    }
  }

  private void check(@Nullable KvEntry entry, String use) {
    ValueHandle handle = entry == null ? null : entry.handle();
    if (entry == null
        || handle == null
        || handle.location() == ValueLocation.NONE
        || Arrays.binarySearch(checked, 0, sorted, handle.location()) >= 0) {
      return;
    }
    remember(handle);
    try {
      if (!entry.hasValue(Bytes.wrap(files.read(handle)))) {
        report(
            entry, handle.location(), use, "hash mismatch between the value and its index entry");
      }
    } catch (ValueUnavailable failure) {
      Replay.requireDamage(failure);
      report(entry, handle.location(), use, String.valueOf(failure.getMessage()));
    }
  }

  private void report(KvEntry entry, long location, String use, String what) {
    damaged++;
    printer.accept(
        DumpLine.of(
                DumpLine.DAMAGE,
                files.nameOf(ValueLocation.file(location)),
                ValueLocation.offset(location))
            .with("key", entry.keyText())
            .with("modIndex", entry.modIndex())
            .with("use", use)
            .with("what", what));
  }

  private void remember(ValueHandle handle) {
    if (count == checked.length) {
      checked = Arrays.copyOf(checked, count + count / 2);
    }
    checked[count++] = handle.location();
    bytes += handle.length();
  }

  private void endPass() {
    Arrays.sort(checked, 0, count);
    sorted = count;
  }
}
