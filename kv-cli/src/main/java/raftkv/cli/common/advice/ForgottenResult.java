package raftkv.cli.common.advice;

import raftkv.cli.common.ExitCode;
import raftkv.client.KvException;
import raftkv.client.session.Outcome;

/** What the error of a retry says about a write whose stored result was dropped. */
public final class ForgottenResult {
  private static final String SUCCEEDED = "succeeded";

  private ForgottenResult() {}

  /** Whether the write's condition is known to have failed. */
  static boolean isUnmet(KvException failure) {
    return "false".equals(failure.details().get(SUCCEEDED));
  }

  /** Returns the exit code of a write with a condition, given that of the reported failure. */
  public static int exitCode(KvException failure, int reported) {
    boolean isOpen =
        failure.outcome() == Outcome.APPLIED && !failure.details().containsKey(SUCCEEDED);
    return isOpen ? ExitCode.UNKNOWN : reported;
  }
}
