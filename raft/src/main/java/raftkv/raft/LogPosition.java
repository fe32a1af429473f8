package raftkv.raft;

/**
 * A position in a log: an index and the term of the entry there. Indexes begin at 1; 0 is the
 * position before the first entry.
 */
public record LogPosition(long index, long term) {
  /** The position before the first entry. */
  public static final LogPosition ZERO = new LogPosition(0, 0);

  /** Checks the ranges. */
  public LogPosition {
    Check.that(index >= 0, "index is not negative");
    Check.that(term >= 0, "term is not negative");
  }

  /**
   * Whether a log that ends here is at least as up to date as one that ends at the other position
   * (Raft §5.4.1).
   */
  public boolean isAtLeastAsUpToDateAs(LogPosition other) {
    return term > other.term || (term == other.term && index >= other.index);
  }

  /** Whether no log can hold both positions: an index has one term, and terms never fall. */
  public boolean excludes(LogPosition other) {
    if (index == other.index) {
      return term != other.term;
    }
    return index < other.index ? term > other.term : term < other.term;
  }

  /** Whether this is {@link #ZERO}. */
  public boolean isZero() {
    return index == 0;
  }

  @Override
  public String toString() {
    return index + "@" + term;
  }
}
