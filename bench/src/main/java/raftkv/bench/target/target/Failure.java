package raftkv.bench.target;

/**
 * The failure of an operation.
 *
 * @param effect whether a put may have taken effect
 * @param words the reason for the report, equal for all failures of one kind
 */
public record Failure(Effect effect, String words) {
  /** Whether a failed put may have taken effect. */
  public enum Effect {
    /** The put had no effect and never will. */
    NONE,
    /** The fate of the put is unknown. */
    UNKNOWN
  }

  /** Creates a failure that leaves the fate of a put open. */
  public static Failure unknown(String words) {
    return new Failure(Effect.UNKNOWN, words);
  }

  /** Creates a failure of an operation that definitely had no effect. */
  public static Failure notApplied(String words) {
    return new Failure(Effect.NONE, words);
  }
}
