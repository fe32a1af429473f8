package raftkv.admin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.ports.ExitCode;
import raftkv.ports.StorageFailure;
import raftkv.ports.ValueHandle;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;

/** The state from which a cluster is restored. Its files are only read. */
interface RestoreSource extends AutoCloseable {
  /**
   * Reads a backup, or the data directory of a stopped node.
   *
   * @param notes takes lines that an operator should see
   * @throws StorageFailure with the exit code of a start from these files
   */
  static RestoreSource read(RestoreRequest request, Progress progress, Consumer<String> notes)
      throws IOException, RestoreRequest.Wrong {
    Path source = request.source();
    if (!Files.exists(source)) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, source + " does not exist");
    }
    if (Files.isDirectory(source)) {
      return DirectorySource.read(
          source, request.uncommitted(), request.skipDamaged(), progress, notes);
    }
    if (request.skipDamaged()) {
      throw new RestoreRequest.Wrong(
          RestoreRequest.SKIP_DAMAGED + " needs a data directory, not a backup");
    }
    return BackupSource.read(source, progress);
  }

  /** The state. From level 3, its large values are available only through {@link #copyValues}. */
  KvStateMachine machine();

  /** The position of the last entry in the source. */
  LogPosition last();

  /** What the operator should know about the source once it is restored, line by line. */
  List<String> report();

  /** Whether the entry is to be skipped because its value is damaged. */
  boolean isLost(KvEntry entry);

  /** Passes on the large values of the machine's current entries, verified and in key order. */
  void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress);

  @Override
  void close();
}
