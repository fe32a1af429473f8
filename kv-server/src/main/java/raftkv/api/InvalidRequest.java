package raftkv.api;

/** A malformed request: the field at fault, and the reason in one sentence. */
public final class InvalidRequest extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String reason;
  private final String field;

  public InvalidRequest(String reason, String field, String sentence) {
    super(sentence, null, false, false);
    this.reason = reason;
    this.field = field;
  }

  /** Throws unless the condition holds. */
  public static void unless(boolean holds, String reason, String field, String sentence) {
    if (!holds) {
      throw new InvalidRequest(reason, field, sentence);
    }
  }

  /**
   * Throws if an unsigned number does not fit into a signed one. No index or sequence number is
   * that large.
   */
  public static void unlessNumber(long value, String field) {
    if (value < 0) {
      throw new InvalidRequest("NUMBER_OUT_OF_RANGE", field, field + " is out of range");
    }
  }

  String reason() {
    return reason;
  }

  String field() {
    return field;
  }

  String sentence() {
    return String.valueOf(getMessage());
  }
}
