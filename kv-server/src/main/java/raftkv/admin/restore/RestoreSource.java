package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.command.Progress;
import raftkv.errors.StorageFailure;
import raftkv.ports.StateHash;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.KvEntry;
import raftkv.values.ValueHandle;

/** The state from which a cluster is restored. Its files are only read. */
interface RestoreSource extends AutoCloseable {
  /**
   * Reads a backup, an archive, an etcd snapshot, or the data directory of a stopped node.
   *
   * @param notes takes lines that an operator should see
   * @throws StorageFailure with the exit code of a start from these files
   */
  static RestoreSource read(RestoreRequest request, Progress progress, Consumer<String> notes)
      throws IOException {
    Path source = request.source();
    ForeignInput.reject(source, progress);
    boolean fromEtcd = EtcdSource.recognizes(source, progress);
    if (!fromEtcd) {
      request.flags().rejectEtcdFlags();
    }
    boolean fromArchive = request.archive().isArchive(source);
    if (!fromArchive) {
      request.archive().rejectPoints(source);
    }
    if (Files.isDirectory(source) && !fromArchive) {
      return DirectorySource.read(
          source, request.flags().uncommitted(), request.flags().skipDamaged(), progress, notes);
    }
    request.flags().rejectDirectoryFlags();
    if (fromArchive) {
      return ArchiveSource.read(request, progress, notes);
    }
    return fromEtcd
        ? EtcdSource.read(request, progress, notes)
        : BackupSource.read(source, progress);
  }

  /** The state. From level 3, its large values are available only through {@link #copyValues}. */
  KvStateMachine machine();

  /** Identifies the source's contents. Called before the machine gets the new state. */
  default StateHash hash() {
    return machine().hash();
  }

  /** Collects what the new cluster keeps, and shows every entry to the selection. */
  default NewBeginning beginning(RestoreSelection selection) {
    return selection.beginningOf((KvCapture) machine().captureState());
  }

  /** Returns the state as it is, for an export. Called once, instead of {@link #beginning}. */
  default KvCapture takeState() {
    return (KvCapture) machine().captureState();
  }

  /** The users and roles that go with {@link #takeState}. */
  default AuthState auth() {
    return machine().auth();
  }

  /** The position of the last entry that is restored. */
  LogPosition last();

  /** When that entry was written, as far as the source at this path tells. */
  default LastWrite lastWrite(Path source) throws IOException {
    return LastWrite.noLaterThan(source);
  }

  /** The index from which the gap to the new cluster's indexes is counted. */
  default long endIndex() {
    return last().index();
  }

  /** The highest index that any cluster in the source's own files may have issued. */
  default long usedIndex() {
    return endIndex();
  }

  /** The options that select the same state from a longer copy of the source. */
  default List<String> pointOptions() {
    return List.of();
  }

  /** What the operator should know about the source once it is restored, line by line. */
  default List<String> report() {
    return List.of();
  }

  /** Whether authentication is off in the state only because of damage, as far as is known. */
  default boolean mayHaveLostAuthentication() {
    return false;
  }

  /** Whether the entry is to be skipped because its value is damaged. */
  boolean isLost(KvEntry entry);

  /**
   * Passes on the large values of the machine's current entries, or of the state that was taken,
   * verified and in key order.
   */
  void copyValues(BiConsumer<ValueHandle, byte[]> target, Progress progress);

  @Override
  void close();
}
