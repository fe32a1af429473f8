package raftkv.cli.status;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Conditions;
import raftkv.cli.member.MemberText;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** Makes one row per node. Nodes that did not answer are shown as the leader sees them. */
final class StatusRows {
  private static final long EARLY_MILLIS = TimeUnit.DAYS.toMillis(30);

  private final ClusterView view;
  private final @Nullable MembersResponse members;
  private final List<Row> rows = new ArrayList<>();

  /**
   * The row of a node.
   *
   * @param self whether the node itself answered; otherwise another node described it
   */
  record Row(
      int node,
      String endpoint,
      boolean self,
      String role,
      long term,
      int leader,
      long commit,
      long applied,
      String lag,
      String hash,
      String note,
      Stored stored,
      LoopTiming timing) {}

  /** The latency of a node's loop and its maximum election timeout; 0 if unknown. */
  record LoopTiming(long latenessMs, long electionTimeoutMaxMs) {
    static final LoopTiming UNKNOWN = new LoopTiming(0, 0);
  }

  /**
   * Data about a node's log and snapshot.
   *
   * @param standing member, learner, recovering, or empty if unknown
   * @param memberRole its place in the configuration, or empty if unknown
   */
  record Stored(
      String standing,
      String memberRole,
      long firstIndex,
      long snapshotIndex,
      long snapshotBytes,
      long logBytes,
      long historyAgeMs) {
    static final Stored UNKNOWN = new Stored("", "", 0, 0, 0, 0, 0);

    static Stored of(StatusResponse status) {
      return new Stored(
          status.getStanding(),
          status.getMemberRole() == MemberRole.MEMBER_ROLE_UNSPECIFIED
              ? ""
              : MemberText.role(status.getMemberRole()),
          status.getFirstLogIndex(),
          status.getSnapshotIndex(),
          status.getSnapshotBytes(),
          status.getStoredLogBytes(),
          status.getUsage().getHistoryAgeMs());
    }
  }

  private StatusRows(ClusterView view, @Nullable MembersResponse members) {
    this.view = view;
    this.members = members;
  }

  /**
   * Makes the rows.
   *
   * @param guessed whether the endpoints are the defaults, so that a silent one needs no row if the
   *     members are known
   */
  static List<Row> of(ClusterView view, @Nullable MembersResponse members, boolean guessed) {
    StatusRows made = new StatusRows(view, members);
    made.fill(!guessed || members == null);
    return made.rows;
  }

  private void fill(boolean withSilentEndpoints) {
    Set<Integer> answered = new HashSet<>();
    Set<String> silentPorts = new HashSet<>();
    for (int i = 0; i < view.endpoints().size(); i++) {
      StatusResponse status = view.statuses().get(i);
      if (status != null) {
        // The id of a removed node may belong to another one by now.
        if (!ClusterView.isRemoved(status)) {
          answered.add(status.getHeader().getNodeId());
        }
        rows.add(fromSelf(view.endpoints().get(i), status));
      }
    }
    MembersResponse known = members;
    if (known != null) {
      for (Member member : known.getMembersList()) {
        if (!answered.contains(member.getNodeId())) {
          silentPorts.add(portOf(member.getEndpoint()));
          rows.add(fromOther(member, known));
        }
      }
    }
    for (int i = 0; i < view.endpoints().size(); i++) {
      String endpoint = view.endpoints().get(i);
      boolean isShown = withSilentEndpoints || view.cannotLogInAt(i);
      if (isShown && view.statuses().get(i) == null && !silentPorts.contains(portOf(endpoint))) {
        rows.add(withoutStatus(endpoint, view.cannotLogInAt(i) ? "no leader" : "no answer"));
      }
    }
    rows.sort((one, other) -> Integer.compare(order(one), order(other)));
  }

  /** Nodes without a known id come last. */
  private static int order(Row row) {
    return row.node() == 0 ? Integer.MAX_VALUE : row.node();
  }

  private Row fromSelf(String endpoint, StatusResponse status) {
    return new Row(
        status.getHeader().getNodeId(),
        endpoint,
        true,
        role(status),
        status.getTerm(),
        status.getLeaderId(),
        status.getCommitIndex(),
        status.getAppliedIndex(),
        lagOf(status),
        status.getStateHash(),
        notes(status),
        Stored.of(status),
        new LoopTiming(status.getLoopLatenessMs(), status.getElectionTimeoutMaxMs()));
  }

  /** A node that does not vote is only ever a follower, so its place says more. */
  private static String role(StatusResponse status) {
    return switch (status.getMemberRole()) {
      case MEMBER_ROLE_LEARNER, MEMBER_ROLE_REPLICA, MEMBER_ROLE_REMOVED, MEMBER_ROLE_SUSPENDED ->
          MemberText.role(status.getMemberRole());
      default -> status.getRole().name().replace("ROLE_", "").toLowerCase(Locale.ROOT);
    };
  }

  private static String role(Member member) {
    return switch (member.getRole()) {
      case MEMBER_ROLE_LEARNER, MEMBER_ROLE_REPLICA -> MemberText.role(member.getRole());
      default -> member.getIsLeader() ? "leader" : "-";
    };
  }

  private static String condition(StatusResponse status) {
    String condition = status.getCondition();
    if (status.getFenced()) {
      return condition.isEmpty() ? "fenced" : condition;
    }
    if (status.getStanding().equals("recovering") && !Conditions.isRecovering(condition)) {
      return condition.isEmpty() ? "recovering" : "recovering, " + condition;
    }
    if (!status.getCounts() && !ClusterView.isReplica(status) && !ClusterView.isRemoved(status)) {
      return condition.isEmpty() ? "does not count yet" : condition + ", does not count yet";
    }
    return condition;
  }

  private static String notes(StatusResponse status) {
    List<String> notes = new ArrayList<>();
    notes.add(condition(status));
    if (status.hasReady() && !status.getReady() && Conditions.isServing(status.getCondition())) {
      notes.add("not ready");
    }
    int maxClients = status.getMaxClientConnections();
    if (maxClients > 0 && status.getClientConnections() >= maxClients) {
      notes.add("refuses new clients, " + maxClients + " are connected");
    }
    long left = status.getCertificateEndMs() - System.currentTimeMillis();
    if (status.getCertificateEndMs() > 0 && left < EARLY_MILLIS) {
      notes.add("certificate expires in " + TimeUnit.MILLISECONDS.toDays(left) + " days");
    }
    notes.removeIf(String::isEmpty);
    return String.join(", ", notes);
  }

  /** The distance to the leader's commit index; unknown if no leader answered. */
  private String lagOf(StatusResponse status) {
    int at = view.leader();
    StatusResponse leads = at < 0 ? null : view.statuses().get(at);
    return leads == null || ClusterView.isRemoved(status)
        ? "-"
        : Long.toString(Math.max(0, leads.getCommitIndex() - status.getAppliedIndex()));
  }

  private Row fromOther(Member member, MembersResponse said) {
    int teller = said.getHeader().getNodeId();
    String link = member.getReachable() ? "link up" : "no link";
    String silence = mayHaveBeenAsked(member, said) ? "no answer" : "not asked";
    return new Row(
        member.getNodeId(),
        member.getEndpoint(),
        false,
        role(member),
        said.getHeader().getTerm(),
        said.getHeader().getLeaderId(),
        0,
        said.getFromLeader() ? member.getMatchIndex() : 0,
        MemberText.lag(member, said.getFromLeader()),
        "",
        silence + "; as node " + teller + " sees it: " + link,
        Stored.UNKNOWN,
        LoopTiming.UNKNOWN);
  }

  /** A silent endpoint may be an alias of this member, unless it is another member's address. */
  private boolean mayHaveBeenAsked(Member member, MembersResponse said) {
    Set<String> others = new HashSet<>();
    said.getMembersList().forEach(each -> others.add(each.getEndpoint()));
    others.remove(member.getEndpoint());
    for (int i = 0; i < view.endpoints().size(); i++) {
      if (view.statuses().get(i) == null && !others.contains(view.endpoints().get(i))) {
        return true;
      }
    }
    return false;
  }

  private static Row withoutStatus(String endpoint, String note) {
    return new Row(
        0, endpoint, false, "-", 0, 0, 0, 0, "-", "", note, Stored.UNKNOWN, LoopTiming.UNKNOWN);
  }

  private static String portOf(String endpoint) {
    return endpoint.substring(endpoint.lastIndexOf(':') + 1);
  }
}
