package raftkv.pem;

/** A PEM file cannot be used. The message is one sentence for the user, and names the file. */
public final class PemException extends Exception {
  private static final long serialVersionUID = 1L;

  PemException(String sentence) {
    super(sentence);
  }

  /** The message, never null. */
  public String sentence() {
    return String.valueOf(getMessage());
  }
}
