package raftkv.admin.inspect;

import java.nio.file.Path;
import raftkv.admin.restore.DirectorySource;
import raftkv.command.Progress;
import raftkv.errors.StorageFailure;
import raftkv.ports.FormatLevel;
import raftkv.state.KvStateMachine;

/** Measures the state in a data directory, without changing a file. */
public final class DataSize {
  private DataSize() {}

  /**
   * Whether the key index and the history take at most half of this heap, as the sizing guide
   * advises. False if that is unknown: the directory is damaged, or is below level 3, where the log
   * needs heap too.
   */
  public static boolean fits(Path directory, long heapBytes) {
    Progress quiet = new Progress(line -> {}, () -> 0);
    try (DirectorySource source = DirectorySource.read(directory, true, false, quiet, note -> {})) {
      KvStateMachine machine = source.machine();
      return FormatLevel.of(machine.level()).storesValuesOnDisk()
          && machine.heapBytes() <= heapBytes / 2;
    } catch (StorageFailure | OutOfMemoryError unknown) {
      return false;
    }
  }
}
