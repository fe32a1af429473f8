// One thing: which member the log comes from, and where it continues after a failure.
package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Block;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.cli.common.BackupReports;
import raftkv.cli.common.Futures;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.client.LogStream;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Copies a cluster's log into an archive until it is stopped. It follows one member at a time, and
 * tries the next after any failure. Only if no member has the next entry does it leave a gap, and
 * continue at the cluster's current index. {@link ArchiveUpkeep} then finds that the log has no
 * base, and takes one.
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

  private final ArchiveWriter writer;
  private final Supplier<ClusterCalls> clusters;
  private final ArchiverLog log;
  private final ArchiveTail tail;
  private final ArchiveUpkeep upkeep;
  private volatile @Nullable Source source;
  private volatile @Nullable Long stopNanos;
  private volatile @Nullable Throwable upkeepFault;
  private String clusterId = "";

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
  private long reportedNanos = System.nanoTime() - REPORT_NANOS;

  /**
   * The options.
   *
   * @param keep the number of bases
   * @param baseTimeout for the transfer of one base
   */
  public record Settings(int keep, Duration baseEvery, Duration baseTimeout) {}

  /** The member that the log comes from. */
  public record Source(ClusterCalls cluster, int endpoint, String clusterId) {}

  /** A member cannot continue this archive, now or later. */
  public static final class WrongCluster extends RuntimeException {
    private static final long serialVersionUID = 1L;

    WrongCluster(String message) {
      super(message);
    }
  }

  /** Why a member did not serve. The cause is null if it was silent, or sent nonsense. */
  private record Failure(String endpoint, String text, @Nullable RuntimeException cause) {
    boolean is(String reason) {
      return cause instanceof KvException refused && refused.reason().equals(reason);
    }

    boolean isDenial() {
      return DENIALS.stream().anyMatch(this::is);
    }
  }

  public Archiver(
      ArchiveWriter writer, Settings settings, Supplier<ClusterCalls> clusters, ArchiverLog log) {
    this.writer = writer;
    this.clusters = clusters;
    this.log = log;
    this.tail = new ArchiveTail(writer);
    this.upkeep =
        new ArchiveUpkeep(
            writer,
            settings,
            log,
            () -> tail.durable().index(),
            () -> Objects.requireNonNull(source));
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
    try {
      while (stopNanos == null) {
        tryEachMember();
      }
    } catch (InterruptedException interrupted) {
      // The same as a stop.
    } finally {
      thread.interrupt();
      awaitEnd(thread);
    }
    tail.flush(clusterId);
    log.info("stopped at index " + tail.durable().index());
  }

  /** Can be called from any thread. */
  public void stop() {
    stopNanos = System.nanoTime() + DRAIN_NANOS;
  }

  /**
   * Called about once a second while the archive can be restored up to an index.
   *
   * @param timeMillis when that index was the cluster's newest; 0 while catching up
   */
  private void onRestorable(long index, long timeMillis) {
    if (!restorable) {
      log.info(
          "the archive is restorable up to index "
              + index
              + (timeMillis == 0 ? ", and catching up" : ""));
    }
    if (report.isDone()) {
      sendReport(Objects.requireNonNull(source), index);
    }
  }

  /** Tells the cluster's health monitoring, without holding up the log. */
  private void sendReport(Source member, long index) {
    try {
      Futures.on(report);
      failedReports = 0;
    } catch (KvException failed) {
      // One report fails whenever a member does.
      if (++failedReports >= 3) {
        log.warn(REPORTS, "cannot report the archive's progress: " + failed.getMessage());
      }
    }
    ReportBackupRequest progress = ReportBackupRequest.newBuilder().setArchiveIndex(index).build();
    report = member.cluster().reportBackup(member.endpoint(), progress, BackupReports.TIMEOUT);
  }

  private static void awaitEnd(Thread thread) {
    try {
      thread.join(Duration.ofSeconds(2).toMillis());
    } catch (InterruptedException again) {
      // It is a daemon, and its unfinished file is deleted at the next start.
    }
  }

  /** Continues after the last intact segment. */
  private void resume() throws IOException {
    Archive archive = upkeep.scan();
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
        continueAt(segments.get(segments.size() - 1).lastMark(), false);
      } else {
        skipGap(archive);
      }
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      resume();
    }
  }

  private void continueAt(Mark mark, boolean afterGap) {
    tail.continueAt(mark, afterGap);
    startIndex = mark.index();
    skipsAhead = false;
  }

  /** Continues at the newest base if it is ahead of the log, or else at the current index. */
  private void skipGap(Archive archive) {
    int chains = archive.chains().size();
    Base newest = chains == 0 ? null : archive.chains().get(chains - 1).base();
    if (newest != null && newest.index() > tail.received().index()) {
      continueAt(new Mark(newest.index(), newest.stateHash(), 0), true);
    } else {
      skipsAhead = true;
    }
  }

  private void tryEachMember() throws InterruptedException {
    ClusterCalls cluster = clusters.get();
    List<Failure> failures = new ArrayList<>();
    int endpoints = cluster.endpoints().size();
    while (failures.size() < endpoints && stopNanos == null) {
      int endpoint = nextEndpoint % endpoints;
      nextEndpoint = endpoint + 1;
      Follower follower = new Follower(cluster, endpoint);
      Failure failure = follower.follow();
      flushPatiently();
      if (follower.served) {
        if (failure != null) {
          log.warn("lost " + failure.endpoint() + ": " + failure.text());
        }
        Thread.sleep(endpoints == 1 ? PAUSE.toMillis() : 0);
        return;
      }
      if (failure != null) {
        failures.add(failure);
      }
    }
    if (stopNanos == null) {
      onNoMember(failures);
    }
  }

  private void onNoMember(List<Failure> failures) throws InterruptedException {
    if (isLogGone(failures)) {
      compactedNanos = null;
      log.warn(
          "no reachable member still has the log after index "
              + tail.received().index()
              + ": the archive will have a gap, and continue from a new base backup");
      try {
        skipGap(upkeep.scan());
      } catch (IOException unreadable) {
        skipsAhead = true;
      }
      return;
    }
    List<Failure> responses =
        failures.stream().filter(failure -> !failure.is(CopyFailure.NOT_CONNECTED)).toList();
    if (!responses.isEmpty() && responses.stream().allMatch(this::isPermanent)) {
      Failure first = responses.get(0);
      throw first.isDenial()
          ? Objects.requireNonNull(first.cause())
          : new WrongCluster(first.endpoint() + ": " + first.text());
    }
    List<String> reasons = failures.stream().map(f -> f.endpoint() + ": " + f.text()).toList();
    log.warn(MEMBERS, "no member serves the log, will retry: " + String.join("; ", reasons));
    Thread.sleep(PAUSE.toMillis());
  }

  private boolean isLogGone(List<Failure> failures) {
    long compacted = failures.stream().filter(f -> f.is(KvException.COMPACTED)).count();
    if (compacted == 0) {
      return false;
    }
    long now = System.nanoTime();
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

  /** No stream is open meanwhile, so a full disk costs the cluster nothing. */
  private void flushPatiently() throws InterruptedException {
    while (!tryFlush() && stopNanos == null) {
      Thread.sleep(DISK_PAUSE.toMillis());
    }
  }

  private boolean tryFlush() throws InterruptedException {
    try {
      tail.flush(clusterId);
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
              + ". A new or restored cluster needs a new directory; otherwise check --endpoints");
    }
  }

  private static WrongCluster otherHistory(long index) {
    return new WrongCluster(
        ("the cluster's history differs from the archive's at index " + index)
            + ". If the cluster was restored or reset, use a new directory");
  }

  /** One stream from one member. */
  private final class Follower {
    private final ClusterCalls cluster;
    private final int endpoint;
    private final String address;
    private boolean begun;
    boolean served;

    Follower(ClusterCalls cluster, int endpoint) {
      this.cluster = cluster;
      this.endpoint = endpoint;
      this.address = cluster.endpoints().get(endpoint);
    }

    /** Returns null if the archiver stops, or cannot write. */
    @Nullable Failure follow() throws InterruptedException {
      try (LogStream stream =
          cluster.followLog(endpoint, skipsAhead ? 0 : tail.received().index())) {
        return receive(stream);
      } catch (WrongCluster wrong) {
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

    private @Nullable Failure receive(LogStream stream) throws InterruptedException {
      long heardNanos = System.nanoTime();
      while (!isDrained()) {
        FollowLogResponse message = stream.next(POLL);
        if (message != null && !accept(message)) {
          return new Failure(address, "it sent entries out of order", null);
        }
        if (message == null && System.nanoTime() - heardNanos >= silenceNanos) {
          silenceNanos = Math.min(2 * silenceNanos, MAX_SILENCE_NANOS);
          return new Failure(address, "it does not respond", null);
        }
        if (tail.isDue() && !tryFlush()) {
          return null;
        }
        if (message != null) {
          heardNanos = System.nanoTime();
          report();
        }
      }
      return null;
    }

    private boolean isDrained() {
      if (upkeepFault != null) {
        throw new IllegalStateException("the archive's upkeep has failed", upkeepFault);
      }
      Long at = stopNanos;
      return at != null && System.nanoTime() - at >= 0;
    }

    private boolean accept(FollowLogResponse message) {
      Mark mark = new Mark(message.getIndex(), message.getStateHash(), message.getTimeMs());
      if (!begun) {
        begun = true;
        begin(message.getHeader(), mark);
        return true;
      }
      Block block = new Block(message.getEntries(), mark);
      if (!block.follows(tail.received().index())) {
        return false;
      }
      if (!served) {
        served = true;
        wasServed = true;
        compactedNanos = null;
        source = new Source(cluster, endpoint, clusterId);
        log.clear(MEMBERS);
        log.info("following " + address + " after index " + tail.received().index());
        upkeep.wake();
      }
      if (mark.hasTime()) {
        silenceNanos = MIN_SILENCE_NANOS;
      }
      tail.add(block);
      return true;
    }

    private void begin(ResponseHeader header, Mark mark) {
      requireCluster(clusterId, header);
      clusterId = header.getClusterId();
      Mark own = tail.received();
      if (mark.index() < own.index()) {
        throw otherHistory(own.index());
      } else if (skipsAhead) {
        continueAt(mark, true);
      } else if (!own.stateHash().isEmpty()
          && !mark.stateHash().isEmpty()
          && !own.stateHash().equals(mark.stateHash())) {
        throw otherHistory(own.index());
      }
    }

    private void report() {
      long chainEnd = upkeep.restorableIndex();
      boolean isRestorable = chainEnd > 0 && chainEnd >= startIndex;
      if (served && isRestorable && System.nanoTime() - reportedNanos >= REPORT_NANOS) {
        reportedNanos = System.nanoTime();
        Mark durable = tail.durable();
        onRestorable(Math.max(chainEnd, durable.index()), durable.timeMillis());
        restorable = true;
      }
      restorable &= isRestorable;
    }
  }
}
