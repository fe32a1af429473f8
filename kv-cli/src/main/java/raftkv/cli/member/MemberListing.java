package raftkv.cli.member;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;

/**
 * {@code member list}: prints the leader's view. Without a leader, when an operator needs the list
 * most, it prints the newest configuration that any endpoint knows.
 */
final class MemberListing {
  private static final Duration FALLBACK_TIMEOUT = Duration.ofSeconds(1);

  private final RootCommand context;

  MemberListing(RootCommand context) {
    this.context = context;
  }

  /** Returns the exit code. */
  int print(ClusterCalls cluster) {
    MembersResponse list;
    int code = ExitCode.DONE;
    try {
      list = Futures.on(cluster.membership().list());
    } catch (KvException failure) {
      list = newestLocalView(cluster, failure);
      context.note("cannot ask the leader: " + failure.getMessage());
      code = ExitCode.UNAVAILABLE;
    }
    if (!list.getFromLeader()) {
      context.note("this is what node " + list.getHeader().getNodeId() + " knows");
    }
    context.printer().printVerbatim(table(list) + "\n" + summary(list), json(list));
    return code;
  }

  private MembersResponse newestLocalView(ClusterCalls cluster, KvException ifNone) {
    List<CompletableFuture<MembersResponse>> responses =
        IntStream.range(0, cluster.endpoints().size())
            .mapToObj(endpoint -> cluster.members(endpoint, context.probeTimeout(FALLBACK_TIMEOUT)))
            .toList();
    return responses.stream()
        .map(Futures::orNull)
        .filter(Objects::nonNull)
        .max(Comparator.comparingLong(MembersResponse::getConfigurationIndex))
        .orElseThrow(() -> ifNone);
  }

  private static Table table(MembersResponse list) {
    Table table = new Table("NODE", "ENDPOINT", "ROLE", "LINK", "MATCH", "LAG", "NOTE");
    for (Member member : list.getMembersList()) {
      table.row(
          Integer.toString(member.getNodeId()),
          member.getEndpoint(),
          member.getIsLeader() ? "leader" : MemberText.role(member.getRole()),
          member.getReachable() ? "up" : "down",
          list.getFromLeader() ? Long.toString(member.getMatchIndex()) : "-",
          MemberText.lag(member, list.getFromLeader()),
          MemberText.progress(member));
    }
    return table;
  }

  private static String summary(MembersResponse list) {
    long voters = MemberText.voters(list.getMembersList());
    String summary =
        "configuration "
            + list.getConfigurationIndex()
            + ": "
            + voters
            + " voter"
            + (voters == 1 ? "" : "s");
    if (list.hasSpareVoters()) {
      summary += ", " + list.getSpareVoters() + " more may fail";
    }
    String blocker = list.getChangeBlockedBy();
    return blocker.isEmpty()
        ? summary
        : summary + "\nchanges are blocked: " + Escapes.visible(blocker);
  }

  private static Json json(MembersResponse list) {
    Json json =
        new Json()
            .with("configuration_index", list.getConfigurationIndex())
            .with("from_leader", list.getFromLeader())
            .with("voters", MemberText.voters(list.getMembersList()));
    if (list.hasSpareVoters()) {
      json.with("spare_voters", list.getSpareVoters());
    }
    return json.with("change_blocked_by", list.getChangeBlockedBy())
        .with("members", list.getMembersList().stream().map(MemberListing::json).toList());
  }

  private static Json json(Member member) {
    return new Json()
        .with("node_id", member.getNodeId())
        .with("endpoint", member.getEndpoint())
        .with("role", MemberText.role(member.getRole()))
        .with("is_leader", member.getIsLeader())
        .with("reachable", member.getReachable())
        .with("counts", member.getCounts())
        .with("match_index", member.getMatchIndex())
        .with("lag", member.getLag())
        .with("snapshot_bytes", member.getSnapshotBytes())
        .with("snapshot_sent_bytes", member.getSnapshotSentBytes())
        .with("promotion_blocked_by", member.getPromotionBlockedBy());
  }
}
