package raftkv.ports;

import java.util.Comparator;
import java.util.List;
import raftkv.errors.StorageFailure;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/**
 * The intact parts of a log that has lost durable entries by damage (safety rule 6.2).
 *
 * <p>A position is <em>certain</em> if no lost record can have replaced it. Any log that contains a
 * certain position equals this log up to that position (Log Matching, Raft §5.3). An entry is
 * therefore certain too if the next certain position has the same term.
 *
 * @param base the position before the first entry
 * @param last the end of the log according to the newest intact header; certain
 * @param positions all certain positions after the base, ascending; the entry itself may be lost
 * @param intact all certain entries, ascending, with gaps where entries are lost
 * @param doubtful intact entries that a lost record may have replaced, ascending
 * @param hardState the newest intact hard state
 * @param hardStateLost whether a newer hard state was durable and is lost (safety rule 6.3)
 * @param commitIndex an index that is known to be committed; there may be a higher one
 * @param store holds the intact and the doubtful entries
 */
public record LogFragments(
    LogPosition base,
    LogPosition last,
    List<LogSpan> positions,
    List<LogSpan> intact,
    List<LogSpan> doubtful,
    HardState hardState,
    boolean hardStateLost,
    long commitIndex,
    Store store) {
  /** The entries that are available to a repair. */
  public interface Store extends LogSource {
    /**
     * Adds entries from a peer. Blocks.
     *
     * @throws StorageFailure if they cannot be written
     */
    void add(List<LogEntry> entries);

    /** The stored entries that are not commands, in any order. Does not read the disk. */
    List<LogEntry> controlEntries();
  }

  /** Whether nothing that a node needs is lost, because a snapshot covers the damaged entries. */
  public boolean isWhole() {
    long entries =
        intact.stream().mapToLong(span -> span.lastIndex() - span.firstIndex() + 1).sum();
    return !hardStateLost && entries == last.index() - base.index();
  }

  /** Streams the certain entries. */
  public Iterable<LogEntry> entries() {
    return store.entries(intact);
  }

  /** The certain entries that are not commands, in ascending order. */
  public List<LogEntry> controlEntries() {
    return store.controlEntries().stream()
        .filter(entry -> intact.stream().anyMatch(span -> span.contains(entry.position())))
        .sorted(Comparator.comparingLong(LogEntry::index))
        .distinct()
        .toList();
  }
}
