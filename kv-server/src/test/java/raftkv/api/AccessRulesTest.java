package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.identity.Identity.Role;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.ClusterId;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/** Every method of every service, with every kind of certificate. */
final class AccessRulesTest {
  private static final Set<String> OF_MEMBERS =
      Set.of(
          "raft.v1.RaftPeer/Exchange",
          "raft.v1.RaftPeer/Forward",
          "raft.v1.RaftPeer/InstallSnapshot",
          "raft.v1.RaftPeer/FetchLog",
          "raft.v1.RaftPeer/Probe",
          "raft.v1.RaftPeer/Prove",
          "raft.v1.RaftPeer/Join",
          "raft.v1.RaftPeer/ForwardMember");

  private static final Set<String> OF_OPERATORS =
      Set.of(
          "kv.v1.ClusterService/TransferLeadership",
          "kv.v1.ClusterService/Snapshot",
          "kv.v1.ClusterService/Backup",
          "kv.v1.ClusterService/FinishUpgrade",
          "kv.v1.ClusterService/SetLimits",
          "kv.v1.ClusterService/ForgetClientIds",
          "kv.v1.ClusterService/ReportBackup",
          "kv.v1.ClusterService/Diagnose",
          "kv.v1.ClusterService/FollowLog",
          "kv.v1.ClusterService/Top",
          "kv.v1.ClusterService/Clients",
          "kv.v1.ClusterService/AddMember",
          "kv.v1.ClusterService/RemoveMember",
          "kv.v1.ClusterService/ReplaceMember",
          "kv.v1.ClusterService/PromoteMember",
          "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Cluster/MemberRemove",
          "etcdserverpb.Cluster/MemberUpdate",
          "etcdserverpb.Cluster/MemberPromote",
          "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/Snapshot",
          "etcdserverpb.Maintenance/MoveLeader",
          "etcdserverpb.Maintenance/Downgrade",
          "etcdserverpb.Auth/AuthEnable",
          "etcdserverpb.Auth/AuthDisable",
          "etcdserverpb.Auth/UserAdd",
          "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/UserList",
          "etcdserverpb.Auth/UserDelete",
          "etcdserverpb.Auth/UserChangePassword",
          "etcdserverpb.Auth/UserGrantRole",
          "etcdserverpb.Auth/UserRevokeRole",
          "etcdserverpb.Auth/RoleAdd",
          "etcdserverpb.Auth/RoleGet",
          "etcdserverpb.Auth/RoleList",
          "etcdserverpb.Auth/RoleDelete",
          "etcdserverpb.Auth/RoleGrantPermission",
          "etcdserverpb.Auth/RoleRevokePermission");

  @Test
  void clientsAndCallersWithoutCertificateMakeNoCallsOfMembersAndOperators() {
    Set<String> both = new TreeSet<>(OF_MEMBERS);
    both.addAll(OF_OPERATORS);

    assertThat(refused(with(Role.CLIENT, "web"))).isEqualTo(both);
    assertThat(refused(CallerIdentity.UNKNOWN)).isEqualTo(both);
  }

  @Test
  void operatorsMakeNoCallsOfMembers() {
    assertThat(refused(with(Role.OPERATOR, "alice"))).isEqualTo(OF_MEMBERS);
  }

  @Test
  void membersMakeNoCallsOfOperators() {
    assertThat(refused(with(Role.NODE, "1"))).isEqualTo(OF_OPERATORS);
  }

  /** Safety rule 13.16: refusing everything would shut out a node that is added again. */
  @Test
  void removedNodeMakesNoClientCallsButStillReachesTheTransport() {
    Roster roster =
        new Roster(
            812,
            List.of(new Roster.Member(new NodeId(1), "kv1:9001", false)),
            List.of(new Roster.Removal(new NodeId(4), 812)));
    Membership committed = new Membership(new ClusterId(1, 1), List.of(), roster);
    CallerIdentity removed = with(Role.NODE, "4");
    MethodDescriptor<?, ?> get = KvServiceGrpc.getGetMethod();

    assertThat(AccessRules.of(get).removalRefusal(removed, committed)).endsWith("at index 812");
    assertThat(AccessRules.of(RaftPeerGrpc.getExchangeMethod()).removalRefusal(removed, committed))
        .isNull();
    assertThat(AccessRules.of(get).removalRefusal(with(Role.NODE, "1"), committed)).isNull();
    assertThat(AccessRules.of(get).removalRefusal(with(Role.CLIENT, "4"), committed)).isNull();
  }

  @Test
  void methodWithoutRowIsRefused() {
    MethodDescriptor<?, ?> added =
        KvServiceGrpc.getPutMethod().toBuilder().setFullMethodName("kv.v1.KvService/New").build();

    assertThat(AccessRules.of(added).connectionRefusal(added, with(Role.OPERATOR, "alice"), true))
        .contains("not available to any caller");
  }

  private static CallerIdentity with(Role role, String name) {
    return new CallerIdentity(true, new Identity("raftkv", role, name));
  }

  private static Set<String> refused(CallerIdentity caller) {
    Set<String> refused = new TreeSet<>();
    for (MethodDescriptor<?, ?> method : AccessTable.methods()) {
      if (AccessTable.refuses(method, caller)) {
        refused.add(method.getFullMethodName());
      }
    }
    return refused;
  }
}
