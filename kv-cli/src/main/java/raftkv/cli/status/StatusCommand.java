package raftkv.cli.status;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** Prints the status of all nodes, and the cluster's health. */
@Command(
    name = "status",
    description = "Show the cluster's health, and each node's role and lag.",
    footer = {
      "",
      "Queries all nodes in --endpoints, or only the one at --port. A row marked * is another"
          + " node's view of a member that did not respond or was not queried.",
      "The health goes to stderr; with -o json it is the field \"health\".",
      "With --wait, exits with 0 once the state is reached and with 3 on timeout. Removed nodes"
          + " and warnings are ignored. Between the restarts of a rolling restart, use --wait cluster.",
      "Default --timeout: 2s, or 10s with --wait.",
    })
public final class StatusCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration DEFAULT_WAIT = Duration.ofSeconds(10);

  /** The timeout of each attempt while the command waits. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  private static final long PAUSE_NANOS = 50_000_000L;
  private static final int HASH_DIGITS = 16;

  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--wait",
      paramLabel = "STATE",
      description =
          "Wait for STATE: leader (the queried nodes heard from a serving leader within a second)"
              + ", healthy (they also have no problem and lag by at most a second) or cluster (the same holds for every member, queried or not).")
  private @Nullable Awaited awaited;

  /** The states that the command can wait for. */
  enum Awaited {
    LEADER,
    HEALTHY,
    CLUSTER
  }

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.cluster();
    Duration whole = shared.timeoutOr(awaited == null ? DEFAULT_TIMEOUT : DEFAULT_WAIT);
    // Without --wait, an unresponsive node may use up half of the time.
    Duration timeout = awaited == null ? whole.dividedBy(2) : ATTEMPT_TIMEOUT;
    RemainingTime time = new RemainingTime(whole);
    CatchUp catchUp = new CatchUp(shared.client());
    Attempt attempt = new Attempt(cluster, time, timeout);
    String obstacle = obstacle(attempt, catchUp);
    while (obstacle != null && !time.isOver()) {
      if (awaited != Awaited.LEADER) {
        catchUp.refresh(time, attempt::health);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      Attempt next = new Attempt(shared.cluster(), time, timeout);
      // The last attempt may have had too little time to repeat this verdict.
      if (!time.isOver() || next.view.anyAnswered() || !attempt.view.lacksQuorumToLogIn()) {
        attempt = next;
      }
      obstacle = obstacle(attempt, catchUp);
    }
    // The health call may use all the time that is left, and runs alongside that for the members.
    attempt.askHealth(awaited == null ? whole : timeout);
    print(shared, attempt);
    if (!attempt.view.anyAnswered()) {
      return new FailureReporter(shared).reportSilence("status", attempt.view);
    }
    new FailureReporter(shared).reportTlsFailure("status", attempt.view);
    if (obstacle != null) {
      shared.printer().note("status: timed out waiting: " + obstacle);
    } else if (awaited == Awaited.HEALTHY) {
      HealthReport health = attempt.health();
      if (health != null && health.clusterProblem() != null) {
        shared.note(
            "warning: only the queried nodes are healthy; before restarting a node, use --wait cluster");
      }
    }
    return obstacle == null ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private static void warnOfSeveralClusters(RootCommand shared, ClusterView view) {
    String conflict = view.withoutRemoved().clusterConflict();
    if (conflict != null) {
      shared.note(
          "warning: " + conflict + "; correct --endpoints, or see recovery.md#two-clusters");
    }
  }

  /** Not a problem of the cluster's health: most programs never choose a client id. */
  private static void noteBarredClientIds(RootCommand shared, ClusterView view) {
    int best = view.bestInformed();
    StatusResponse status = best < 0 ? null : view.statuses().get(best);
    if (status != null && status.getClientIdsBarred()) {
      shared.note(
          "note: new client ids need a session start, because the old ones are unknown; to end"
              + " that, see 'kv-cli help forget-client-ids'");
    }
  }

  /** One round of requests. The health is fetched once, so that output and exit code agree. */
  private static final class Attempt {
    final ClusterView view;
    private final ClusterCalls cluster;
    private final RemainingTime time;
    private final Duration timeout;
    private @Nullable Supplier<@Nullable HealthReport> health;

    Attempt(ClusterCalls cluster, RemainingTime time, Duration timeout) {
      this.cluster = cluster;
      this.time = time;
      this.timeout = timeout;
      this.view = ClusterView.ask(cluster, time.atMost(timeout));
    }

    /** Sends the request unless it was sent before. */
    Supplier<@Nullable HealthReport> askHealth(Duration limit) {
      if (health == null) {
        health = HealthReport.ask(view, cluster, time.atMost(limit));
      }
      return health;
    }

    @Nullable HealthReport health() {
      return askHealth(timeout).get();
    }

    @Nullable MembersResponse members() {
      return view.members(cluster, time.atMost(timeout));
    }
  }

  /** Returns why the cluster is not in the awaited state, or null if it is. */
  private @Nullable String obstacle(Attempt attempt, CatchUp catchUp) {
    if (awaited == null) {
      return null;
    }
    ClusterView view = attempt.view.withoutRemoved();
    if (view.endpoints().isEmpty()) {
      return "all queried nodes were removed from the cluster";
    }
    if (awaited == Awaited.CLUSTER
        && Objects.requireNonNull(root).usesDefaultEndpoints()
        && view.anyAnswered()) {
      // The other members may run on other machines. The health report covers them.
      view = view.without(Objects::isNull);
    }
    if (view.clusterConflict() != null) {
      return "the endpoints belong to different clusters";
    }
    if (!view.hasSettledLeader()) {
      return "there is no stable leader";
    }
    if (awaited == Awaited.LEADER) {
      return null;
    }
    // Discovery leaves out the members that it cannot reach.
    boolean awaitsAll = Objects.requireNonNull(root).discovers();
    if (!view.isHealthy() || (awaitsAll && !view.includesAll(attempt.members()))) {
      return "a node is down or not ready";
    }
    String lag = catchUp.lag(view);
    return lag != null ? lag : reportedProblem(attempt, view);
  }

  private @Nullable String reportedProblem(Attempt attempt, ClusterView view) {
    HealthReport health = attempt.health();
    if (health == null || health.hasFailed()) {
      return "the health check failed";
    }
    return awaited == Awaited.CLUSTER
        ? health.clusterProblem()
        : health.firstProblem(view::hasStatusOf);
  }

  private static void print(RootCommand shared, Attempt attempt) {
    warnOfSeveralClusters(shared, attempt.view);
    noteBarredClientIds(shared, attempt.view);
    // With --port only that node is shown, not its view of the others.
    List<StatusRows.Row> rows =
        StatusRows.of(
            attempt.view,
            shared.isPinned() ? null : attempt.members(),
            shared.usesDefaultEndpoints());
    HealthReport health = attempt.health();
    ResultPrinter printer = shared.printer();
    if (printer.isJson()) {
      Json json = new Json().with("nodes", rows.stream().map(StatusCommand::json).toList());
      printer.print("", health == null ? json : json.with("health", health.json()));
      return;
    }
    printer.printVerbatim(table(rows).toString(), new Json());
    if (health != null) {
      // Scripts parse the table on stdout.
      shared.terminal().out().flush();
      health.print(shared.terminal());
    }
  }

  private static Table table(List<StatusRows.Row> rows) {
    Table table =
        new Table(
            "NODE",
            "ENDPOINT",
            "ROLE",
            "TERM",
            "LEADER",
            "COMMIT",
            "APPLIED",
            "LAG",
            "HASH",
            "NOTE");
    rows.forEach(row -> add(table, row));
    return table;
  }

  private static void add(Table table, StatusRows.Row row) {
    String hash = row.hash();
    table.row(
        number(row.node()) + (row.self() ? "" : "*"),
        row.endpoint(),
        row.role(),
        number(row.term()),
        number(row.leader()),
        row.self() ? Long.toString(row.commit()) : "-",
        row.self() ? Long.toString(row.applied()) : number(row.applied()),
        row.lag(),
        hash.length() > HASH_DIGITS ? hash.substring(0, HASH_DIGITS) : hash,
        row.note());
  }

  private static String number(long value) {
    return value == 0 ? "-" : Long.toString(value);
  }

  private static Json json(StatusRows.Row row) {
    return new Json()
        .with("node_id", row.node())
        .with("endpoint", row.endpoint())
        .with("answered", row.self())
        .with("role", row.role())
        .with("term", row.term())
        .with("leader_id", row.leader())
        .with("commit_index", row.commit())
        .with("applied_index", row.applied())
        .with("lag", row.lag())
        .with("state_hash", row.hash())
        .with("note", row.note())
        .with("standing", row.stored().standing())
        .with("member_role", row.stored().memberRole())
        .with("first_log_index", row.stored().firstIndex())
        .with("snapshot_index", row.stored().snapshotIndex())
        .with("snapshot_bytes", row.stored().snapshotBytes())
        .with("log_bytes", row.stored().logBytes())
        .with("history_age_ms", row.stored().historyAgeMs())
        .with("loop_lateness_ms", row.timing().latenessMs())
        .with("election_timeout_max_ms", row.timing().electionTimeoutMaxMs());
  }
}
