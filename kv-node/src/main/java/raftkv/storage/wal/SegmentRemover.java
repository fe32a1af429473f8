package raftkv.storage.wal;

import java.io.IOException;
import java.util.function.Consumer;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.Worker;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;

/**
 * Deletes segments that a snapshot covers, on the file worker. The oldest goes first, and each
 * deletion is forced before the next, so that a crash leaves no gap (safety rule 6.8). Some file
 * systems need free space to delete a file; on a shortage, the deletion is tried again later.
 */
final class SegmentRemover {
  private final Disk disk;
  private final ValueFiles values;
  private final Worker fileWorker;
  private final WalTimer timer;
  private final long retryNanos;
  private final Consumer<StorageFailure> failed;

  /** Set by the closing thread, read by the file worker: nothing more is deleted. */
  private volatile boolean stopped;

  /** The next segment to delete, and the oldest one to keep. Owned by the file worker. */
  private long next;

  private long kept;

  /** Creates the remover; {@code failed} is called on the file worker. */
  SegmentRemover(
      DataDirectory directory,
      WalConfig config,
      SegmentedWal.Dependencies dependencies,
      Consumer<StorageFailure> failed) {
    this.disk = directory.disk();
    this.values = directory.values();
    this.fileWorker = dependencies.fileWorker();
    this.timer = dependencies.timer();
    this.retryNanos = config.retryNanos();
    this.failed = failed;
  }

  /**
   * Starts deleting those segments; returns at once. The log must have continued in a later one.
   * Can be called from any thread.
   */
  void remove(long fromSegment, long toSegmentExclusive) {
    if (fromSegment < toSegmentExclusive) {
      fileWorker.execute(() -> {
        next = next == kept ? fromSegment : next;
        kept = toSegmentExclusive;
        deleteAll();
      });
    }
  }

  /** Stops deleting. Segments that are left do no harm, and are deleted after a later snapshot. */
  void stop() {
    stopped = true;
  }

  private void deleteAll() {
    while (next < kept && !stopped) {
      String name = Segments.name(next);
      try {
        if (!values.adopt(next)) {
          disk.delete(name);
        }
        disk.forceDirectory();
      } catch (IOException e) {
        if (Shortages.of(e) == null) {
          failed.accept(Segments.writeFailed("deletion", disk.describe(name), 0, e));
        } else {
          timer.schedule(() -> fileWorker.execute(this::deleteAll), retryNanos);
        }
        return;
      }
      next++;
    }
  }
}
