package raftkv.cli.common;

/** The exit codes. */
public final class ExitCode {
  public static final int DONE = 0;

  /** The key was not found, or the condition was not met. */
  public static final int NOT_MET = 1;

  public static final int USAGE = 2;

  /** The cluster is unavailable. A write was not applied. */
  public static final int UNAVAILABLE = 3;

  /** It is unknown whether the write was applied. */
  public static final int UNKNOWN = 4;

  /** The request was refused and would be refused again. */
  public static final int REFUSED = 5;

  private ExitCode() {}

  /** Returns the more severe of two codes, for calls with several requests. */
  public static int worse(int one, int other) {
    return Math.max(one, other);
  }
}
