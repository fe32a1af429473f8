package raftkv.e2e.archive;

import java.time.Duration;
import raftkv.monitoring.health.BackupCopies;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.BackupTracker;
import raftkv.monitoring.health.Trackers;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** What {@code kv-cli status} says about the off-site copy, from a node's real tracker. */
final class ModelStatus {
  private final Site site;
  private BackupTracker tracker;

  ModelStatus(Site site) {
    this.site = site;
    this.tracker = Trackers.withClock(() -> site.now);
  }

  /** Precedes each write, and each question. */
  void poll() {
    Trackers.sample(tracker, site.cluster.lastIndex());
  }

  void onReport(ReportBackupRequest report) {
    poll();
    tracker.archived(report.getArchiveIndex(), BackupStatus.Range.UNKNOWN);
    if (report.hasCopyIndex()) {
      tracker.copied(report.getCopyId(), report.getCopyIndex());
    }
  }

  /** The nodes start again with what they knew, even if the cluster's history has changed. */
  void restart() {
    BackupStatus known = tracker.status();
    tracker = Trackers.withClock(() -> site.now);
    tracker.resume(known, unsaved -> {});
  }

  /** What {@code kv-cli backup-alerts --retire-archiver} does. */
  void retireArchiver() {
    tracker.archived(0, BackupStatus.Range.UNKNOWN);
  }

  Duration lag() {
    poll();
    Duration lag = tracker.status().copyLag(site.now, site.cluster.lastIndex());
    return lag == null ? Duration.ZERO : lag;
  }

  /**
   * The index that a restore must reach: the one that the status names, and every write that is
   * older than the lag. 0 if the status says that no copy is known.
   */
  long promisedIndex() {
    BackupCopies.Copy copy = tracker.status().copy();
    if (copy == null || copy.index() == 0) {
      return 0;
    }
    long index = copy.index();
    long completeMillis = site.now - lag().toMillis();
    while (site.cluster.millisAt(index + 1) < completeMillis) {
      index++;
    }
    return index;
  }
}
