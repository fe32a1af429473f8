package raftkv.ports;

/** Which writes the log still has space for on its disk (safety rule 7.5). */
public enum LogCapacity {
  /** All writes. */
  FREE,
  /**
   * Only the reserve is left. It is for hard state, entries from a leader that has space, and
   * commands that free space.
   */
  RESERVE,
  /** Only hard state. */
  NONE
}
