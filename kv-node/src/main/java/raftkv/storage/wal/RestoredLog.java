package raftkv.storage.wal;

import java.io.IOException;
import java.util.List;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogFragments;
import raftkv.raft.HardState;
import raftkv.raft.LogPosition;
import raftkv.storage.DataDirectory;

/** Writes the log with which a node of a restored cluster begins. */
public final class RestoredLog {
  private RestoredLog() {}

  /**
   * Writes a log without entries into a directory that has none. It is durable on return.
   *
   * @param base the position of the snapshot that has everything before
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if the disk is full, or {@link
   *     ExitCode#WRITE_FAILED}
   */
  public static void write(
      DataDirectory directory, WalConfig config, HardState hardState, LogPosition base) {
    LogFragments empty =
        new LogFragments(
            base,
            base,
            List.of(),
            List.of(),
            List.of(),
            hardState,
            false,
            base.index(),
            new SalvagedEntries(directory.disk()));
    try {
      HealedLogWriter.write(directory, config, 1, empty);
    } catch (IOException e) {
      throw Segments.notWritten("cannot write the WAL", e);
    }
  }
}
