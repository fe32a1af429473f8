package raftkv.simulation;

import java.util.Collections;
import java.util.SortedSet;

/**
 * The worst that the damage of an episode may cost. The {@link Operator} judges the outcome by it,
 * and chooses no remedy by it.
 *
 * @param lostKeys the keys whose value has no intact copy on any disk
 */
record Harm(Cost cost, SortedSet<String> lostKeys) {
  static final Harm NONE = new Harm(Cost.NONE, Collections.emptySortedSet());

  /** What may be lost besides the keys, from least to most. */
  enum Cost {
    /** No value is lost, not even in the history. */
    NONE,
    /** The cluster recovers in place. */
    NO_RESTORE,
    /** The cluster may have to be restored from a data directory, which loses no other key. */
    RESTORE,
    /** A part of the only log, or the only checkpoint, is gone, and the writes in it. */
    WRITES
  }
}
