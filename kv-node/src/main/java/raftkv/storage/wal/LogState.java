package raftkv.storage.wal;

import raftkv.raft.HardState;
import raftkv.raft.LogPosition;

/**
 * State that every header repeats, so that it survives the loss of a record (safety rule 6.3).
 *
 * @param hardState the hard state that applies from there on
 * @param last the position of the log's last entry, or the base if there is none
 * @param commitIndex a lower bound of the commit index for the next start, at most the last index
 */
record LogState(HardState hardState, LogPosition last, long commitIndex) {
  static final LogState BLANK = new LogState(HardState.BLANK, LogPosition.ZERO, 0);
}
