package raftkv.monitoring;

import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.raft.NodeView;
import raftkv.raft.Standing;

/**
 * The metrics of the configuration and its members (safety rule 13.22). They are built from the
 * status for each scrape, so the series of a removed member end with its removal.
 */
final class MemberMetrics {
  private MemberMetrics() {}

  static void addTo(PrometheusText text, NodeStatus status) {
    text.gauge(
            "raftkv_role",
            "Always 1; the label is this node's role: voter, wiped, learner, replica, joining, removed or suspended.")
        .value(1, "role", ownRole(status));
    text.gauge("raftkv_configuration_index", "Log index of the last membership change, or 0.")
        .value(status.configuration().index());
    if (status.raft().standing().isExcluded()) {
      // Its list of members is no longer updated.
      return;
    }
    addMembers(text, status);
    if (status.raft().role() == NodeView.RoleName.LEADER) {
      addQuorum(text, status.configuration());
      addProgress(text, status.members());
    }
  }

  /** A founder is a voter even before its cluster forms, and a removed node's log may list it. */
  private static String ownRole(NodeStatus status) {
    Standing standing = status.raft().standing();
    MemberRole role = status.role();
    if (standing.isExcluded()) {
      return standing.name().toLowerCase(Locale.ROOT);
    }
    return role == null ? "joining" : role.word();
  }

  /** A follower only knows its own links. */
  private static void addMembers(PrometheusText text, NodeStatus status) {
    text.gauge("raftkv_voters", "Voters, including wiped ones; a majority of them is the quorum.")
        .value(status.configuration().voters());
    text.gauge(
        "raftkv_member_role",
        "1 for each member; the label is its role. Only the leader and the member itself distinguish wiped from voter.");
    for (MemberStatus member : status.members()) {
      text.value(1, "member", member.node().toString(), "role", member.role().word());
    }
    text.gauge("raftkv_member_connected", "1 if this node's link to the member is up.");
    for (MemberStatus member : status.members()) {
      if (!member.node().equals(status.self())) {
        text.value(
            member.linkState().equals(Transport.CONNECTED), "member", member.node().toString());
      }
    }
  }

  private static void addQuorum(PrometheusText text, ConfigurationStatus configuration) {
    text.gauge("raftkv_spare_voters", "Leader only: voters that may fail without losing quorum.")
        .value(configuration.spareVoters());
    text.gauge("raftkv_member_changes_blocked", "Leader only: 1 if membership changes are blocked.")
        .value(!configuration.changeBlocker().isEmpty());
  }

  private static void addProgress(PrometheusText text, List<MemberStatus> members) {
    text.gauge(
        "raftkv_member_lag_entries",
        "Leader only: log entries that the member lacks. Absent until the member has replied.");
    // The leader knows nothing about the log of a member that has never replied to it.
    addEach(
        text,
        members.stream().filter(member -> member.progress().contactAgeNanos() >= 0).toList(),
        MemberStatus::lagEntries);
    text.gauge("raftkv_member_snapshot_bytes", "Leader only: size of the snapshot in flight.");
    addEach(text, members, member -> member.progress().snapshotBytes());
    text.gauge("raftkv_member_snapshot_sent_bytes", "Leader only: snapshot bytes sent so far.");
    addEach(text, members, member -> member.progress().snapshotSentBytes());
  }

  private static void addEach(
      PrometheusText text, List<MemberStatus> members, ToLongFunction<MemberStatus> value) {
    for (MemberStatus member : members) {
      text.value(value.applyAsLong(member), "member", member.node().toString());
    }
  }
}
