package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node finds on its disk when it starts.
 *
 * @param hardState {@link HardState#BLANK} on a blank disk; with a term but without an incarnation,
 *     the node draws a new incarnation (safety rule 5.1)
 * @param snapshot the newest valid snapshot, or null
 * @param entries the log; its base is never after the snapshot, but often far before it
 * @param commitIndex a hint: an index known to have been committed, limited to the end of the log
 */
public record DurableState(
    HardState hardState, @Nullable SnapshotMeta snapshot, StoredLog entries, long commitIndex) {
  /** A blank disk. */
  public static final DurableState BLANK = new DurableState(HardState.BLANK, null, List.of(), 0);

  /** A log that begins right after the snapshot, or at index 1 without one. */
  public DurableState(
      HardState hardState,
      @Nullable SnapshotMeta snapshot,
      List<LogEntry> entries,
      long commitIndex) {
    this(
        hardState,
        snapshot == null ? LogPosition.ZERO : snapshot.lastIncluded(),
        snapshot,
        entries,
        commitIndex);
  }

  /** A log in memory that begins after that base. */
  public DurableState(
      HardState hardState,
      LogPosition base,
      @Nullable SnapshotMeta snapshot,
      List<LogEntry> entries,
      long commitIndex) {
    this(hardState, snapshot, new StoredLog.InMemory(base, entries), commitIndex);
  }

  /** The position before the log's first entry. */
  public LogPosition base() {
    return entries.base();
  }

  /** A copy with the whole log in memory. Only for logs that are known to be small. */
  public DurableState inMemory() {
    return new DurableState(hardState, base(), snapshot, entries.toList(), commitIndex);
  }
}
