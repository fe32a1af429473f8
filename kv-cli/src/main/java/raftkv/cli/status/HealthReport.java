package raftkv.cli.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Terminal;
import raftkv.cli.member.MemberText;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.proto.kv.v1.HealthMember;
import raftkv.proto.kv.v1.HealthProblem;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.units.Ages;

/**
 * Presents the cluster's health. The nodes judge it; kv-cli only passes it on (ADR 71).
 *
 * @param hasFailed whether the call failed, so that the report only says why
 */
public record HealthReport(HealthResponse health, boolean hasFailed) {
  HealthReport(HealthResponse health) {
    this(health, false);
  }

  /**
   * Asks the best-informed node of the view.
   *
   * @return waits for the report, which is null if no node has responded
   */
  public static Supplier<@Nullable HealthReport> ask(
      ClusterView view, ClusterCalls cluster, Duration timeout) {
    if (view.lacksQuorumToLogIn()) {
      return HealthReport::noQuorum;
    }
    int best = view.bestInformed();
    if (best < 0) {
      return () -> null;
    }
    int nodeId = Objects.requireNonNull(view.statuses().get(best)).getHeader().getNodeId();
    CompletableFuture<HealthResponse> response = cluster.health(best, timeout);
    return () -> {
      try {
        return new HealthReport(Futures.on(response));
      } catch (KvException failure) {
        return failed(nodeId, String.valueOf(failure.getMessage()));
      }
    };
  }

  /** Stands in for the report of a node that did not deliver one. */
  private static HealthReport failed(int nodeId, String why) {
    return new HealthReport(
        HealthResponse.newBuilder()
            .setState(HealthState.HEALTH_STATE_UNKNOWN)
            .setSummary("the health check on node " + nodeId + " failed: " + why)
            .build(),
        true);
  }

  /** The one verdict that kv-cli reaches itself, because a user cannot log in to ask for it. */
  private static HealthReport noQuorum() {
    return new HealthReport(
        HealthResponse.newBuilder()
            .setState(HealthState.HEALTH_STATE_UNAVAILABLE)
            .setSummary("writes, linearizable reads and logins fail")
            .addProblems(
                HealthProblem.newBuilder()
                    .setKind("no_quorum")
                    .setDescription("no quorum: no responding node has a leader")
                    .setRunbook("troubleshooting.md#no-quorum"))
            .build());
  }

  /** Describes the first problem of the cluster, or of a selected member; null if there is none. */
  @Nullable String firstProblem(IntPredicate isSelected) {
    return health.getProblemsList().stream()
        .filter(problem -> !problem.getWarning())
        .filter(problem -> problem.getNodeId() == 0 || isSelected.test(problem.getNodeId()))
        .map(HealthProblem::getDescription)
        .findFirst()
        .orElse(null);
  }

  /** Describes why the cluster as a whole is not known to be healthy; null if it is. */
  public @Nullable String clusterProblem() {
    String problem = firstProblem(node -> true);
    return problem != null || health.getState() == HealthState.HEALTH_STATE_HEALTHY
        ? problem
        : health.getSummary();
  }

  void print(Terminal terminal) {
    terminal.message("Cluster health: " + state() + " (" + health.getSummary() + ")");
    for (HealthProblem problem : health.getProblemsList()) {
      String label = problem.getWarning() ? "  warning: " : "  problem: ";
      terminal.message(label + problem.getDescription() + "; see " + problem.getRunbook());
    }
    if (health.hasBackups()) {
      terminal.message(backups());
    }
  }

  private String backups() {
    String backup = health.hasBackupAgeMs() ? age(health.getBackupAgeMs()) + " ago" : "none known";
    String archive =
        "; archive lag: "
            + age(health.getArchiveLagMs())
            + " (durable up to index "
            + health.getBackups().getArchiveIndex()
            + ")";
    ArchiveRange range = health.getBackups().getArchiveRange();
    if (range.getFirstIndex() != 0) {
      Instant since = Instant.ofEpochSecond(range.getFirstMs() / 1_000 + 1);
      archive += "; restorable since " + since + " (index " + range.getFirstIndex() + ")";
    }
    if (health.hasCopyLagMs()) {
      long index = health.getBackups().getCopyIndex();
      archive +=
          ("; off-site lag: " + age(health.getCopyLagMs()))
              + (index == 0 ? " (no copy is known)" : " (up to index " + index + ")");
    }
    return "Last backup: " + backup + (health.hasArchiveLagMs() ? archive : "");
  }

  private static String age(long millis) {
    return Ages.format(Duration.ofMillis(millis));
  }

  private String state() {
    return health.getState().name().replace("HEALTH_STATE_", "").toLowerCase(Locale.ROOT);
  }

  /** Unknown numbers are omitted. */
  Json json() {
    Json json =
        new Json()
            .with("state", state())
            .with("summary", health.getSummary())
            .with("seen_by", health.getHeader().getNodeId());
    if (health.hasSpareVoters()) {
      json.with("spare_voters", health.getSpareVoters());
    }
    if (health.getLastBackupMs() > 0) {
      json.with("last_backup_ms", health.getLastBackupMs());
    }
    if (health.hasBackupAgeMs()) {
      json.with("backup_age_ms", health.getBackupAgeMs());
    }
    if (health.getBackups().getMaxAgeSetMs() > 0) {
      json.with("backup_max_age_ms", health.getBackups().getMaxAgeMs());
    }
    if (health.hasArchiveLagMs()) {
      json.with("archive_lag_ms", health.getArchiveLagMs())
          .with("archive_index", health.getBackups().getArchiveIndex())
          .with("archive_reported_ms", health.getBackups().getArchiveReportedMs());
    }
    if (health.hasCopyLagMs()) {
      json.with("copy_lag_ms", health.getCopyLagMs())
          .with("copy_index", health.getBackups().getCopyIndex());
    }
    if (health.getBackups().hasArchiveRange()) {
      json.with("archive_first_index", health.getBackups().getArchiveRange().getFirstIndex())
          .with("archive_first_ms", health.getBackups().getArchiveRange().getFirstMs());
    }
    List<Json> problems = health.getProblemsList().stream().map(HealthReport::json).toList();
    List<Json> members = health.getMembersList().stream().map(HealthReport::json).toList();
    return json.with("problems", problems).with("members", members);
  }

  private static Json json(HealthProblem problem) {
    return new Json()
        .with("kind", problem.getKind())
        .with("node_id", problem.getNodeId())
        .with("warning", problem.getWarning())
        .with("description", problem.getDescription())
        .with("runbook", problem.getRunbook());
  }

  private static Json json(HealthMember member) {
    Json json =
        new Json()
            .with("node_id", member.getNodeId())
            .with("endpoint", member.getEndpoint())
            .with("member_role", MemberText.role(member.getRole()))
            .with("responded", member.getResponded())
            .with("version", member.getVersion())
            .with("monitoring_url", member.getMonitoringUrl());
    return member.hasLag() ? json.with("lag", member.getLag()) : json;
  }
}
