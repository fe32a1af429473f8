package raftkv.errors;

/**
 * Storage cannot be used, and the process must end. The message is one sentence for the operator
 * that names the file, the offset and the cause.
 */
public final class StorageFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ExitCode exitCode;

  public StorageFailure(ExitCode exitCode, String sentence) {
    super(sentence);
    this.exitCode = exitCode;
  }

  public StorageFailure(ExitCode exitCode, String sentence, Throwable cause) {
    super(sentence, cause);
    this.exitCode = exitCode;
  }

  /** The members' logs have forked, as the evidence shows (safety rule 5.12). */
  public static StorageFailure forked(String evidence) {
    return new StorageFailure(
        ExitCode.FORKED,
        "the cluster's history has forked: "
            + evidence
            + "; other members were probably started from older copies of their data, and this"
            + " directory may be the only copy of acknowledged writes: keep it, and see"
            + " \"Members were rolled back\" in recovery.md");
  }

  public ExitCode exitCode() {
    return exitCode;
  }
}
