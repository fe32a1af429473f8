package raftkv.monitoring.health;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What is known about the cluster's backups. It is not replicated: members pass it on in the health
 * poll, and the newest version of each part wins. Times are in Unix milliseconds, and 0 for never.
 *
 * @param lastBackupMillis when the last backup was completed
 */
public record BackupStatus(
    long lastBackupMillis, MaxAge maxAge, Archive archive, BackupCopies copies) {
  public static final BackupStatus NONE =
      new BackupStatus(0, new MaxAge(0, 0), new Archive(0, 0, 0));

  /** A daily job may be two hours late. */
  static final Duration DEFAULT_MAX_AGE = Duration.ofHours(26);

  /** Longer than an election or a restart of the archiver. */
  static final Duration MAX_ARCHIVE_LAG = Duration.ofMinutes(1);

  /** A status without off-site copies. */
  public BackupStatus(long lastBackupMillis, MaxAge maxAge, Archive archive) {
    this(lastBackupMillis, maxAge, archive, BackupCopies.NONE);
  }

  /**
   * An operator's limit on the age of the last backup.
   *
   * @param millis 0 for no limit
   * @param setMillis when it was set; while this is 0, the default applies
   */
  public record MaxAge(long millis, long setMillis) {}

  /**
   * The archiver's last report.
   *
   * @param index the archive's last durable index; 0 if there is no archiver, or it was retired
   * @param completeMillis the archive has every entry that was committed before this time; 0 while
   *     a restored cluster waits for its first report
   */
  public record Archive(long index, long reportedMillis, long completeMillis, Range range) {
    public Archive(long index, long reportedMillis, long completeMillis) {
      this(index, reportedMillis, completeMillis, Range.UNKNOWN);
    }
  }

  /**
   * Where the archive's newest unbroken range begins. It is not saved, since the archiver repeats
   * it every second.
   *
   * @param firstIndex 0 if unknown
   */
  public record Range(long firstIndex, long firstMillis, Fault fault) {
    public static final Range UNKNOWN = new Range(0, 0, Fault.NONE);
  }

  /** Why an archive restores less than it should. */
  public enum Fault {
    NONE,
    GAP,
    DAMAGE,
    CLOCK
  }

  /** The status of a cluster that was just restored from an archived one, and needs an archiver. */
  public static BackupStatus restored(long archiveIndex, long nowMillis) {
    return new BackupStatus(0, NONE.maxAge, new Archive(archiveIndex, nowMillis, 0));
  }

  /** The status of a cluster that has one backup, from this time. */
  public static BackupStatus backedUp(long millis) {
    return new BackupStatus(millis, NONE.maxAge, NONE.archive);
  }

  /** The age of the last backup; null if none is known. */
  public @Nullable Duration backupAge(long nowMillis) {
    return lastBackupMillis == 0 ? null : between(lastBackupMillis, nowMillis);
  }

  /**
   * How far the archive is behind; null without an archiver.
   *
   * @param commitIndex the leader's; null if unknown
   */
  public @Nullable Duration archiveLag(long nowMillis, @Nullable Long commitIndex) {
    return archive.index == 0
        ? null
        : lag(archive.index, archive.completeMillis, nowMillis, commitIndex);
  }

  /** The same for the off-site copy; null without one. */
  public @Nullable Duration copyLag(long nowMillis, @Nullable Long commitIndex) {
    BackupCopies.Copy copy = copy();
    return copy == null ? null : lag(copy.index(), copy.completeMillis(), nowMillis, commitIndex);
  }

  /** The off-site copy that is furthest behind; null without one. */
  public BackupCopies.@Nullable Copy copy() {
    return copies.shown();
  }

  private static @Nullable Duration lag(
      long index, long completeMillis, long nowMillis, @Nullable Long commitIndex) {
    if (completeMillis == 0) {
      return null;
    }
    boolean hasEverything = commitIndex != null && index >= commitIndex;
    return hasEverything ? Duration.ZERO : between(completeMillis, nowMillis);
  }

  /** The limit on the last backup's age, if it is exceeded; else null. */
  @Nullable Duration exceededMaxAge(long nowMillis) {
    boolean isDefault = maxAge.setMillis == 0;
    Duration limit = isDefault ? DEFAULT_MAX_AGE : Duration.ofMillis(maxAge.millis);
    long since = lastBackupMillis == 0 ? maxAge.setMillis : lastBackupMillis;
    if (isDefault && archive.index != 0) {
      since = Math.max(since, archive.completeMillis);
    }
    boolean isExceeded = since != 0 && between(since, nowMillis).compareTo(limit) > 0;
    return isExceeded && !limit.isZero() ? limit : null;
  }

  /** How long the archiver has not reported; zero without an archiver. */
  Duration archiverSilence(long nowMillis) {
    return archive.index == 0 ? Duration.ZERO : between(archive.reportedMillis, nowMillis);
  }

  private static Duration between(long fromMillis, long toMillis) {
    return Duration.ofMillis(Math.max(0, toMillis - fromMillis));
  }
}
