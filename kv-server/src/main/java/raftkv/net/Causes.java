package raftkv.net;

/** Unwraps the exceptions of the network stack. */
public final class Causes {

  private Causes() {}

  /** The root cause. For TLS, this is the one that names the certificate at fault. */
  public static Throwable innermost(Throwable failure) {
    Throwable innermost = failure;
    while (innermost.getCause() != null) {
      innermost = innermost.getCause();
    }
    return innermost;
  }
}
