package raftkv.cli;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Json;
import raftkv.cli.common.RemainingTime;
import raftkv.cli.common.Table;
import raftkv.client.ClusterCalls;
import raftkv.proto.kv.v1.MembersResponse;

/** Prints the status of all nodes. */
@Command(
    name = "status",
    description = "Show all nodes: role, term, leader, commit, applied, lag, hash.",
    footer = {
      "",
      "A node that does not answer is shown as another node sees it, and marked with *.",
      "With --wait the exit code is 0 once the cluster is so, 3 if the time is up. All"
          + " nodes of --endpoints are asked; with --port that one alone, whether it leads or"
          + " follows.",
      "Removed nodes are shown, but not waited for.",
      "Default of --timeout: 2s, of which a silent node costs half; with --wait: 10s.",
    })
final class StatusCommand implements Callable<Integer> {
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
          "Wait for: leader (one serves, and the nodes asked heard from it within a second), or"
              + " healthy (all nodes asked respond, follow one leader, and lag by at most a"
              + " second).")
  private @Nullable Awaited awaited;

  /** The states that the command can wait for. */
  enum Awaited {
    LEADER,
    HEALTHY
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.cluster();
    Duration whole = shared.timeoutOr(awaited == null ? DEFAULT_TIMEOUT : DEFAULT_WAIT);
    // Without --wait there are two requests in sequence: to all nodes, and to the leader for the
    // members.
    Duration timeout = awaited == null ? whole.dividedBy(2) : ATTEMPT_TIMEOUT;
    RemainingTime time = new RemainingTime(whole);
    ClusterView view = ClusterView.ask(cluster, time.atMost(timeout));
    CatchUp catchUp = new CatchUp(shared.client());
    String obstacle = obstacle(cluster, view, catchUp);
    while (obstacle != null && !time.isOver()) {
      if (awaited == Awaited.HEALTHY) {
        catchUp.refresh(time);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      if (shared.discovers()) {
        cluster = shared.cluster();
      }
      view = ClusterView.ask(cluster, time.atMost(timeout));
      obstacle = obstacle(cluster, view, catchUp);
    }
    // With --port only that node is shown, not its view of the others.
    print(shared, view, shared.isPinned() ? null : view.members(cluster, time.atMost(timeout)));
    if (!view.anyAnswered()) {
      shared.terminal().err().println("kv-cli: status: no node answers");
      shared
          .terminal()
          .err()
          .println("  What now: start the nodes, or name others by --endpoints or --port");
      return ExitCode.UNAVAILABLE;
    }
    if (obstacle != null) {
      new ResultPrinter(shared).note("status: still not so when the time was up: " + obstacle);
    }
    return obstacle == null ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  /** Returns why the cluster is not in the awaited state, or null if it is. */
  private @Nullable String obstacle(ClusterCalls cluster, ClusterView all, CatchUp catchUp) {
    if (awaited == null) {
      return null;
    }
    ClusterView view = all.withoutRemoved();
    if (view.endpoints().isEmpty()) {
      return "no endpoint is a member any more";
    }
    if (!view.hasSettledLeader()) {
      return "there is no stable leader";
    }
    if (awaited == Awaited.LEADER) {
      return null;
    }
    // Discovery leaves out the members that it cannot reach.
    boolean isHealthy =
        view.isHealthy()
            && (!Objects.requireNonNull(root).discovers()
                || view.includesAll(all.members(cluster, ATTEMPT_TIMEOUT)));
    return isHealthy ? catchUp.lag(view) : "a node is down or not ready";
  }

  private static void print(
      RootCommand shared, ClusterView view, @Nullable MembersResponse members) {
    List<StatusRows.Row> rows = StatusRows.of(view, members);
    ResultPrinter printer = new ResultPrinter(shared);
    if (printer.isJson()) {
      List<Json> nodes = new ArrayList<>();
      rows.forEach(row -> nodes.add(json(row)));
      printer.print("", new Json().with("nodes", nodes));
      return;
    }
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
    printer.print(table.toString(), new Json());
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
