package raftkv.monitoring.health;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The last report about each off-site copy. They are kept apart, so that neither a second archiver
 * nor a restart without {@code --copy-to} hides a copy. The status shows the one that is furthest
 * behind. A copy counts until the archiver is retired: silence ends no warning.
 *
 * @param all the most recently reported first. Retired ones stay, so that a member with an older
 *     report cannot bring them back
 */
public record BackupCopies(List<Copy> all) {
  public static final BackupCopies NONE = new BackupCopies(List.of());

  /** The id under which a node's file holds the only copy that an earlier release reported. */
  public static final long UNNAMED = 0;

  /** Beyond this, a retired copy is forgotten, or else the one that is least behind. */
  static final int MAX_COPIES = 8;

  /**
   * How long a reported index stays valid. The archiver's listing of the bucket is at most 40
   * seconds old, so the status never rests on one that is older than a minute.
   */
  static final Duration VALIDITY = Duration.ofSeconds(20);

  /**
   * One copy.
   *
   * @param index the last index that it restores; 0 if unknown
   * @param completeMillis it had every entry that was committed before this time; 0 if retired
   */
  public record Copy(long id, long index, long completeMillis, long reportedMillis) {}

  @Nullable Copy find(long id) {
    return all.stream().filter(copy -> copy.id == id).findFirst().orElse(null);
  }

  /** Adds a report, unless a later one about the same copy is known. */
  BackupCopies with(Copy report) {
    Copy known = find(report.id);
    if (known != null && known.reportedMillis >= report.reportedMillis) {
      return this;
    }
    List<Copy> next = new ArrayList<>(all);
    next.remove(known);
    next.add(report);
    if (next.size() > MAX_COPIES) {
      Comparator<Copy> retiredLast = Comparator.comparing(copy -> copy.completeMillis == 0);
      next.remove(Collections.max(next, retiredLast.thenComparingLong(Copy::completeMillis)));
    }
    next.sort(Comparator.comparingLong(Copy::reportedMillis).reversed());
    return new BackupCopies(List.copyOf(next));
  }

  BackupCopies map(UnaryOperator<Copy> change) {
    return new BackupCopies(all.stream().map(change).toList());
  }

  /** The copy that the status shows; null if none counts. */
  @Nullable Copy shown() {
    // A stored copy without an id may only repeat a named one.
    Comparator<Copy> namedFirst = Comparator.comparing(copy -> copy.id == UNNAMED);
    return all.stream()
        .filter(copy -> copy.completeMillis != 0)
        .min(namedFirst.thenComparingLong(Copy::completeMillis))
        .orElse(null);
  }
}
