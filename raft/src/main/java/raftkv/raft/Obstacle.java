package raftkv.raft;

/** What keeps a leader from admitting a learner or a wiped voter (safety rule 13.7). */
public enum Obstacle {
  /** It has not responded within an election timeout. */
  SILENT,
  /** It was not reached at its recorded address (safety rule 13.15). */
  WRONG_ADDRESS,
  /** It runs on an outdated volume or copy, and has yet to draw a new incarnation. */
  OLD_VOLUME,
  /** It lacks too much of the log. */
  CATCHING_UP,
  /** It reports that it could not lead: it is fenced, short of space, loading or stopping. */
  UNHEALTHY,
  /** Another change or a leadership transfer has to finish first (safety rule 13.3). */
  CHANGE_IN_PROGRESS,
  /** No majority of the resulting voters can commit. */
  NO_QUORUM,
  /** The number of voters would become even, and a second learner is about to catch up. */
  AWAITS_SECOND_LEARNER
}
