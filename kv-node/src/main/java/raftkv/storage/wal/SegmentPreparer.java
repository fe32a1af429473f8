package raftkv.storage.wal;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.Worker;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;

/**
 * Prepares segments on the file worker. After a shortage it tries again later, with a new file, and
 * the log waits for it. Any other error ends the node.
 */
final class SegmentPreparer {
  private final Disk disk;
  private final ValueFiles values;
  private final WalConfig config;
  private final Worker fileWorker;
  private final WalTimer timer;
  private final Consumer<String> warnings;
  private final LongConsumer prepared;
  private final Consumer<StorageFailure> failed;

  /** Set by the closing thread, read by the file worker: nothing more is created. */
  private volatile boolean stopped;

  /**
   * Written by the file worker, read by the loop: the shortage that prevents preparing a segment,
   * or null.
   */
  private volatile @Nullable Shortage shortage;

  /** Written by the file worker, read by the loop: the free space when it was last checked. */
  private volatile long freeBytes = Long.MAX_VALUE / 2;

  /** Creates the preparer; {@code prepared} and {@code failed} are called on the file worker. */
  SegmentPreparer(
      DataDirectory directory,
      WalConfig config,
      SegmentedWal.Dependencies dependencies,
      LongConsumer prepared,
      Consumer<StorageFailure> failed) {
    this.disk = directory.disk();
    this.values = directory.values();
    this.config = config;
    this.fileWorker = dependencies.fileWorker();
    this.timer = dependencies.timer();
    this.warnings = dependencies.warnings();
    this.prepared = prepared;
    this.failed = failed;
  }

  /** Starts preparing the segment; returns at once. Can be called from any thread. */
  void request(long number) {
    fileWorker.execute(() -> prepare(number));
  }

  /** The shortage that prevents preparing a segment, or null. */
  @Nullable Shortage shortage() {
    return shortage;
  }

  /** The free space when it was last checked, which is at every segment. */
  long freeBytes() {
    return freeBytes;
  }

  /** Stops preparing; a segment that is being prepared is completed. */
  void stop() {
    stopped = true;
  }

  private void prepare(long number) {
    if (stopped) {
      return;
    }
    String file = disk.describe(Segments.name(number));
    try {
      // An unfinished file of the last attempt may take the space that this one needs.
      Segments.deleteUnfinished(disk, number);
      freeBytes = values.unreservedBytes();
      if (freeBytes < config.segmentSizeBytes()) {
        retry(number, file, Shortage.ROOM, "the disk is full");
        return;
      }
      Segments.prepare(disk, number, config.segmentSizeBytes());
      freeBytes = values.unreservedBytes();
    } catch (IOException e) {
      afterError(number, file, e);
      return;
    }
    if (shortage != null) {
      warnings.accept(file + " can be prepared again");
    }
    shortage = null;
    prepared.accept(number);
  }

  private void afterError(long number, String file, IOException error) {
    Shortage met = Shortages.of(error);
    if (met == null) {
      failed.accept(Segments.writeFailed("preallocation", file, 0, error));
    } else {
      retry(number, file, met, IoCause.of(error));
    }
  }

  private void retry(long number, String file, Shortage met, String cause) {
    if (shortage == null) {
      warnings.accept(file + " cannot be prepared: " + cause + "; retrying");
    }
    shortage = met;
    timer.schedule(() -> request(number), config.retryNanos());
  }
}
