package raftkv.state.image;

import raftkv.ports.FormatLevel;
import raftkv.state.model.ByteReader;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ModelLimits;

/**
 * What the levels above 1 add to the first item of a captured state ({@link StateFormat}).
 *
 * @param start the index from which the history has every change
 * @param compacted the highest index at which a client asked for a compaction, 0 if none did
 * @param tickedMillis the sum of all lease ticks; 0 below level 3
 */
record ModelHead(
    int level,
    ModelLimits limits,
    long leases,
    long changes,
    long start,
    long compacted,
    long tickedMillis,
    AuthHead auth) {

  static ModelHead read(ByteReader reader, int level, long index) {
    ModelHead head =
        new ModelHead(
            level,
            ModelLimits.read(reader, level),
            reader.eightBytes(),
            reader.eightBytes(),
            reader.eightBytes(),
            reader.eightBytes(),
            FormatLevel.of(level).hasLeaseTicks() ? reader.eightBytes() : 0,
            AuthHead.read(reader, level, index));
    MalformedInput.unless(head.leases >= 0 && head.changes >= 0, "counts are negative");
    long maxCompacted = FormatLevel.of(level).hasCorrectedResults() ? index : head.start;
    MalformedInput.unless(head.tickedMillis >= 0, "the sum of the lease ticks is negative");
    boolean before = head.start >= 1 && head.start <= index && head.compacted <= maxCompacted;
    MalformedInput.unless(before && head.compacted >= 0, "the bounds of the history do not fit");
    return head;
  }

  /** The oldest index that can be read. */
  long oldest() {
    return Math.max(start, compacted);
  }
}
