package raftkv.cli.backup;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.cli.backup.RestoreRecords.Restore;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Copies a cluster's log into an archive until it is stopped. It follows one member at a time, and
 * tries the next after any failure. Only if no member has the next entry does it leave a gap, and
 * continue at the cluster's current index. {@link ArchiveUpkeep} then finds that the log has no
 * base, and takes one.
 *
 * <p>An archiver serves one cluster. If that has been restored, it completes the off-site copy, and
 * ends with {@link Restored}. Its {@link #successor} begins a new archive in the same directory.
 */
public final class Archiver {
  private static final Duration COPY_POLL = Duration.ofMillis(100);
  private static final Duration DISK_PAUSE = Duration.ofSeconds(1);

  /** Long enough to receive the writes that were acknowledged before the stop. */
  private static final long DRAIN_NANOS = Duration.ofMillis(700).toNanos();

  private static final String DISK = "disk";

  private final ArchiveWriter writer;
  private final Settings settings;
  private final Supplier<Members> clusters;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private final ArchiveTail tail;
  private final ArchiveUpkeep upkeep;
  private final @Nullable OffSiteCopy copy;
  private final RestoreRecords restores;
  private final ProgressReports reports;
  private final Failover failover;
  private final LogFollower follower;
  private volatile @Nullable Source source;
  private volatile @Nullable Long stopNanos;
  private volatile @Nullable Throwable upkeepFault;

  /** Set once the cluster is known to be restored, while the copy uploads what it lacks. */
  private @Nullable Restored restored;

  /**
   * The options.
   *
   * @param keep the number of bases
   * @param baseTimeout for the transfer of one base
   * @param mergeFiles how many small segments make a merged one
   * @param copyTo null without an off-site copy
   * @param acceptsRestored whether to follow a restored cluster without a record of its restore
   */
  public record Settings(
      int keep,
      Duration baseEvery,
      Duration baseTimeout,
      int mergeFiles,
      @Nullable CopyTarget copyTo,
      boolean acceptsRestored) {}

  /** The member that the log comes from. */
  record Source(Members cluster, int endpoint, String clusterId) {
    Members.Log followLog(long afterIndex) {
      return cluster.followLog(endpoint, afterIndex);
    }
  }

  /** A member cannot continue this archive, now or later. */
  public static sealed class WrongCluster extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WrongCluster(String message) {
      super(message);
    }
  }

  /** The members belong to a cluster that has replaced the archive's. */
  public static final class Restored extends WrongCluster {
    private static final long serialVersionUID = 1L;

    /** The index of the state that was restored; null if it is unknown. */
    private final @Nullable Long index;

    Restored(@Nullable Long index) {
      super("it belongs to a restored cluster");
      this.index = index;
    }
  }

  /** Prepares an archiver that logs to {@code err}. */
  public Archiver(
      ArchiveWriter writer,
      Settings settings,
      Supplier<Members> clusters,
      ArchiverClock clock,
      PrintStream err) {
    this(writer, settings, clusters, clock, new ArchiverLog(err, clock));
  }

  private Archiver(
      ArchiveWriter writer,
      Settings settings,
      Supplier<Members> clusters,
      ArchiverClock clock,
      ArchiverLog log) {
    this.writer = writer;
    this.settings = settings;
    this.clusters = clusters;
    this.clock = clock;
    this.log = log;
    this.tail = new ArchiveTail(writer, clock);
    this.upkeep =
        new ArchiveUpkeep(
            writer,
            settings,
            log,
            clock,
            () -> tail.durable().index(),
            () -> Objects.requireNonNull(source));
    CopyTarget target = settings.copyTo();
    this.copy =
        target == null
            ? null
            : new OffSiteCopy(writer, target, upkeep, log, clock, tail::clusterId, () -> source);
    this.restores = new RestoreRecords(writer, target);
    this.reports = new ProgressReports(tail, upkeep, copy, log, clock);
    this.failover = new Failover(clusters, log, clock);
    this.follower = new LogFollower(tail, new Events(), log, clock);
  }

  /** For a caller that runs {@link #step} and the upkeep's passes itself. */
  public ArchiveUpkeep upkeep() {
    return upkeep;
  }

  /** The same for the passes of the off-site copy; null without one. */
  public @Nullable OffSiteCopy copy() {
    return copy;
  }

  /** After {@link Restored}: moves the archive aside, and returns the new cluster's archiver. */
  public Archiver successor() throws IOException {
    Archive old = upkeep.scan(tail.clusterId());
    warnOfLostWrites(Objects.requireNonNull(restored).index, old.highestIndex());
    if (copy != null) {
      copy.warnOfMissing(ArchiveUpkeep.filesOf(old), "the old archive has: do not delete it yet");
    }
    Path aside = writer.moveAside(tail.clusterId());
    log.warn(
        ("the cluster was restored: moved the old archive to " + aside)
            + ", and starting a new one. Delete the old one when you no longer need it");
    return new Archiver(writer, settings, clusters, clock, log);
  }

  private void warnOfLostWrites(@Nullable Long restoredIndex, long lastIndex) {
    if (restoredIndex == null) {
      log.warn(
          ("the old archive ends at index " + lastIndex + ". If the restore has printed a lower")
              + " index, the new cluster lacks the writes after that");
    } else if (restoredIndex < lastIndex) {
      log.warn(
          ("the restored cluster lacks indexes " + (restoredIndex + 1) + " to " + lastIndex)
              + ", which the old archive has");
    }
  }

  /**
   * Runs until {@link #stop} or an interrupt.
   *
   * @throws IOException if the archive cannot be read at the start, or written at the end
   * @throws WrongCluster if the members belong to another cluster, or cannot stream their log
   * @throws KvException if they deny access
   */
  public void run() throws IOException {
    resume();
    Thread thread = new Thread(upkeep, "kv-cli-upkeep");
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((ended, fault) -> upkeepFault = fault);
    thread.start();
    if (copy != null) {
      copy.start();
    }
    try {
      follow();
      flush();
    } finally {
      follower.close();
      thread.interrupt();
      awaitEnd(thread);
      if (copy != null) {
        stopCopy(copy);
      }
    }
    log.info("stopped at index " + tail.durable().index());
  }

  /** The operator may be about to discard the directory. After a restore, the successor warns. */
  private void stopCopy(OffSiteCopy running) {
    running.stop();
    try {
      if (restored == null) {
        Archive archive = upkeep.scan(tail.clusterId());
        running.warnOfMissing(ArchiveUpkeep.filesOf(archive), "are in " + writer.directory());
      }
    } catch (IOException unreadable) {
      log.warn("cannot compare the off-site copy with " + upkeep.describe(unreadable));
    }
  }

  private void follow() {
    try {
      while (!isDrained()) {
        step();
      }
    } catch (InterruptedException interrupted) {
      // The same as a stop.
    }
  }

  private void flush() throws IOException {
    Segment written = tail.flush();
    if (written != null && copy != null) {
      copy.onWritten(written);
    }
  }

  /** Can be called from any thread. */
  public void stop() {
    stopNanos = clock.nanos() + DRAIN_NANOS;
  }

  private boolean isDrained() {
    if (upkeepFault != null) {
      throw new IllegalStateException("the archive's upkeep has failed", upkeepFault);
    }
    Long at = stopNanos;
    return at != null && (!follower.isOpen() || clock.nanos() - at >= 0);
  }

  private static void awaitEnd(Thread thread) {
    try {
      thread.join(Duration.ofSeconds(2).toMillis());
    } catch (InterruptedException again) {
      // It is a daemon, and its unfinished file is deleted at the next start.
    }
  }

  /** Reads the directory, to continue after the last intact segment. Precedes the first step. */
  public void resume() throws IOException {
    Archive archive = upkeep.scan("");
    for (Problem problem : archive.problems()) {
      if (problem.kind() == Problem.Kind.NEWER_FORMAT
          || problem.kind() == Problem.Kind.UNREADABLE) {
        throw new IOException(problem.message());
      }
    }
    tail.belongTo(archive.clusterId());
    List<Segment> segments = archive.log();
    try {
      if (!segments.isEmpty()) {
        tail.continueAfter(writer.lastEntries(segments.getLast()));
      } else {
        skipGap(archive);
      }
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      resume();
    }
  }

  /** Continues at the newest base if it is ahead of the log, or else at the current index. */
  private void skipGap(Archive archive) {
    int chains = archive.chains().size();
    Base newest = chains == 0 ? null : archive.chains().get(chains - 1).base();
    if (newest != null && newest.index() > tail.received().index()) {
      tail.startAt(new Mark(newest.index(), newest.stateHash(), 0));
    } else {
      tail.skipAhead();
    }
  }

  /** Waits briefly for one message, or else makes one attempt to write or to connect. */
  public void step() throws InterruptedException {
    if (restored != null) {
      awaitCopy(restored);
      return;
    } else if (!follower.isOpen()) {
      connect();
      return;
    }
    Failover.Failure failure = follower.receive();
    if (failure != null) {
      failover.onFailure(failure);
    } else if (tail.isDue() && !tryFlush()) {
      follower.close();
    }
  }

  /** No stream is open until the tail is written, so a full disk costs the cluster nothing. */
  private void connect() throws InterruptedException {
    if (!tryFlush()) {
      clock.sleep(DISK_PAUSE);
      return;
    }
    Source member = failover.next(tail.clusterId());
    if (member != null) {
      follower.open(member);
    } else {
      onNoMember();
    }
  }

  private void onNoMember() throws InterruptedException {
    try {
      if (failover.endRound()) {
        leaveGap();
      }
    } catch (Restored found) {
      restored = found;
      if (copy != null) {
        log.info("the cluster was restored: completing the off-site copy of the old archive");
        copy.finish();
      }
    }
  }

  private void awaitCopy(Restored found) throws InterruptedException {
    if (copy == null || !copy.pollFinishing()) {
      throw found;
    }
    clock.sleep(COPY_POLL);
  }

  private void leaveGap() {
    log.warn(
        "no reachable member still has the log after index "
            + tail.received().index()
            + ": the archive will have a gap, and continue from a new base backup");
    try {
      skipGap(upkeep.scan(tail.clusterId()));
    } catch (IOException unreadable) {
      tail.skipAhead();
    }
  }

  private boolean tryFlush() throws InterruptedException {
    try {
      flush();
    } catch (IOException failed) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      log.warn(
          DISK,
          ("cannot write to " + upkeep.describe(failed))
              + ("; the archive ends at index " + tail.durable().index())
              + " until that is fixed. Retrying every second; the cluster is not affected");
      upkeep.freeSpace();
      return false;
    }
    if (log.clear(DISK)) {
      log.info("writing to " + writer.directory() + " works again");
    }
    return true;
  }

  static void requireCluster(String clusterId, ResponseHeader header) {
    if (!clusterId.isEmpty() && !clusterId.equals(header.getClusterId())) {
      throw new WrongCluster(
          ("it belongs to cluster " + header.getClusterId() + ", and the archive to " + clusterId)
              + ". Check --endpoints. A cluster that was not restored above the archive's indexes"
              + " needs a new directory");
    }
  }

  private final class Events implements LogFollower.Listener {
    @Override
    public @Nullable Restore restoreOf(String clusterId) throws IOException {
      return settings.acceptsRestored() ? new Restore(null) : restores.find(clusterId);
    }

    @Override
    public void onServed(Source member) {
      boolean isFirst = source == null;
      source = member;
      failover.onServed();
      upkeep.wake();
      if (isFirst && copy != null) {
        copy.onFirstMember();
      }
    }

    @Override
    public void onBlock(Source member, boolean clocksDiffer) {
      reports.sendIfDue(member, clocksDiffer);
    }
  }
}
