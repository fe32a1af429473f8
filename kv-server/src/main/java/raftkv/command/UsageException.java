package raftkv.command;

/**
 * An argument or option is unknown or invalid, or contradicts another one. The message is shown to
 * the user, and the exit code is 2.
 */
public final class UsageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UsageException(String message) {
    super(message, null, false, false);
  }

  /** Throws unless the condition holds. */
  public static void check(boolean condition, String message) {
    if (!condition) {
      throw new UsageException(message);
    }
  }
}
