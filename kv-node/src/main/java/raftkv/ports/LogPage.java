package raftkv.ports;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;

/** The answer to a {@link LogQuestion}. */
public sealed interface LogPage {
  /**
   * The log contains the anchor: the entries that were asked for.
   *
   * @param entries ascending, with gaps if the answering node's log is damaged too
   * @param nextIndex the first index of the next page; higher than the anchor if this is the last
   *     page
   */
  record Entries(List<LogEntry> entries, long nextIndex) implements LogPage {}

  /** The log does not contain the anchor. */
  record NoAnchor() implements LogPage {}

  /**
   * A snapshot covers the anchor or the entries that were asked for, so the log cannot answer.
   *
   * @param snapshot the last position of a snapshot after which the asking node's log may continue:
   *     the snapshot reaches the anchor, or the answering node's log contains the anchor. Null if
   *     there is no such snapshot
   */
  record Compacted(@Nullable LogPosition snapshot) implements LogPage {}

  /** There was no usable answer. The question is asked again later. */
  record Unanswered(String reason) implements LogPage {}
}
