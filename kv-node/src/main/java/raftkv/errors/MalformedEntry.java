package raftkv.errors;

/** These bytes cannot be decoded as a log entry by this version. */
public final class MalformedEntry extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /** Why bytes are malformed. */
  public enum Reason {
    /** The bytes are fewer or more than the entry needs. */
    LENGTH,
    /** The checksum is wrong: the entry is damaged. */
    CHECKSUM,
    /** The entry is intact, but its index or term is not positive. */
    RANGE,
    /** The entry is intact, but only a newer version knows its kind. */
    UNKNOWN_KIND
  }

  private final Reason reason;

  public MalformedEntry(Reason reason, String detail) {
    super(detail);
    this.reason = reason;
  }

  /** Distinguishes damage from an entry of a newer version. */
  public Reason reason() {
    return reason;
  }
}
