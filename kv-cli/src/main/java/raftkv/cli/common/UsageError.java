package raftkv.cli.common;

/** An error of the user, such as conflicting options. The sentence is shown to the user. */
public final class UsageError extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UsageError(String sentence) {
    super(sentence);
  }
}
