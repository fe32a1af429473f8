package raftkv.tls;

/** A key or certificate cannot be used, read or made. The message is one sentence for the user. */
public final class TlsFault extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean isTemporary;

  TlsFault(String sentence) {
    this(sentence, false);
  }

  TlsFault(String sentence, boolean isTemporary) {
    super(sentence);
    this.isTemporary = isTemporary;
  }

  /** Whether a certificate is not valid yet, so that the same files may work later. */
  public boolean isTemporary() {
    return isTemporary;
  }

  /** The message, never null. */
  public String sentence() {
    return String.valueOf(getMessage());
  }
}
