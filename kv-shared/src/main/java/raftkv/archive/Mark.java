package raftkv.archive;

/**
 * What a node knew about an index when it sent the log.
 *
 * @param stateHash the hash of the state after the index, as 32 hex digits; empty if unknown
 * @param timeMillis the Unix time at which the index was the cluster's newest; 0 if unknown
 */
public record Mark(long index, String stateHash, long timeMillis) {
  public boolean hasTime() {
    return timeMillis != 0;
  }
}
