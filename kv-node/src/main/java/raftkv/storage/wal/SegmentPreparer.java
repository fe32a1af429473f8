package raftkv.storage.wal;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskBudget;
import raftkv.ports.Worker;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.SpaceMeter;

/**
 * Prepares segments on the file worker. After a shortage it tries again later, with a new file, and
 * the log waits for it. Any other error ends the node. Also measures the free disk space regularly,
 * because other files can fill the disk while the log does not grow.
 */
final class SegmentPreparer {
  private final Disk disk;
  private final SpaceMeter space;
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

  /** The size of the log at start: about the most that replaying it adds to the state. */
  private long replayBytes;

  /** Creates the preparer; {@code prepared} and {@code failed} are called on the file worker. */
  SegmentPreparer(
      DataDirectory directory,
      WalConfig config,
      SegmentedWal.Dependencies dependencies,
      LongConsumer prepared,
      Consumer<StorageFailure> failed) {
    this.disk = directory.disk();
    this.space = directory.values().space();
    this.config = config;
    this.fileWorker = dependencies.fileWorker();
    this.timer = dependencies.timer();
    this.warnings = dependencies.warnings();
    this.prepared = prepared;
    this.failed = failed;
  }

  /** Called once, before the first request. */
  void begin(long logBytes) {
    replayBytes = logBytes;
    space.setSegmentBytes(config.segmentSizeBytes());
    fileWorker.execute(this::checkSpace);
  }

  private void checkSpace() {
    if (!stopped) {
      space.refresh();
      timer.schedule(() -> fileWorker.execute(this::checkSpace), config.retryNanos());
    }
  }

  /** Starts preparing the segment; returns at once. Can be called from any thread. */
  void request(long number) {
    fileWorker.execute(() -> prepare(number));
  }

  /** The shortage that prevents preparing a segment, or null. */
  @Nullable Shortage shortage() {
    return shortage;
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
      DiskBudget budget = space.refresh();
      if (!budget.admitsSegment()) {
        retry(number, file, Shortage.ROOM, "the disk is full");
        return;
      }
      if (!space.knowsState() && !budget.afterGrowth(replayBytes).admitsSegment()) {
        // The segment might take the checkpoint's space. That is known once the log is replayed.
        timer.schedule(() -> request(number), config.retryNanos());
        return;
      }
      create(number);
      space.refresh();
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

  private void create(long number) throws IOException {
    space.setPreparingBytes(config.segmentSizeBytes());
    try {
      Segments.prepare(disk, number, config.segmentSizeBytes());
    } finally {
      space.setPreparingBytes(0);
    }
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
