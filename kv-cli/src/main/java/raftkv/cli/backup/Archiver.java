package raftkv.cli.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Block;
import raftkv.archive.FileName;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.cli.common.BackupReports;
import raftkv.cli.common.FileError;
import raftkv.cli.common.Futures;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.ArchiveFault;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Copies a cluster's log into an archive until it is stopped. It follows one member at a time, and
 * tries the next after any failure. Only if no member has the next entry does it leave a gap, and
 * continue at the cluster's current index. {@link ArchiveUpkeep} then finds that the log has no
 * base, and takes one.
 *
 * <p>An archiver serves one cluster. If that has been restored, it ends with {@link Restored}, and
 * its {@link #successor} begins a new archive in the same directory.
 */
public final class Archiver {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final Duration DISK_PAUSE = Duration.ofSeconds(1);

  /** A healthy member sends five messages a second. On a slow link, this limit doubles. */
  private static final long MIN_SILENCE_NANOS = Duration.ofSeconds(2).toNanos();

  private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(32).toNanos();

  /** Long enough to receive the writes that were acknowledged before the stop. */
  private static final long DRAIN_NANOS = Duration.ofMillis(700).toNanos();

  /** A gap is permanent, so a member that may still have the log gets this long to respond. */
  private static final long GAP_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

  /** If every member's clock differs, the archiver's own is wrong, and switching cannot help. */
  private static final long CLOCK_SWITCH_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * A restore continues at least 10^9 indexes after its source, which may be older than the
   * archive's end. Only a cluster that is this far ahead can have replaced the archive's.
   */
  private static final long RESTORED_LEAD = 500_000_000;

  private static final long REPORT_NANOS = Duration.ofSeconds(1).toNanos();
  private static final Set<String> DENIALS =
      Set.of(
          KvException.UNAUTHENTICATED,
          KvException.AUTH_FAILED,
          KvException.PERMISSION_DENIED,
          KvException.NOT_PERMITTED);
  private static final String MEMBERS = "members";
  private static final String DISK = "disk";
  private static final String REPORTS = "reports";
  private static final String CLOCK = "clock";

  private final ArchiveWriter writer;
  private final Settings settings;
  private final Supplier<Members> clusters;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private final ArchiveTail tail;
  private final ArchiveUpkeep upkeep;
  private final @Nullable OffSiteCopy copy;
  private volatile @Nullable Source source;
  private volatile @Nullable Long stopNanos;
  private volatile @Nullable Throwable upkeepFault;
  private volatile String clusterId = "";
  private @Nullable Follower follower;

  /** The members that are being tried. Looking them up can take seconds. */
  private @Nullable Members round;

  /** Why each member has failed since one last served, or since all were tried. */
  private final List<Failure> failures = new ArrayList<>();

  /** The index from which this run's log is contiguous. */
  private long startIndex;

  /** Whether to continue at the cluster's current index. */
  private boolean skipsAhead;

  /** Since when only members that lack the next entry have responded; else null. */
  private @Nullable Long compactedNanos;

  /** The last report. At most one is in flight. */
  private CompletableFuture<?> report = CompletableFuture.completedFuture(null);

  private int failedReports;
  private boolean wasServed;
  private boolean restorable;
  private int nextEndpoint;
  private long silenceNanos = MIN_SILENCE_NANOS;
  private long reportedNanos;
  private long clockSwitchNanos;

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
  record Source(Members cluster, int endpoint, String clusterId) {}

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

    Restored(String message) {
      super(message);
    }
  }

  /** A member cannot show that its log continues the archive. That counts as not having it. */
  private static final class Unconfirmed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Unconfirmed(long index) {
      super("it no longer knows the state hash at index " + index);
    }
  }

  /** Why a member did not serve. The cause is null if it was silent, or sent nonsense. */
  private record Failure(String endpoint, String text, @Nullable RuntimeException cause) {
    boolean is(String reason) {
      return cause instanceof KvException refused && refused.reason().equals(reason);
    }

    boolean lacksLog() {
      return is(KvException.COMPACTED) || cause instanceof Unconfirmed;
    }

    boolean isDenial() {
      return DENIALS.stream().anyMatch(this::is);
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
            : new OffSiteCopy(writer, target, upkeep, log, clock, () -> clusterId);
    this.reportedNanos = clock.nanos() - REPORT_NANOS;
    this.clockSwitchNanos = clock.nanos() - CLOCK_SWITCH_NANOS;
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
    Path aside = writer.moveAside(clusterId);
    log.warn(
        ("the cluster was restored: moved the old archive to " + aside)
            + ", and starting a new one. Delete the old one when you no longer need it");
    return new Archiver(writer, settings, clusters, clock, log);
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
      closeStream();
      thread.interrupt();
      awaitEnd(thread);
      if (copy != null) {
        copy.stop();
      }
    }
    log.info("stopped at index " + tail.durable().index());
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
    Segment written = tail.flush(clusterId);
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
    return at != null && (follower == null || clock.nanos() - at >= 0);
  }

  /** Tells the cluster what can be restored, once a second and without holding up the log. */
  private void report(boolean clocksDiffer) {
    Coverage range = upkeep.coverage();
    boolean continues = range.reachesLog() && range.lastIndex() >= startIndex;
    Mark durable = tail.durable();
    long index = continues ? Math.max(range.lastIndex(), durable.index()) : range.lastIndex();
    if (continues && !restorable) {
      log.info(
          ("the archive is restorable up to index " + index)
              + (durable.hasTime() || clocksDiffer ? "" : ", and catching up"));
    }
    restorable = continues;
    if (index == 0 || clock.nanos() - reportedNanos < REPORT_NANOS || !report.isDone()) {
      return;
    }
    reportedNanos = clock.nanos();
    ArchiveRange.Builder details =
        ArchiveRange.newBuilder()
            .setFirstIndex(range.firstIndex())
            .setFirstMs(range.firstMillis())
            .setFault(range.fault());
    if (range.fault() != ArchiveFault.ARCHIVE_FAULT_DAMAGE && (clocksDiffer || !continues)) {
      details.setFault(
          continues ? ArchiveFault.ARCHIVE_FAULT_CLOCK : ArchiveFault.ARCHIVE_FAULT_GAP);
    }
    ReportBackupRequest.Builder progress =
        ReportBackupRequest.newBuilder().setArchiveIndex(index).setArchiveRange(details);
    send((copy == null ? progress : progress.setCopyIndex(copy.endIndex())).build());
  }

  private void send(ReportBackupRequest progress) {
    try {
      Futures.on(report);
      failedReports = 0;
    } catch (KvException failed) {
      // One report fails whenever a member does.
      if (++failedReports >= 3) {
        log.warn(REPORTS, "cannot report the archive's progress: " + failed.getMessage());
      }
    }
    Source member = Objects.requireNonNull(source);
    report = member.cluster().report(member.endpoint(), progress);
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
    clusterId = archive.clusterId();
    List<Segment> segments = archive.log();
    try {
      if (!segments.isEmpty()) {
        tail.continueAfter(writer.lastEntries(segments.get(segments.size() - 1)));
        startIndex = tail.received().index();
      } else {
        skipGap(archive);
      }
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      resume();
    }
  }

  private void startAt(Mark mark) {
    tail.startAt(mark);
    startIndex = mark.index();
    skipsAhead = false;
  }

  /** Continues at the newest base if it is ahead of the log, or else at the current index. */
  private void skipGap(Archive archive) {
    int chains = archive.chains().size();
    Base newest = chains == 0 ? null : archive.chains().get(chains - 1).base();
    if (newest != null && newest.index() > tail.received().index()) {
      startAt(new Mark(newest.index(), newest.stateHash(), 0));
    } else {
      skipsAhead = true;
    }
  }

  /** Waits briefly for one message, or else makes one attempt to write or to connect. */
  public void step() throws InterruptedException {
    Follower current = follower;
    if (current == null) {
      connect();
      return;
    }
    Failure failure = current.receive();
    if (failure != null) {
      closeStream();
      onEnd(current, failure);
    } else if (tail.isDue() && !tryFlush()) {
      closeStream();
    }
  }

  /** No stream is open until the tail is written, so a full disk costs the cluster nothing. */
  private void connect() throws InterruptedException {
    if (!tryFlush()) {
      clock.sleep(DISK_PAUSE);
      return;
    }
    Members cluster = round == null || failures.isEmpty() ? clusters.get() : round;
    round = cluster;
    if (failures.size() >= cluster.endpoints().size()) {
      onNoMember();
      failures.clear();
    } else {
      int endpoint = nextEndpoint % cluster.endpoints().size();
      nextEndpoint = endpoint + 1;
      follower = new Follower(cluster, endpoint);
    }
  }

  private void closeStream() {
    if (follower != null) {
      follower.stream.close();
      follower = null;
    }
  }

  private void onEnd(Follower ended, Failure failure) throws InterruptedException {
    if (!ended.served) {
      failures.add(failure);
      return;
    }
    log.warn("lost " + failure.endpoint() + ": " + failure.text());
    if (ended.cluster.endpoints().size() == 1) {
      clock.sleep(PAUSE);
    }
  }

  private void onNoMember() throws InterruptedException {
    if (isLogGone()) {
      compactedNanos = null;
      log.warn(
          "no reachable member still has the log after index "
              + tail.received().index()
              + ": the archive will have a gap, and continue from a new base backup");
      try {
        skipGap(upkeep.scan(clusterId));
      } catch (IOException unreadable) {
        skipsAhead = true;
      }
      return;
    }
    List<Failure> responses =
        failures.stream().filter(failure -> !failure.is(CopyFailure.NOT_CONNECTED)).toList();
    if (!responses.isEmpty() && responses.stream().allMatch(this::isPermanent)) {
      Failure first =
          responses.stream()
              .filter(failure -> !(failure.cause() instanceof Restored))
              .findFirst()
              .orElseThrow(() -> new Restored(responses.get(0).text()));
      throw first.isDenial()
          ? Objects.requireNonNull(first.cause())
          : new WrongCluster(first.endpoint() + ": " + first.text());
    }
    List<String> reasons = failures.stream().map(f -> f.endpoint() + ": " + f.text()).toList();
    log.warn(MEMBERS, "no member serves the log, will retry: " + String.join("; ", reasons));
    clock.sleep(PAUSE);
  }

  private boolean isLogGone() {
    long compacted = failures.stream().filter(Failure::lacksLog).count();
    if (compacted == 0) {
      return false;
    }
    long now = clock.nanos();
    long since = Objects.requireNonNullElse(compactedNanos, now);
    compactedNanos = since;
    return compacted == failures.size() || now - since >= GAP_DELAY_NANOS;
  }

  /** During a rolling upgrade, the only members that can stream may be down for a moment. */
  private boolean isPermanent(Failure failure) {
    return failure.cause() instanceof WrongCluster
        || failure.isDenial()
        || (failure.cause() instanceof KvException refused
            && BackupReports.isUnsupported(refused)
            && !wasServed);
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

  /** Whether a restore from this archive, or from its off-site copy, has created the cluster. */
  private boolean hasRestored(String otherId) throws IOException {
    Path records = writer.directory().resolve(FileName.RESTORES);
    if (Files.isDirectory(records)) {
      try (Stream<Path> files = Files.list(records)) {
        if (files.anyMatch(
            file -> FileName.isRestoreOf(String.valueOf(file.getFileName()), otherId))) {
          return true;
        }
      }
    }
    CopyTarget target = settings.copyTo();
    return target != null && target.hasRestored(otherId);
  }

  private static WrongCluster otherHistory(long index) {
    return new WrongCluster(
        ("the cluster's history differs from the archive's at index " + index)
            + ". If the cluster was restored or reset, use a new directory");
  }

  /** One stream from one member. */
  private final class Follower {
    final Members cluster;
    final Members.Log stream;
    private final int endpoint;
    private final String address;
    private final MarkCheck marks;
    private long heardNanos = clock.nanos();
    private boolean begun;
    boolean served;

    Follower(Members cluster, int endpoint) {
      this.cluster = cluster;
      this.endpoint = endpoint;
      this.address = cluster.endpoints().get(endpoint);
      this.marks = new MarkCheck(clock, () -> Futures.orNull(cluster.wallMillis(endpoint)));
      this.stream = cluster.followLog(endpoint, skipsAhead ? 0 : tail.received().index());
    }

    /** Waits briefly for a message. Returns null if the stream goes on. */
    @Nullable Failure receive() throws InterruptedException {
      try {
        FollowLogResponse message = stream.next(POLL);
        if (message == null) {
          return clock.nanos() - heardNanos < silenceNanos ? null : silent();
        }
        Failure failure = begun ? accept(message) : begin(message);
        heardNanos = clock.nanos();
        return failure;
      } catch (WrongCluster | Unconfirmed wrong) {
        return new Failure(address, String.valueOf(wrong.getMessage()), wrong);
      } catch (KvException ended) {
        if (ended.reason().equals("FUTURE_INDEX")) {
          WrongCluster wrong = otherHistory(tail.received().index());
          return new Failure(address, String.valueOf(wrong.getMessage()), wrong);
        }
        String text =
            BackupReports.isUnsupported(ended)
                ? "it runs an older version, which cannot stream its log: upgrade it"
                : String.valueOf(ended.getMessage());
        return new Failure(address, text, ended);
      }
    }

    private Failure silent() {
      silenceNanos = Math.min(2 * silenceNanos, MAX_SILENCE_NANOS);
      return new Failure(address, "it does not respond", null);
    }

    private @Nullable Failure begin(FollowLogResponse first) throws InterruptedException {
      begun = true;
      if (!clusterId.isEmpty() && !clusterId.equals(first.getHeader().getClusterId())) {
        return refuseCluster();
      }
      clusterId = first.getHeader().getClusterId();
      Mark own = tail.received();
      if (first.getIndex() < own.index()) {
        throw otherHistory(own.index());
      } else if (skipsAhead) {
        startAt(new Mark(first.getIndex(), first.getStateHash(), 0));
      } else if (own.stateHash().isEmpty() || first.getStateHash().isEmpty()) {
        return compareLastEntries();
      } else if (!own.stateHash().equals(first.getStateHash())) {
        throw otherHistory(own.index());
      }
      return null;
    }

    /** Asks for the other cluster's index. Returns only if that fails. */
    private Failure refuseCluster() throws InterruptedException {
      try (Members.Log newest = cluster.followLog(endpoint, 0)) {
        FollowLogResponse now = newest.next(Duration.ofNanos(silenceNanos));
        if (now != null && !now.getHeader().getClusterId().equals(clusterId)) {
          if (now.getIndex() - tail.received().index() >= RESTORED_LEAD) {
            return refuseLaterCluster(now.getHeader().getClusterId());
          }
          requireCluster(clusterId, now.getHeader());
        }
        return silent();
      }
    }

    /**
     * Any migrated or restored cluster has high indexes. Returns only if the records are
     * unreadable.
     */
    private Failure refuseLaterCluster(String otherId) throws InterruptedException {
      try {
        if (settings.acceptsRestored() || hasRestored(otherId)) {
          throw new Restored("it belongs to a restored cluster");
        }
      } catch (IOException failed) {
        clock.sleep(DISK_PAUSE);
        return new Failure(
            address,
            ("it belongs to cluster " + otherId + ", and the records of restores cannot be read: ")
                + FileError.describe(failed),
            null);
      }
      throw new WrongCluster(
          ("it belongs to cluster " + otherId + ", and the archive to " + clusterId)
              + ". Check --endpoints. If that cluster has replaced the archive's, but was restored"
              + " from another source, start once with --accept-restored");
    }

    /**
     * An unknown hash is no match: two clusters that were restored alike have the same id. A member
     * knows only recent hashes, so after an outage it must send the archive's last entries again.
     */
    private @Nullable Failure compareLastEntries() throws InterruptedException {
      Block last = tail.lastEntries();
      if (last == null) {
        throw new Unconfirmed(tail.received().index());
      }
      ByteString sent = ByteString.EMPTY;
      try (Members.Log again = cluster.followLog(endpoint, last.previousIndex())) {
        for (long index = 0; index < last.mark().index(); ) {
          FollowLogResponse message = again.next(Duration.ofNanos(silenceNanos));
          if (message == null) {
            return silent();
          }
          sent = sent.concat(message.getEntries());
          index = message.getIndex();
        }
      }
      if (!sent.startsWith(last.entries())) {
        throw otherHistory(last.mark().index());
      }
      return null;
    }

    private @Nullable Failure accept(FollowLogResponse message) {
      Mark mark = new Mark(message.getIndex(), message.getStateHash(), message.getTimeMs());
      Block block = new Block(message.getEntries(), marks.confirm(mark));
      if (!block.follows(tail.received().index())) {
        return new Failure(address, "it sent entries out of order", null);
      }
      if (!served) {
        onServed();
      }
      if (mark.hasTime()) {
        silenceNanos = MIN_SILENCE_NANOS;
      }
      tail.add(block);
      report(marks.skewMillis() != 0);
      return mark.hasTime() && !block.mark().hasTime() ? onTimeLost() : null;
    }

    private void onServed() {
      served = true;
      wasServed = true;
      compactedNanos = null;
      failures.clear();
      source = new Source(cluster, endpoint, clusterId);
      log.clear(MEMBERS);
      log.info("following " + address + " after index " + tail.received().index());
      upkeep.wake();
    }

    /** Another member's clock may be right. */
    private @Nullable Failure onTimeLost() {
      long skew = marks.skewMillis();
      if (skew != 0) {
        log.warn(
            CLOCK,
            ("the clock of " + address + " is " + Math.abs(skew) + " ms ")
                + (skew > 0 ? "ahead of" : "behind")
                + " this machine's: until they agree, its writes can be restored only by index");
      }
      if (skew == 0 || clock.nanos() - clockSwitchNanos < CLOCK_SWITCH_NANOS) {
        return null;
      }
      clockSwitchNanos = clock.nanos();
      return new Failure(address, "its clock differs from this machine's", null);
    }
  }
}
