package raftkv.raft;

import java.util.List;

/**
 * Reads a node's log for peers that have lost a part of theirs (safety rule 6.2), and to compare it
 * with theirs (safety rule 5.12). Used by the thread of the node, between the node's inputs.
 */
public final class LogReader {
  private final RaftLog log;

  private LogReader(RaftLog log) {
    this.log = log;
  }

  /** Returns a reader that always shows the node's current log. */
  public static LogReader of(RaftNode node) {
    return new LogReader(node.log());
  }

  /** The position in front of the first entry that the log still holds. */
  public LogPosition base() {
    return log.base();
  }

  /** Whether the log holds an entry of that term at that index, which is above the base. */
  public boolean holds(LogPosition position) {
    return position.index() > log.base().index() && log.contains(position);
  }

  /** The position from the base to the commit index that is nearest to that index. */
  public LogPosition committedNear(long index) {
    return log.committedNear(index);
  }

  /**
   * The first and last committed position of each recent term, in ascending order. Those before the
   * base are known only if this process has dropped them.
   */
  public List<LogPosition> landmarks() {
    return log.landmarks();
  }

  /** The entries of a range of the log that have the term of its first. */
  public LogSpan span(long fromIndex, long throughIndex) {
    return log.span(fromIndex, throughIndex);
  }

  /** Returns entries from the start of a range, or none if they are only in the log store. */
  public List<LogEntry> cached(long fromIndex, long throughIndex, long maxBytes) {
    return log.isCached(fromIndex) ? log.cached(fromIndex, throughIndex, maxBytes) : List.of();
  }
}
