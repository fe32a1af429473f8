package raftkv.monitoring;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Request;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;

/**
 * Responds to {@code /livez} and {@code /readyz}. As in etcd, each consists of named checks, which
 * a request can select by its path, skip with {@code ?exclude=NAME} and list with {@code ?verbose}.
 *
 * @param status null if the node is starting, or its loop does not respond
 */
record Probes(boolean isStarting, @Nullable NodeStatus status) {
  private enum Check {
    DATA_CORRUPTION,
    SERIALIZABLE_READ,
    LINEARIZABLE_READ,
    NON_LEARNER;

    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Unlike etcd's, our learners serve every request, so they pass {@code /readyz}. */
  private static final Map<String, List<Check>> PATHS =
      Map.of(
          "/livez", List.of(Check.SERIALIZABLE_READ),
          "/livez/serializable_read", List.of(Check.SERIALIZABLE_READ),
          "/readyz",
              List.of(Check.DATA_CORRUPTION, Check.SERIALIZABLE_READ, Check.LINEARIZABLE_READ),
          "/readyz/data_corruption", List.of(Check.DATA_CORRUPTION),
          "/readyz/serializable_read", List.of(Check.SERIALIZABLE_READ),
          "/readyz/linearizable_read", List.of(Check.LINEARIZABLE_READ),
          "/readyz/non_learner", List.of(Check.NON_LEARNER));

  static boolean serves(String path) {
    return PATHS.containsKey(path);
  }

  Answer answer(Request request) {
    boolean isLiveness = request.path().startsWith("/livez");
    StringBuilder details = new StringBuilder();
    String failure = "";
    for (Check check : PATHS.getOrDefault(request.path(), List.of())) {
      if (!request.hasParameter("exclude", check.word())) {
        String problem = isLiveness ? livenessProblem() : readinessProblem(check);
        String line = problem.isEmpty() ? "[+]%s ok\n" : "[-]%s failed: %s\n";
        details.append(String.format(Locale.ROOT, line, check.word(), problem));
        failure = failure.isEmpty() ? problem : failure;
      }
    }
    String summary = failure.isEmpty() ? success(request) : failure;
    boolean isVerbose = !request.parameter("verbose").isEmpty();
    return Answer.plain(failure.isEmpty() ? 200 : 503, isVerbose ? details + summary : summary);
  }

  /** A ready node still names its condition, such as a full disk. */
  private String success(Request request) {
    return request.path().equals("/readyz") && status != null && !status.condition().isHealthy()
        ? MonitoringPages.openCondition(status)
        : "ok";
  }

  /** A node that reads a long log at its start is alive, and must not be restarted for that. */
  private String livenessProblem() {
    return isStarting || status != null
        ? ""
        : "the node's loop has not answered for " + MonitoringPages.LOOP_SECONDS + " s";
  }

  /** Returns the empty string if the check passes. */
  private String readinessProblem(Check check) {
    if (status == null) {
      return isStarting ? "starting" : "the node's loop does not answer";
    }
    String condition = MonitoringPages.openCondition(status);
    MemberRole role = status.role();
    return switch (check) {
      case DATA_CORRUPTION -> status.fence() == null ? "" : condition;
      case SERIALIZABLE_READ ->
          status.isReady() || status.condition().allowsStaleReads() ? "" : condition;
      case LINEARIZABLE_READ -> status.isReady() ? "" : condition;
      case NON_LEARNER -> role == MemberRole.VOTER ? "" : "not a voter";
    };
  }
}
