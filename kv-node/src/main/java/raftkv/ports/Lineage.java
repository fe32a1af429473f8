package raftkv.ports;

import java.util.List;
import raftkv.raft.LogPosition;

/**
 * What the sender of a snapshot remembers of the log that led to it. The receiver compares that
 * with its own log, to detect a fork (safety rule 5.12).
 *
 * @param landmarks the first and last committed position of each recent term
 * @param sampleIndex the committed index at which the receiver has said that it matches; 0 if there
 *     is none, or the sender has forgotten its entry there
 * @param sampleChecksum the checksum of the sender's entry at that index
 */
public record Lineage(List<LogPosition> landmarks, long sampleIndex, int sampleChecksum) {
  /** Nothing is known. */
  public static final Lineage NONE = new Lineage(List.of(), 0, 0);
}
