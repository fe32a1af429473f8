package raftkv.ports;

import raftkv.raft.Check;
import raftkv.raft.LogPosition;

/**
 * Asks a peer for lost log entries: "if your log contains the anchor, send me its entries from
 * {@code fromIndex} up to the anchor" (safety rule 6.2).
 *
 * @param anchor a position that is intact in the asking node's log, after all lost entries
 * @param fromIndex the first index asked for, at most the anchor's
 * @param wantsSnapshot whether the peer should offer the snapshot that its last answer named
 */
public record LogQuestion(LogPosition anchor, long fromIndex, boolean wantsSnapshot) {
  public LogQuestion {
    Check.that(
        fromIndex >= 1 && fromIndex <= anchor.index(),
        "fromIndex is between 1 and the anchor's index");
  }

  /** Asks for entries only. */
  public LogQuestion(LogPosition anchor, long fromIndex) {
    this(anchor, fromIndex, false);
  }

  /** The same question, which also asks the peer to offer the snapshot that it has named. */
  public LogQuestion wantingSnapshot() {
    return new LogQuestion(anchor, fromIndex, true);
  }
}
