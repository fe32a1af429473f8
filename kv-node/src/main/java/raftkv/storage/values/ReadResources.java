package raftkv.storage.values;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Worker;

/**
 * What all readers of values share: the device, on which the WAL comes first, the threads that keep
 * several reads in flight, and the heap for reading ahead (ADR 114). Thread-safe.
 */
public final class ReadResources {
  /** The reads that one reader has in flight. An fsync that starts meanwhile waits behind them. */
  static final int DEPTH = 8;

  /** Not zero, or a steady stream of writes would stop all lists and backups. */
  private static final int DEPTH_BESIDE_WAL = 2;

  /** The page cache responds within a few microseconds, and the fastest devices within 100. */
  private static final long SLOW_NANOS = 50_000;

  /** Copying from the page cache is faster than this. */
  private static final int BYTES_PER_NANO = 2;

  private final Set<ReadAhead> readingAhead = new CopyOnWriteArraySet<>();
  private volatile Worker pool = Runnable::run;
  private volatile LongSupplier clock = () -> 0;
  private volatile boolean walIsBusy;
  private volatile long heapBytes;

  ReadResources() {}

  /**
   * Until this is called, no read counts as slow, so values are read one at a time.
   *
   * @param threads runs several tasks at a time
   * @param nanos a clock for any thread
   */
  public void use(Worker threads, LongSupplier nanos) {
    pool = threads;
    clock = nanos;
  }

  /** Wraps the worker that writes and fsyncs the WAL, so that readers make way for its tasks. */
  public Worker preferring(Worker wal) {
    return task ->
        wal.execute(() -> {
          walIsBusy = true;
          task.run();
          walIsBusy = false;
        });
  }

  int depth() {
    return walIsBusy ? DEPTH_BESIDE_WAL : DEPTH;
  }

  long nowNanos() {
    return clock.getAsLong();
  }

  /** Whether a read that has just ended seems to have missed the page cache. Java cannot ask. */
  boolean wasSlow(long startNanos, int bytes) {
    return nowNanos() - startNanos > SLOW_NANOS + bytes / BYTES_PER_NANO;
  }

  /**
   * Runs the reads at the same time, and returns when all have ended. The caller runs those that
   * the pool has not begun, so it never waits for a free thread, and may itself be one of the pool.
   */
  void runTogether(List<? extends Runnable> reads) {
    List<Once> tasks = reads.stream().map(Once::new).toList();
    tasks.stream().skip(1).forEach(pool::execute);
    tasks.forEach(Once::run);
  }

  /** Sets the heap for reading ahead, and takes it back at once if more is claimed. */
  public void limitHeap(long bytes) {
    heapBytes = bytes;
    if (!readingAhead.isEmpty() && claimedBytes() > bytes) {
      readingAhead.forEach(ReadAhead::dropWindow);
    }
  }

  /**
   * Returns the heap for a reader's window: an equal share, which the others make room for by
   * starting over. An eighth stays free, so that they need not do so whenever the state grows.
   */
  long claimHeap(ReadAhead reader) {
    if (readingAhead.add(reader)) {
      readingAhead.forEach(ReadAhead::dropWindow);
    }
    long usable = heapBytes / 8 * 7;
    return Math.min(usable / readingAhead.size(), usable - claimedBytes());
  }

  void releaseHeap(ReadAhead reader) {
    readingAhead.remove(reader);
  }

  /** The most heap that the open windows will take. */
  public long claimedBytes() {
    return readingAhead.stream().mapToLong(ReadAhead::claimedBytes).sum();
  }

  /** Runs on the first thread that calls it. Any other waits for its end. */
  private static final class Once implements Runnable {
    private @Nullable Runnable task;

    Once(Runnable task) {
      this.task = task;
    }

    @Override
    public synchronized void run() {
      Runnable first = task;
      task = null;
      if (first != null) {
        first.run();
      }
    }
  }
}
