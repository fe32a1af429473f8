package raftkv.errors;

/** Describes exceptions from the JDK and libraries, which do not always have a message. */
public final class Causes {

  private Causes() {}

  /** Returns the exception's message, or its class name if it has none. */
  public static String message(Throwable failure) {
    return hasMessage(failure)
        ? String.valueOf(failure.getMessage())
        : failure.getClass().getName();
  }

  /**
   * Returns the innermost message in the chain of causes, or the root cause's class name if there
   * is none. For TLS, this is the message that names the certificate at fault.
   */
  public static String rootMessage(Throwable failure) {
    Throwable described = failure;
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (hasMessage(cause) || !hasMessage(described)) {
        described = cause;
      }
    }
    return message(described);
  }

  private static boolean hasMessage(Throwable failure) {
    String message = failure.getMessage();
    return message != null && !message.isBlank();
  }
}
