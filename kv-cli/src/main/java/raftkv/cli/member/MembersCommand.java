package raftkv.cli.member;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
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
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;

/**
 * Prints the members as the leader sees them. It predates {@code member list}, and stays for
 * scripts.
 */
@Command(
    name = "members",
    hidden = true,
    description = "Show the members; an older form of 'member list'.",
    footer = {"", "Default --timeout: 2s; an unresponsive node uses up half."})
public final class MembersCommand implements Subcommand {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(2);

  @ParentCommand private @Nullable RootCommand root;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClusterCalls cluster = shared.cluster();
    Duration whole = shared.timeoutOr(DEFAULT_TIMEOUT);
    RemainingTime time = new RemainingTime(whole);
    Duration timeout = whole.dividedBy(2);
    ClusterView view = ClusterView.ask(cluster, time.atMost(timeout));
    MembersResponse said = view.members(cluster, time.atMost(timeout));
    if (!view.anyAnswered()) {
      return new FailureReporter(shared).reportSilence("members", view);
    }
    if (said == null) {
      shared.printer().note("members: no node sent the member list");
      return ExitCode.UNAVAILABLE;
    }
    ResultPrinter printer = shared.printer();
    boolean notAsked = shared.isPinned() || view.leaderElsewhere() != 0;
    if (!said.getFromLeader() && !printer.isJson()) {
      int leader = said.getHeader().getLeaderId();
      String why = notAsked && leader != 0 ? "node " + leader + " leads" : "no leader responded";
      printer.note(why + ": this is what node " + said.getHeader().getNodeId() + " sees");
    }
    printer.printVerbatim(table(said).toString(), json(said));
    return said.getFromLeader() || notAsked ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private static Table table(MembersResponse said) {
    Table table = new Table("NODE", "ENDPOINT", "LEADS", "LINK", "COUNTS", "MATCH", "LAG");
    boolean leads = said.getFromLeader();
    for (Member member : said.getMembersList()) {
      table.row(
          Integer.toString(member.getNodeId()),
          member.getEndpoint(),
          member.getIsLeader() ? "yes" : "no",
          member.getReachable() ? "up" : "down",
          leads ? (member.getCounts() ? "yes" : "no") : "-",
          leads ? Long.toString(member.getMatchIndex()) : "-",
          MemberText.lag(member, leads));
    }
    return table;
  }

  private static Json json(MembersResponse said) {
    List<Json> members = new ArrayList<>();
    for (Member member : said.getMembersList()) {
      members.add(
          new Json()
              .with("node_id", member.getNodeId())
              .with("endpoint", member.getEndpoint())
              .with("is_leader", member.getIsLeader())
              .with("reachable", member.getReachable())
              .with("counts", member.getCounts())
              .with("match_index", member.getMatchIndex())
              .with("lag", member.getLag()));
    }
    return new Json().with("from_leader", said.getFromLeader()).with("members", members);
  }
}
