package raftkv.monitoring.health;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import raftkv.monitoring.health.BackupCopies.Copy;
import raftkv.monitoring.health.BackupStatus.Archive;
import raftkv.monitoring.health.BackupStatus.Fault;
import raftkv.monitoring.health.BackupStatus.MaxAge;
import raftkv.monitoring.health.BackupStatus.Range;

/**
 * Keeps this node's {@link BackupStatus} up to date, from the reports of clients and from the other
 * members. Thread-safe. Only {@link #save} does I/O, and it holds no lock meanwhile.
 */
public final class BackupTracker {
  /** Times further in the future come from a wrong clock, and would hide a dead job. */
  static final long MAX_SKEW_MILLIS = 60_000;

  static final int MAX_SAMPLES = 4_096;

  private final LongSupplier wallMillis;

  /** For commit indexes that the leader reported, the last time at which it did. */
  private final TreeMap<Long, Long> samples = new TreeMap<>();

  private BackupStatus status = BackupStatus.NONE;
  private volatile Consumer<BackupStatus> store = unsaved -> {};

  BackupTracker(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
  }

  /**
   * Continues from the status before a restart.
   *
   * @param store is given the current status after each health check, on the checking thread
   */
  public synchronized void resume(BackupStatus saved, Consumer<BackupStatus> store) {
    this.status = saved;
    this.store = store;
  }

  /** The current status. After the clock was set back, times in the future become the present. */
  public synchronized BackupStatus status() {
    long now = wallMillis.getAsLong();
    Archive archive = status.archive();
    status =
        new BackupStatus(
            plausible(status.lastBackupMillis(), now),
            new MaxAge(status.maxAge().millis(), plausible(status.maxAge().setMillis(), now)),
            new Archive(
                archive.index(),
                plausible(archive.reportedMillis(), now),
                plausible(archive.completeMillis(), now),
                archive.range()),
            status.copies().map(copy -> current(copy, now)));
    return status;
  }

  /** Nobody knows what a bucket restores once its archiver has stopped listing it. */
  private static Copy current(Copy copy, long now) {
    boolean isValid = now - copy.reportedMillis() <= BackupCopies.VALIDITY.toMillis();
    return new Copy(
        copy.id(),
        isValid ? copy.index() : 0,
        plausible(copy.completeMillis(), now),
        plausible(copy.reportedMillis(), now));
  }

  private static long plausible(long millis, long now) {
    return millis > now + MAX_SKEW_MILLIS ? now : millis;
  }

  /** Records that a backup has just been completed. */
  public synchronized void backupCompleted() {
    BackupStatus old = status();
    long millis = Math.max(old.lastBackupMillis(), wallMillis.getAsLong());
    status = new BackupStatus(millis, old.maxAge(), old.archive(), old.copies());
  }

  /** Sets the limit on the last backup's age; 0 for none. */
  public synchronized void setMaxAge(long millis) {
    BackupStatus old = status();
    MaxAge maxAge = new MaxAge(millis, after(old.maxAge().setMillis()));
    status = new BackupStatus(old.lastBackupMillis(), maxAge, old.archive(), old.copies());
  }

  /** Records the archive's last restorable index; 0 retires the archiver and its copies. */
  public synchronized void archived(long index, Range range) {
    BackupStatus old = status();
    long reported = after(old.archive().reportedMillis());
    Map.Entry<Long, Long> covered = samples.floorEntry(index);
    long complete = covered == null ? 0 : covered.getValue();
    // An archive can lose its end. Otherwise, a lower index comes from a second archiver.
    if (complete == 0 || index >= old.archive().index() || range.fault() == Fault.NONE) {
      complete = Math.max(old.archive().completeMillis(), complete);
    }
    // Without any sample, a new archiver's lag counts from its first report.
    Archive archive =
        index == 0
            ? new Archive(0, reported, 0)
            : new Archive(index, reported, complete == 0 ? reported : complete, range);
    BackupCopies copies =
        index == 0 ? old.copies().map(copy -> new Copy(copy.id(), 0, 0, reported)) : old.copies();
    status = new BackupStatus(old.lastBackupMillis(), old.maxAge(), archive, copies);
  }

  /**
   * Records the last index that an off-site copy restores, after the archive's in the same report.
   *
   * @param index 0 while it is unknown
   */
  public synchronized void copied(long id, long index) {
    BackupStatus old = status();
    long reported = old.archive().reportedMillis();
    Copy known = old.copies().find(id);
    Copy before =
        known == null || known.completeMillis() == 0 ? new Copy(id, 0, reported, 0) : known;
    BackupCopies copies =
        old.copies().with(new Copy(id, index, completeMillis(index, before), reported));
    status = new BackupStatus(old.lastBackupMillis(), old.maxAge(), old.archive(), copies);
  }

  /**
   * When the first write after a copy's end was committed. That time goes back if the bucket loses
   * objects. An archiver that restarts without reaching the bucket does not change it.
   */
  private long completeMillis(long index, Copy before) {
    if (index == 0 || samples.isEmpty()) {
      return before.completeMillis();
    }
    Map.Entry<Long, Long> covered = samples.floorEntry(index);
    if (covered == null) {
      return Math.min(before.completeMillis(), samples.firstEntry().getValue());
    }
    boolean hasKeptAll = before.index() != 0 && index >= before.index();
    return hasKeptAll ? Math.max(before.completeMillis(), covered.getValue()) : covered.getValue();
  }

  /** A change must win over the version that it replaces, even if that came from a faster clock. */
  private long after(long millis) {
    return Math.max(wallMillis.getAsLong(), millis + 1);
  }

  /** Records the leader's commit index. Older samples get sparser, so that all ages are covered. */
  synchronized void sample(long commitIndex) {
    samples.put(commitIndex, wallMillis.getAsLong());
    if (samples.size() > MAX_SAMPLES) {
      var indexes = samples.keySet().iterator();
      for (int i = 0; i < MAX_SAMPLES / 4; i++) {
        indexes.next();
        indexes.next();
        indexes.remove();
      }
    }
  }

  synchronized int sampleCount() {
    return samples.size();
  }

  /** Adopts the parts of another member's status that are newer. */
  synchronized void merge(BackupStatus other) {
    BackupStatus own = status();
    BackupCopies copies = own.copies();
    for (Copy copy : other.copies().all()) {
      copies = isNewer(copy.reportedMillis(), 0) ? copies.with(copy) : copies;
    }
    status =
        new BackupStatus(
            (isNewer(other.lastBackupMillis(), own.lastBackupMillis()) ? other : own)
                .lastBackupMillis(),
            (isNewer(other.maxAge().setMillis(), own.maxAge().setMillis()) ? other : own).maxAge(),
            (isNewer(other.archive().reportedMillis(), own.archive().reportedMillis())
                    ? other
                    : own)
                .archive(),
            copies);
  }

  private boolean isNewer(long otherMillis, long ownMillis) {
    return otherMillis > ownMillis && otherMillis <= wallMillis.getAsLong() + MAX_SKEW_MILLIS;
  }

  void save() {
    store.accept(status());
  }
}
