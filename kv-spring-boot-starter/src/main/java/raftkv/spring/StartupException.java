package raftkv.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** A setting is wrong, or the cluster is unavailable. The text never contains the password. */
final class StartupException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String problem;
  private final String action;

  StartupException(String problem, String action) {
    this(problem, action, null);
  }

  StartupException(String problem, String action, @Nullable Throwable cause) {
    super(problem + "\n" + action, cause);
    this.problem = problem;
    this.action = action;
  }

  String problem() {
    return problem;
  }

  /** Replaces the stack trace with Spring Boot's "APPLICATION FAILED TO START" report. */
  static final class Analyzer extends AbstractFailureAnalyzer<StartupException> {
    @Override
    protected FailureAnalysis analyze(Throwable root, StartupException cause) {
      return new FailureAnalysis(cause.problem, cause.action, cause);
    }
  }
}
