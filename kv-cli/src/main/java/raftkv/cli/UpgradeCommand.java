package raftkv.cli;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.proto.kv.v1.FinishUpgradeResponse;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** Shows how far an upgrade is, and ends it. */
@Command(
    name = "upgrade",
    description = "Show each node's version, or finish an upgrade.",
    footer = {
      "",
      "  kv-cli upgrade           shows the versions",
      "  kv-cli upgrade finish    switches to the newest data format now; the",
      "                           older version cannot run afterwards",
      "",
      "Exit codes: 0 success; 3 a node did not respond, or the format upgrade is blocked.",
    })
final class UpgradeCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
  private static final long PAUSE_NANOS = 50_000_000L;

  @ParentCommand private @Nullable RootCommand root;

  @Parameters(arity = "0..1", paramLabel = "finish", description = "Finish the upgrade now.")
  private @Nullable Action action;

  /** What the command does besides showing. */
  enum Action {
    FINISH
  }

  @Override
  public boolean changesCluster() {
    return action != null;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.everyNode();
    Duration whole = shared.timeoutOr(DEFAULT_TIMEOUT);
    RemainingTime time = new RemainingTime(whole);
    String held = action == null ? "" : finish(cluster);
    ClusterView view = ClusterView.ask(cluster, time.atMost(whole));
    String holding = holding(view, cluster, time.atMost(whole));
    while (action != null
        && held.isEmpty()
        && (!holding.isEmpty() || isRising(view))
        && !time.isOver()) {
      LockSupport.parkNanos(PAUSE_NANOS);
      view = ClusterView.ask(cluster, time.atMost(whole));
      holding = holding(view, cluster, time.atMost(whole));
    }
    new FailureReporter(shared).reportTlsFailure("upgrade", view);
    if (view.failures().isEmpty()) {
      List<String> missing = view.missingMembers(cluster, time.atMost(whole));
      if (!missing.isEmpty()) {
        shared.note("not among the endpoints: " + String.join(", ", missing));
      }
    }
    return print(shared, view, holding);
  }

  private static String finish(ClusterCalls cluster) {
    FinishUpgradeResponse answer = Futures.on(cluster.finishUpgrade());
    return answer.getHeldBack();
  }

  /** Whether a member has not applied the leader's newest level yet. */
  private static boolean isRising(ClusterView view) {
    StatusResponse leader = view.leader() < 0 ? null : view.statuses().get(view.leader());
    return leader != null
        && view.statuses().stream()
            .filter(status -> status != null && !ClusterView.isRemoved(status))
            .anyMatch(status -> status.getLevel() < leader.getNewestLevel());
  }

  /** What the leader waits for before it raises the level. */
  private static String holding(ClusterView view, ClusterCalls cluster, Duration timeout) {
    if (view.leaderElsewhere() != 0) {
      return isUpgraded(view, cluster, timeout)
          ? ""
          : "only node "
              + view.leaderElsewhere()
              + " can tell, which leads but is not among the endpoints: use --discover";
    }
    int leader = view.leader();
    StatusResponse status = leader < 0 ? null : view.statuses().get(leader);
    return status == null ? "no leader answers" : status.getLevelHeldBack();
  }

  /** Whether a follower runs the leader's version, and is at the newest level that it knows. */
  private static boolean isUpgraded(ClusterView view, ClusterCalls cluster, Duration timeout) {
    int best = view.bestInformed();
    StatusResponse follower = best < 0 ? null : view.statuses().get(best);
    if (follower == null || follower.getLevel() != follower.getNewestLevel()) {
      return false;
    }
    HealthResponse health = Futures.orNull(cluster.health(best, timeout));
    return health != null
        && health.getMembersList().stream()
            .anyMatch(member ->
                member.getIsLeader() && member.getVersion().equals(follower.getVersion()));
  }

  private static int print(RootCommand shared, ClusterView view, String held) {
    Table table = new Table("NODE", "ENDPOINT", "VERSION", "FORMAT");
    List<Json> nodes = new ArrayList<>();
    boolean complete = true;
    for (int i = 0; i < view.endpoints().size(); i++) {
      StatusResponse status = view.statuses().get(i);
      String endpoint = view.endpoints().get(i);
      if (status == null) {
        complete = false;
        table.row("-", endpoint, "does not answer", "-");
        nodes.add(new Json().with("endpoint", endpoint).with("answered", false));
        continue;
      }
      table.row(
          Integer.toString(status.getHeader().getNodeId()),
          endpoint,
          status.getVersion(),
          status.getLevel() + (ClusterView.isRemoved(status) ? " (removed)" : ""));
      nodes.add(
          new Json()
              .with("endpoint", endpoint)
              .with("answered", true)
              .with("node_id", status.getHeader().getNodeId())
              .with("version", status.getVersion())
              .with("level", status.getLevel()));
    }
    String verdict = view.leaderElsewhere() == 0 ? "held back: " : "may be held back: ";
    String end = held.isEmpty() ? "nothing holds the newest format back" : verdict + held;
    shared
        .printer()
        .printVerbatim(
            table + "\n" + Escapes.visible(end),
            new Json().with("nodes", nodes).with("held_back", held));
    return complete && held.isEmpty() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }
}
