package raftkv.cli.common.advice;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Conditions;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Excerpt;
import raftkv.cli.common.output.Format;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Terminal;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;

/** Reports a failed request: what failed, why, and what the user can do. Returns the exit code. */
public final class FailureReporter {
  private static final String MEMBER_COMMAND = "member";

  /** Their errors quote no stored data, and need their whole explanation. */
  private static final Set<String> UNABRIDGED = Set.of(MEMBER_COMMAND, "auth");

  /** The commands that read one state in several requests. */
  private static final Set<String> PAGED = Set.of("list", "export");

  private final RootCommand root;

  public FailureReporter(RootCommand root) {
    this.root = root;
  }

  /** Reports a failed request. */
  public int report(String what, KvException failure) {
    String ifUnknown =
        switch (what) {
          case MEMBER_COMMAND, "auth" -> "repeat the command, which is safe";
          case "user", "role" -> "check with 'kv-cli " + what + " get', and repeat it if necessary";
          default -> unknown(failure.requestId());
        };
    return report(what, failure, ifUnknown);
  }

  /**
   * Reports a failed request with its own advice.
   *
   * @param ifUnknown the advice if the outcome is unknown
   */
  public int report(String what, KvException failure, String ifUnknown) {
    if (root.format() == Format.JSON) {
      root.terminal().out().println(new Json().with("error", json(failure)));
    }
    return reportOnStderr(what, failure, ifUnknown);
  }

  /** Reports a failed request on stderr only, for commands whose stdout contains data. */
  public int reportOnStderr(String what, KvException failure) {
    return reportOnStderr(what, failure, unknown(failure.requestId()));
  }

  /** Reports why a node is missing from the view, if TLS is the cause. Returns whether it is. */
  public boolean reportTlsFailure(String what, ClusterView view) {
    KvException failure = view.tlsFailure();
    if (failure != null) {
      reportOnStderr(what, failure);
    }
    return failure != null;
  }

  /** Reports why no node has returned its status. */
  public int reportSilence(String what, ClusterView view) {
    if (view.lacksQuorumToLogIn()) {
      Terminal terminal = root.terminal();
      terminal.message("kv-cli: " + what + ": failed: NO_LEADER, cannot log in without a quorum");
      terminal.message(
          "  Hint: a node's status page and /metrics show the details without a login");
      reportTlsFailure(what, view);
    } else if (!reportTlsFailure(what, view)) {
      reportOnStderr(what, view.failures().get(0));
    }
    return ExitCode.UNAVAILABLE;
  }

  private int reportOnStderr(String what, KvException failure, String ifUnknown) {
    Terminal terminal = root.terminal();
    boolean isWhole = UNABRIDGED.contains(what) || failure.tlsProblem() != null;
    String why = isWhole ? why(failure) : Excerpt.of(why(failure));
    terminal.message("kv-cli: " + Excerpt.of(what) + ": " + verdict(failure) + ": " + why);
    boolean lostItsState = PAGED.contains(what) && failure.reason().equals(KvException.COMPACTED);
    String now = lostItsState ? ifStateIsLost(failure) : whatNow(failure, ifUnknown);
    if (!now.isEmpty()) {
      terminal.message("  Hint: " + now);
    }
    return codeOf(failure);
  }

  private static String ifStateIsLost(KvException failure) {
    return ("the history starts at index "
            + failure.oldestIndex()
            + ", after the state being read;")
        + " repeat the command, and drop any --at. If it fails again, write the output to a file, or use"
        + " a longer prefix. 'kv-cli limits' can keep more history, but not in a full store: then"
        + " raise KV_HEAP, or use 'kv-cli backup' and 'kv-server extract'";
  }

  static int codeOf(KvException failure) {
    if (failure.outcome() == Outcome.UNKNOWN) {
      return ExitCode.UNKNOWN;
    }
    if (failure.outcome() == Outcome.APPLIED) {
      return ForgottenResult.isUnmet(failure) ? ExitCode.NOT_MET : ExitCode.DONE;
    }
    if (failure.reason().equals(KvException.MEMBERS_CHANGED)) {
      return ExitCode.NOT_MET;
    }
    AuthRefusal refusal = AuthRefusal.of(failure);
    if (refusal != null) {
      return refusal.exitCode();
    }
    boolean temporary =
        failure.isTransient() || Set.of("DISK_FULL", "STORE_FULL").contains(failure.reason());
    return temporary ? ExitCode.UNAVAILABLE : ExitCode.REFUSED;
  }

  private static Json json(KvException failure) {
    Json json =
        new Json()
            .with("reason", failure.reason())
            .with("outcome", failure.outcome().name())
            .with("message", String.valueOf(failure.getMessage()));
    RequestId id = failure.requestId();
    if (id != null) {
      json.with("client_id", id.clientId()).with("seq_num", id.seqNum());
      if (id.sessionStart() != 0) {
        json.with("session_start", id.sessionStart());
      }
    }
    Json details = new Json();
    for (Map.Entry<String, String> detail : failure.details().entrySet()) {
      details.with(detail.getKey(), detail.getValue());
    }
    return json.with("details", details);
  }

  private static String verdict(KvException failure) {
    boolean write = failure.requestId() != null;
    return switch (failure.outcome()) {
      case APPLIED -> ForgottenResult.isUnmet(failure) ? "condition not met" : "applied";
      case UNKNOWN -> "OUTCOME UNKNOWN, it may have been applied";
      case NOT_APPLIED -> write ? "not applied" : "failed";
    };
  }

  private static String why(KvException failure) {
    String text = failure.reason() + ", " + failure.getMessage();
    String leader = detail(failure, "leader_endpoint");
    String id = detail(failure, "leader_id");
    boolean known = failure.reason().equals("NOT_LEADER") && !id.isEmpty() && !id.equals("0");
    return known ? text + " (leader: node " + id + " at " + leader + ")" : text;
  }

  private static String detail(KvException failure, String name) {
    return failure.details().getOrDefault(name, "");
  }

  private String whatNow(KvException failure, String ifUnknown) {
    if (failure.reason().equals("SESSION_EXPIRED")) {
      String index = detail(failure, "current_index");
      return "check whether it took effect, then continue with a new --client-id"
          + (index.isEmpty() ? "" : " and --session-start " + index);
    }
    String access = AccessAdvice.of(failure);
    if (failure.outcome() == Outcome.UNKNOWN) {
      return access == null ? ifUnknown : access + "; then " + ifUnknown;
    }
    if (access != null) {
      return access;
    }
    boolean timedOut = !detail(failure, KvException.TIMED_OUT).isEmpty();
    if (timedOut || failure.reason().equals(KvException.DEADLINE)) {
      return "the nodes may be overloaded, paused or behind a firewall; check 'kv-cli"
          + " status', or retry with a longer --timeout";
    }
    return byReason(failure);
  }

  private String byReason(KvException failure) {
    return switch (failure.reason()) {
      case CopyFailure.NOT_CONNECTED -> ifNotConnected();
      case "NOT_LEADER" ->
          "this request needs the leader itself: add it to --endpoints, or use --discover";
      case "NO_LEADER" -> "a quorum of the nodes must be running; see 'kv-cli status'";
      case KvException.LEVEL_TOO_LOW -> "run 'kv-cli upgrade finish'";
      case KvException.COMPACTED ->
          "the history starts at index "
              + failure.oldestIndex()
              + "; to catch up, list the keys and watch --from the next index";
      case "METHOD_UNKNOWN" -> "upgrade this node: it runs an older version";
      case "TOO_MANY_KEYS" ->
          "delete fewer keys at a time by using longer prefixes, or omit --client-id";
      case "NOT_READY" -> ifNotReady(detail(failure, "waits_for"));
      case KvException.MEMBERS_CHANGED -> "check 'kv-cli member list', then decide again";
      case KvException.REFUSED_BY_PROXY ->
          "check the proxy's settings, or connect to a node directly";
      case "OVERLOADED" -> "retry later";
      case "SEQ_NUM_REUSED" -> "another request used this number: use the next --seq";
      case "CANCELLED_BY_CLIENT" -> "this number was cancelled: use the next --seq";
      case CopyFailure.NO_ANSWER ->
          "retry, with a longer --timeout if necessary; -v shows each attempt";
      default -> "";
    };
  }

  private String ifNotConnected() {
    return WebServers.firstOf(root.plaintextEndpoints())
        .map(address ->
            (address + " is a web server, such as a node's status page (--http-port): ")
                + "use the port in the node's --port instead, such as 9001")
        .orElse("start the nodes (bin/kv-cluster), or check --endpoints or --port");
  }

  private static String ifNotReady(String condition) {
    if (condition.equals("replication")) {
      return "raise --timeout, or check the quorum and each node's lag: 'kv-cli status'";
    }
    if (condition.startsWith("old data format")) {
      return "run 'kv-cli upgrade finish' with all nodes as --endpoints; if it is held back,"
          + " 'kv-cli transfer' to this node";
    }
    return Conditions.isRemoved(condition)
        ? "give the current members as --endpoints, or use --discover"
        : "wait until the node is ready: 'kv-cli status --wait healthy'";
  }

  private String unknown(@Nullable RequestId id) {
    if (id == null) {
      return "check whether it took effect before retrying";
    }
    return "this shows the outcome, and with --cancel keeps the write from being applied later: "
        + (CommandText.kvCli(root) + " outcome " + CommandText.option("--client-id", id.clientId()))
        + (" --seq " + id.seqNum())
        + (id.sessionStart() == 0 ? "" : " --session-start " + id.sessionStart());
  }
}
