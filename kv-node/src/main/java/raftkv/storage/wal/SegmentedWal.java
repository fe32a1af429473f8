package raftkv.storage.wal;

import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogCapacity;
import raftkv.ports.LogFiles;
import raftkv.ports.LogStore;
import raftkv.ports.Worker;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.Write;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;

/**
 * Appends to the write-ahead log of a node. {@link LogRecovery#recover} reads the log at start,
 * {@link RecoveredLog#start} creates this class.
 *
 * <p>The loop calls the methods of {@link LogStore}. All other state belongs to the disk worker.
 * The file worker prepares and deletes segments, and reports to the disk worker. Neither worker may
 * be interrupted: an interrupt closes the file that is being written, and the node ends (safety
 * rule 8.5).
 */
public final class SegmentedWal implements LogStore {
  /**
   * The threads and the clock that the log uses.
   *
   * @param diskWorker writes and forces the log, and does nothing else
   * @param fileWorker prepares and deletes segments; must be another thread, or the log would wait
   *     for these
   * @param readWorker loads entries
   * @param timer for the idle marker and for retries after a shortage
   * @param warnings takes a line that an operator should see; called on both workers
   */
  public record Dependencies(
      Worker diskWorker,
      Worker fileWorker,
      Worker readWorker,
      WalTimer timer,
      Consumer<String> warnings) {
    /** For a log that is rarely read: loads share the file worker. */
    public Dependencies(
        Worker diskWorker, Worker fileWorker, WalTimer timer, Consumer<String> warnings) {
      this(diskWorker, fileWorker, fileWorker, timer, warnings);
    }
  }

  /**
   * How many segments are prepared ahead, as the reserve for a full disk (safety rule 7.5). The
   * last of them is for hard state only.
   */
  static final int RESERVED_SEGMENTS = 2;

  private final DataDirectory directory;
  private final WalConfig config;
  private final SegmentWriter writer;
  private final Worker diskWorker;
  private final Worker fileWorker;
  private final Worker readWorker;
  private final EntryReader reader;
  private final WalTimer timer;
  private final Consumer<String> warnings;
  private final Listener listener;
  private final SegmentPreparer preparer;
  private final SegmentRemover remover;
  private final WriteQueue queue = new WriteQueue();
  private final GroupCommit groupCommit;

  /** Owned by the loop. */
  private long appends;

  /** The newest prepared segment. */
  private long preparedThrough;

  private boolean preparing;

  private boolean idleTimerArmed;
  private long lastBatchNanos;

  /** Closed or failed: nothing more is written. */
  private boolean stopped;

  /**
   * Written by the disk worker, read by the loop: the shortage that keeps the log from writing, or
   * null.
   */
  private volatile @Nullable Shortage stalledBy;

  private boolean retryArmed;

  /** A snapshot covers the log up to this index. */
  private long compactThrough;

  /** Written by the disk worker, read by the loop. */
  private volatile LogFiles files;

  /** Written by the disk worker, read by the loop: the space left in prepared segments. */
  private volatile long preparedBytes;

  SegmentedWal(
      DataDirectory directory,
      WalConfig config,
      SegmentWriter writer,
      Dependencies dependencies,
      Listener listener) {
    this.directory = directory;
    this.config = config;
    this.writer = writer;
    this.diskWorker = dependencies.diskWorker();
    this.fileWorker = dependencies.fileWorker();
    this.readWorker = dependencies.readWorker();
    this.reader = new EntryReader(directory.disk(), writer.index()::slice, Segments::name);
    this.timer = dependencies.timer();
    this.warnings = dependencies.warnings();
    this.listener = listener;
    groupCommit = new GroupCommit(config, writer, queue, listener);
    preparer =
        new SegmentPreparer(
            directory,
            config,
            dependencies,
            number -> diskWorker.execute(() -> onPrepared(number)),
            failure -> diskWorker.execute(() -> fail(failure)));
    remover =
        new SegmentRemover(
            directory, config, dependencies, failure -> diskWorker.execute(() -> fail(failure)));
    files = writer.files();
  }

  /**
   * Called once, before the first append. {@code preparedAhead} segments are ready from an earlier
   * run.
   */
  void begin(int preparedAhead) {
    preparedThrough = writer.segment() + preparedAhead;
    preparer.begin(files.bytes());
    prepareMore();
  }

  /** Prepares segments one after the other until the reserve is complete. */
  private void prepareMore() {
    countRoom();
    if (!preparing && preparedThrough < writer.segment() + RESERVED_SEGMENTS) {
      preparing = true;
      preparer.request(preparedThrough + 1);
    }
  }

  @Override
  public void append(Write write) {
    for (LogEntry entry : write.entries()) {
      Check.that(
          entry.sizeBytes() <= config.maxEntryBytes(),
          "an entry fits into a segment",
          entry.sizeBytes(),
          config.maxEntryBytes());
    }
    appends++;
    if (queue.add(write)) {
      diskWorker.execute(this::drain);
    }
  }

  /** The number of calls of {@link #append} so far. Called on the loop. */
  public long appends() {
    return appends;
  }

  /**
   * Deletes segments that the snapshot covers, on the disk worker, which knows where each begins.
   * This does not wait for queued writes when the log is out of space: the snapshot covers what is
   * deleted, and deleting may free the space that the writes need.
   */
  @Override
  public void compact(long throughIndex) {
    diskWorker.execute(() -> {
      compactThrough = throughIndex;
      guarded(this::compactNow);
    });
  }

  private void compactNow() {
    groupCommit.takeQueued();
    long oldest = writer.oldestSegment();
    long through = Math.min(compactThrough, groupCommit.unchangedThrough());
    remover.remove(oldest, writer.compactTo(through));
    files = writer.files();
  }

  @Override
  public long locate(LogPosition position) {
    return writer.index().locate(position);
  }

  @Override
  public void load(LogSpan span, int maxBytes, Consumer<Loaded> done) {
    readWorker.execute(() -> done.accept(reader.load(span, maxBytes, false)));
  }

  @Override
  public void loadDirect(LogSpan span, int maxBytes, Consumer<Loaded> done) {
    readWorker.execute(() -> done.accept(reader.load(span, maxBytes, true)));
  }

  @Override
  public long indexBefore(long throughIndex, long entryBytes) {
    return writer.index().indexBefore(throughIndex, entryBytes);
  }

  @Override
  public LogFiles files() {
    return files;
  }

  @Override
  public LogCapacity room(long moreBytes) {
    if (stalledBy != null) {
      return LogCapacity.NONE;
    }
    long reserve = RESERVED_SEGMENTS * (long) config.segmentSizeBytes();
    long left = preparedBytes - unwrittenBytes() - moreBytes;
    long unreserved = directory.values().space().last().unreservedBytes();
    if (preparer.shortage() == null && unreserved >= Math.max(0, reserve - left)) {
      return LogCapacity.FREE;
    }
    return left >= config.segmentSizeBytes() ? LogCapacity.RESERVE : LogCapacity.NONE;
  }

  @Override
  public @Nullable Shortage shortage() {
    Shortage stalled = stalledBy;
    return stalled == null ? preparer.shortage() : stalled;
  }

  private void countRoom() {
    preparedBytes =
        writer.restBytes()
            + (preparedThrough - writer.segment()) * (long) config.segmentSizeBytes();
  }

  @Override
  public long unwrittenBytes() {
    return queue.unwrittenBytes();
  }

  /**
   * Writes what is queued and the marker, closes the files, and releases the directory's lock.
   * Waits for both workers, so it must not be called on them.
   */
  @Override
  public void close() {
    CountDownLatch closed = new CountDownLatch(1);
    beginClose(closed::countDown);
    awaitUninterrupted(closed);
  }

  /**
   * Does the same as {@link #close}, without waiting.
   *
   * @param closed called on the disk worker at the end, also if the lock could not be released
   */
  public void beginClose(Runnable closed) {
    preparer.stop();
    remover.stop();
    fileWorker.execute(() ->
        diskWorker.execute(() -> {
          try {
            finish();
          } finally {
            closed.run();
          }
        }));
  }

  private void drain() {
    guarded(() -> {
      resume();
      groupCommit.takeQueued();
      while (!groupCommit.isEmpty()) {
        long segment = writer.segment();
        if (!groupCommit.fits() && !maybeRoll()) {
          return; // continues when the next segment is prepared
        }
        groupCommit.commitGroup();
        if (writer.segment() > segment && compactThrough > 0) {
          compactNow(); // a peer's snapshot may have overtaken the queued writes
        }
        countRoom();
        lastBatchNanos = timer.nowNanos();
        groupCommit.takeQueued();
      }
      armIdleTimer();
    });
  }

  /** First completes the write that a shortage has interrupted. */
  private void resume() {
    if (!writer.isStalled()) {
      return;
    }
    writer.resume();
    groupCommit.report();
    files = writer.files();
    if (compactThrough > 0) {
      compactNow(); // the interrupted write may have been a reset, which frees segments
    }
    prepareMore();
    lastBatchNanos = timer.nowNanos();
    stalledBy = null;
    warnings.accept("the log is written again");
  }

  /** Waits and tries again: a shortage is over when the failed call succeeds. */
  private void onStalled(WriteStall stalled) {
    if (stalledBy == null) {
      warnings.accept(
          "the log waits: " + stalled.getMessage() + " failed: " + IoCause.of(stalled.error()));
    }
    stalledBy = stalled.shortage();
    if (!retryArmed) {
      retryArmed = true;
      timer.schedule(() -> diskWorker.execute(this::retry), config.retryNanos());
    }
  }

  private void retry() {
    retryArmed = false;
    drain();
  }

  private boolean maybeRoll() {
    if (preparedThrough == writer.segment()) {
      return false;
    }
    writer.roll();
    files = writer.files();
    prepareMore();
    return true;
  }

  private void onPrepared(long number) {
    if (!stopped) {
      Check.that(number == preparedThrough + 1, "the next segment was prepared");
      preparedThrough = number;
      preparing = false;
      prepareMore();
      drain();
    }
  }

  private void armIdleTimer() {
    if (!idleTimerArmed && !writer.isMarked()) {
      idleTimerArmed = true;
      scheduleIdle(config.idleNanos());
    }
  }

  private void scheduleIdle(long delayNanos) {
    timer.schedule(() -> diskWorker.execute(() -> guarded(this::onIdleTimer)), delayNanos);
  }

  /** One timer serves many batches: it is set again if the log was not idle long enough. */
  private void onIdleTimer() {
    long missing = lastBatchNanos + config.idleNanos() - timer.nowNanos();
    if (missing > 0) {
      scheduleIdle(missing);
      return;
    }
    idleTimerArmed = false;
    maybeMark();
  }

  /** Writes the marker, unless the next segment is needed and not prepared yet. */
  private void maybeMark() {
    resume();
    if (!writer.isMarked() && (writer.fitsMarker() || maybeRoll())) {
      writer.mark();
    }
  }

  private void finish() {
    drain();
    guarded(this::maybeMark);
    stopped = true;
    try {
      writer.closeFile();
    } finally {
      directory.close();
    }
  }

  private void guarded(Runnable work) {
    if (stopped) {
      return;
    }
    try {
      work.run();
    } catch (WriteStall stalled) {
      onStalled(stalled);
    } catch (StorageFailure failure) {
      fail(failure);
    }
  }

  private void fail(StorageFailure failure) {
    if (!stopped) {
      stopped = true;
      listener.failed(failure);
    }
  }

  private static void awaitUninterrupted(CountDownLatch latch) {
    boolean interrupted = false;
    boolean done = false;
    while (!done) {
      try {
        latch.await();
        done = true;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
