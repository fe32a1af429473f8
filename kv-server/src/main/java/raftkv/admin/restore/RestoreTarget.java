package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import raftkv.command.Progress;
import raftkv.command.UsageException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.OperatingSystem;
import raftkv.ports.Disk;
import raftkv.ports.StateCapture;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.HardState;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.storage.snapshot.BackupFile;
import raftkv.storage.values.ValueWriter;
import raftkv.storage.wal.RestoredLog;
import raftkv.storage.wal.WalConfig;
import raftkv.values.ValueHandle;

/**
 * The directory that a restore writes. A failure or a signal removes what was written. After a
 * crash the files remain, but no node starts from them, because the identity is written last.
 */
final class RestoreTarget implements AutoCloseable {
  private static final long CLEANUP_SECONDS = 60;

  private final Path path;
  private final WalConfig wal;
  private final DataDirectory directory;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile boolean cancelled;
  private boolean created;
  private long copiedBytes;
  private boolean complete;

  /** Locks an empty directory. */
  RestoreTarget(RestoreRequest request, ClusterId cluster, Disk disk, WalConfig wal) {
    this.path = request.directory();
    this.wal = wal;
    this.directory = DataDirectory.claim(disk, request.self(), cluster);
  }

  /** Creates and locks the request's directory in the file system. */
  static RestoreTarget create(RestoreRequest request, ClusterId cluster, Function<Path, Disk> disks)
      throws IOException {
    // Reading the source may have taken minutes, and only this run's files may be removed.
    check(request);
    Path path = request.directory();
    boolean existed = Files.exists(path);
    Disk disk = disks.apply(path);
    RestoreTarget target = new RestoreTarget(request, cluster, disk, WalConfig.DEFAULT);
    target.created = !existed;
    return target;
  }

  /** Checks that the directory is absent or empty. */
  static void check(RestoreRequest request) throws IOException {
    Path path = request.directory();
    if (!Files.exists(path)) {
      return;
    }
    if (!Files.isDirectory(path)) {
      throw new UsageException("--data-dir " + path + " is not a directory");
    }
    try (Stream<Path> files = Files.list(path)) {
      if (files.anyMatch(file -> !OperatingSystem.isClutter(String.valueOf(file.getFileName())))) {
        throw new UsageException("--data-dir " + path + " is not empty");
      }
    }
  }

  /** Writes values, checkpoint, log and identity, each durable before the next. */
  void write(RestoreSource source, RestoreSelection selection, Progress progress)
      throws IOException {
    requireSpace(selection.diskBytes() + wal.segmentSizeBytes());
    KvStateMachine machine = source.machine();
    StateCapture state = machine.captureState();
    long term = source.last().term();
    directory.values().paceForTool();
    try (ValueWriter values = new ValueWriter(directory.values())) {
      if (selection.valueBytes() > 0) {
        source.copyValues((handle, value) -> store(values, handle, value), progress);
        values.sync();
      }
      if (copiedBytes != selection.valueBytes()) {
        throw new StorageFailure(ExitCode.UNAVAILABLE, "the source changed while being read");
      }
      progress.begin("writing the index", 0);
      BackupFile.write(
          directory.values(),
          state,
          term,
          machine::checker,
          () -> {
            stopIfCancelled();
            progress.advance(0);
          });
    }
    Membership.Named self =
        Check.present(state.membership().named(directory.node()), "a restored node is a member");
    RestoredLog.write(
        directory,
        wal,
        new HardState(term, null, self.incarnation(), false),
        new LogPosition(state.index(), term));
    stopIfCancelled();
    directory.complete();
    complete = true;
  }

  private void requireSpace(long bytes) {
    long free = directory.disk().freeSpaceBytes();
    if (free < bytes) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          "not enough disk space for "
              + path
              + (": "
                  + Progress.megabytes(bytes)
                  + " needed, "
                  + Progress.megabytes(free)
                  + " free"));
    }
  }

  private void store(ValueWriter values, ValueHandle handle, byte[] value) {
    stopIfCancelled();
    try {
      handle.move(handle.location(), values.append(Bytes.wrap(value)));
      copiedBytes += value.length;
    } catch (IOException e) {
      throw new StorageFailure(
          Shortages.of(e) == null ? ExitCode.WRITE_FAILED : ExitCode.UNAVAILABLE,
          "cannot write to " + path + ": " + IoCause.of(e),
          e);
    }
  }

  private void stopIfCancelled() {
    if (cancelled) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, "interrupted: nothing was restored");
    }
  }

  /** Called from another thread. Waits until the writing thread has cleaned up. */
  void cancel() {
    cancelled = true;
    QuietCleanup.close(() -> closed.await(CLEANUP_SECONDS, TimeUnit.SECONDS));
  }

  @Override
  public void close() throws IOException {
    try {
      try (directory) {
        if (!complete) {
          remove();
        }
      }
      // Windows keeps a directory while its lock file is open.
      if (!complete && created) {
        Files.delete(path);
      }
    } finally {
      closed.countDown();
    }
  }

  /** In name order, the identity goes before the data. */
  private void remove() throws IOException {
    for (String name : directory.disk().list()) {
      if (DataDirectory.isNodeFile(name)) {
        directory.disk().delete(name);
      }
    }
  }
}
