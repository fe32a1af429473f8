package raftkv.admin.http;

import java.util.ArrayList;
import java.util.List;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/**
 * The answer to "is my data safe now?", as far as this node knows.
 *
 * @param isGood whether nobody has to do anything
 */
record DataSafety(boolean isGood, String sentence) {

  static DataSafety of(NodeStatus status) {
    NodeId leader = status.raft().leader();
    if (!status.isServing() || leader == null) {
      return new DataSafety(
          false,
          "Acknowledged writes are on the disks of a majority. This node does not serve now: "
              + (status.condition().isEmpty() ? "no leader" : status.condition())
              + ".");
    }
    if (status.raft().role() != NodeView.RoleName.LEADER) {
      return new DataSafety(
          status.condition().isEmpty(),
          "This node follows node "
              + leader
              + ", last heard "
              + TextFormat.millis(status.contactAgeNanos())
              + " ago. That node's page tells what each member has."
              + trouble(status));
    }
    return ofLeader(status);
  }

  /** Learners and replicas never make the answer better or worse (safety rule 13.22). */
  private static DataSafety ofLeader(NodeStatus status) {
    List<String> missing = new ArrayList<>();
    for (NodeStatus.MemberStatus member : status.members()) {
      String lack = member.role().isInQuorum() ? lack(status, member) : "";
      if (!lack.isEmpty()) {
        missing.add("node " + member.node() + " " + lack);
      }
    }
    if (missing.isEmpty()) {
      int voters = status.configuration().voters();
      String all = voters == 1 ? "the only voter has" : "all " + voters + " voters have";
      return new DataSafety(
          status.condition().isEmpty(),
          "Yes: " + all + " every acknowledged write on disk." + margin(status) + trouble(status));
    }
    return new DataSafety(
        false,
        "Acknowledged writes are on the disks of a majority, but not everywhere: "
            + String.join(", ", missing)
            + "."
            + margin(status)
            + trouble(status));
  }

  /** What a voter lacks; empty if it has everything and accepts more. */
  private static String lack(NodeStatus status, NodeStatus.MemberStatus voter) {
    if (!voter.node().equals(status.self())) {
      if (!voter.linkState().equals(Transport.CONNECTED)) {
        return "is not connected";
      } else if (!voter.progress().responsive()) {
        return "does not respond";
      }
    }
    if (voter.role() == MemberRole.WIPED) {
      return "lost its data and awaits readmission";
    }
    boolean isComplete = voter.counts() && voter.matchIndex() >= status.raft().commitIndex();
    return isComplete
        ? ""
        : "lacks " + TextFormat.count(Math.max(1, voter.lagEntries())) + " entries";
  }

  private static String margin(NodeStatus status) {
    if (status.members().size() == 1) {
      return " There is no copy.";
    }
    int spare = status.configuration().spareVoters();
    if (spare <= 0) {
      return " If one more voter fails, writes stop.";
    }
    return " " + spare + (spare == 1 ? " more voter" : " more voters") + " may fail.";
  }

  private static String trouble(NodeStatus status) {
    return status.condition().isEmpty() ? "" : " But: " + status.condition() + ".";
  }
}
