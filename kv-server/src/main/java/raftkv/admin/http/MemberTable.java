package raftkv.admin.http;

import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.turn.TextFormat;
import raftkv.raft.NodeView;

/** The members on the status page (safety rule 13.22). Only the leader knows their progress. */
final class MemberTable {
  private MemberTable() {}

  static void addTo(Html page, NodeStatus status) {
    boolean leads = status.raft().role() == NodeView.RoleName.LEADER;
    page.table(
        "Members",
        "node",
        "address",
        "role",
        "link",
        leads ? "entries behind " : "",
        leads ? "note" : "");
    for (MemberStatus member : status.members()) {
      boolean isSelf = member.node().equals(status.self());
      page.row(
          "node " + member.node() + (isSelf ? " (this one)" : ""),
          member.address().isEmpty() ? "" : "at " + member.address(),
          member.isLeader() ? "leader" : member.role().word(),
          member.linkState(),
          leads ? TextFormat.count(member.lagEntries()) : "",
          note(member));
    }
    page.endTable();
    addConfiguration(page, status);
  }

  private static String note(MemberStatus member) {
    MemberProgress progress = member.progress();
    if (progress.snapshotBytes() > 0) {
      return "receiving a snapshot: "
          + TextFormat.bytes(progress.snapshotSentBytes())
          + (" of " + TextFormat.bytes(progress.snapshotBytes()));
    }
    // A replica does not await promotion.
    return member.role() == MemberRole.REPLICA ? "" : progress.promotionBlocker();
  }

  private static void addConfiguration(Html page, NodeStatus status) {
    ConfigurationStatus configuration = status.configuration();
    String removed = TextFormat.list(configuration.removed());
    page.add(
        "p",
        "dim",
        "Configuration index "
            + configuration.index()
            + (removed.isEmpty() ? "." : ". Removed: " + removed + "."));
    int voters = configuration.voters();
    if (status.raft().standing().isExcluded()) {
      page.add("p", "bad", "This node is no longer a member, so the list may be outdated.");
    } else if (voters > 0 && voters % 2 == 0) {
      page.add("p", "", voters + " voters tolerate no more failures than " + (voters - 1) + ".");
    }
    if (!configuration.changeBlocker().isEmpty()) {
      page.add("p", "", "Members cannot change now: " + configuration.changeBlocker());
    }
  }
}
