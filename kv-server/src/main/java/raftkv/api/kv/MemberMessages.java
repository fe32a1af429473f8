package raftkv.api.kv;

import java.util.List;
import raftkv.api.Endpoints;
import raftkv.node.contract.Condition;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.NodeView;

/** Translates members and their roles to messages. */
record MemberMessages(Endpoints endpoints) {
  /** The leader's view. */
  MembersResponse ofLeader(MemberList list, ResponseHeader header) {
    return response(list, true, header);
  }

  /** This node's own view. */
  MembersResponse ofNode(NodeStatus status, ResponseHeader header) {
    boolean leads = status.raft().role() == NodeView.RoleName.LEADER;
    return response(new MemberList(status.configuration(), status.members()), leads, header);
  }

  MemberChangeResult result(MemberResult result) {
    return MemberChangeResult.newBuilder()
        .setChanged(result.changed())
        .setConfigurationIndex(result.list().configuration().index())
        .addAllMembers(members(result.list(), true))
        .build();
  }

  /** This node's role, which says why if it is not a member. */
  static MemberRole roleOf(NodeStatus status) {
    if (status.condition().kind() == Condition.Kind.REMOVED) {
      return MemberRole.MEMBER_ROLE_REMOVED;
    }
    if (status.condition().kind() == Condition.Kind.SUSPENDED) {
      return MemberRole.MEMBER_ROLE_SUSPENDED;
    }
    var role = status.role();
    return role == null ? MemberRole.MEMBER_ROLE_UNSPECIFIED : role(role);
  }

  private MembersResponse response(MemberList list, boolean fromLeader, ResponseHeader header) {
    ConfigurationStatus configuration = list.configuration();
    MembersResponse.Builder response =
        MembersResponse.newBuilder()
            .setHeader(header)
            .setFromLeader(fromLeader)
            .setConfigurationIndex(configuration.index())
            .setChangeBlockedBy(configuration.changeBlocker())
            .addAllMembers(members(list, fromLeader));
    if (configuration.spareVoters() != ConfigurationStatus.UNKNOWN) {
      response.setSpareVoters(configuration.spareVoters());
    }
    return response.build();
  }

  private List<Member> members(MemberList list, boolean fromLeader) {
    return list.members().stream().map(member -> member(member, fromLeader)).toList();
  }

  private Member member(MemberStatus member, boolean fromLeader) {
    // The node whose view this is has no link to itself.
    boolean isViewer = member.linkState().isEmpty();
    return Member.newBuilder()
        .setNodeId(member.node().value())
        .setEndpoint(member.address())
        .setClientEndpoint(endpoints.forClients(member))
        .setIsLeader(member.isLeader())
        .setReachable(isViewer || member.linkState().equals(Transport.CONNECTED))
        .setMatchIndex(member.matchIndex())
        .setLag(member.lagEntries())
        .setCounts(member.counts())
        .setStanding(fromLeader ? (member.counts() ? "member" : "learner") : "")
        .setRole(role(member.role()))
        .setPromotionBlockedBy(member.progress().promotionBlocker())
        .setSnapshotBytes(member.progress().snapshotBytes())
        .setSnapshotSentBytes(member.progress().snapshotSentBytes())
        .build();
  }

  static MemberRole role(raftkv.node.contract.MemberRole role) {
    return switch (role) {
      case VOTER -> MemberRole.MEMBER_ROLE_VOTER;
      case WIPED -> MemberRole.MEMBER_ROLE_WIPED;
      case LEARNER -> MemberRole.MEMBER_ROLE_LEARNER;
      case REPLICA -> MemberRole.MEMBER_ROLE_REPLICA;
    };
  }
}
