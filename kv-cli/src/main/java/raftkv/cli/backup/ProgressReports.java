package raftkv.cli.backup;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Mark;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.ArchiveFault;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** Tells the cluster what can be restored, once a second and without holding up the log. */
final class ProgressReports {
  private static final long INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  /** One report fails whenever a member does, so only this many in a row get a warning. */
  private static final int FAILURES_TO_WARN = 3;

  private static final String REPORTS = "reports";

  private final ArchiveTail tail;
  private final ArchiveUpkeep upkeep;
  private final @Nullable OffSiteCopy copy;
  private final ArchiverLog log;
  private final ArchiverClock clock;

  /** The last report. At most one is in flight. */
  private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

  private int failures;
  private boolean restorable;
  private long sentNanos;

  ProgressReports(
      ArchiveTail tail,
      ArchiveUpkeep upkeep,
      @Nullable OffSiteCopy copy,
      ArchiverLog log,
      ArchiverClock clock) {
    this.tail = tail;
    this.upkeep = upkeep;
    this.copy = copy;
    this.log = log;
    this.clock = clock;
    this.sentNanos = clock.nanos() - INTERVAL_NANOS;
  }

  void sendIfDue(Archiver.Source member, boolean clocksDiffer) {
    Coverage range = upkeep.coverage();
    boolean continues = range.reachesLog() && range.lastIndex() >= tail.startIndex();
    Mark durable = tail.durable();
    long index = continues ? Math.max(range.lastIndex(), durable.index()) : range.lastIndex();
    if (continues && !restorable) {
      log.info(
          ("the archive is restorable up to index " + index)
              + (durable.hasTime() || clocksDiffer ? "" : ", and catching up"));
    }
    restorable = continues;
    if (index == 0 || clock.nanos() - sentNanos < INTERVAL_NANOS || !last.isDone()) {
      return;
    }
    sentNanos = clock.nanos();
    ArchiveRange.Builder details =
        ArchiveRange.newBuilder()
            .setFirstIndex(range.firstIndex())
            .setFirstMs(range.firstMillis())
            .setFault(range.fault());
    if (range.fault() != ArchiveFault.ARCHIVE_FAULT_DAMAGE && (clocksDiffer || !continues)) {
      details.setFault(
          continues ? ArchiveFault.ARCHIVE_FAULT_CLOCK : ArchiveFault.ARCHIVE_FAULT_GAP);
    }
    send(member, ReportBackupRequest.newBuilder().setArchiveIndex(index).setArchiveRange(details));
  }

  private void send(Archiver.Source member, ReportBackupRequest.Builder progress) {
    try {
      Futures.on(last);
      failures = 0;
    } catch (KvException failed) {
      if (++failures >= FAILURES_TO_WARN) {
        log.warn(REPORTS, "cannot report the archive's progress: " + failed.getMessage());
      }
    }
    if (copy != null) {
      progress.setCopyIndex(copy.endIndex()).setCopyId(copy.id());
    }
    last = member.cluster().report(member.endpoint(), progress.build());
  }
}
