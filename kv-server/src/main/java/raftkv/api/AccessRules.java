package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.ports.CallerIdentity;
import raftkv.ports.Identity;
import raftkv.ports.Identity.Role;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * Who may call which method, if connections use TLS. Each method has a row; one without a row is
 * refused, so that a new method is not open by accident.
 */
enum AccessRules {
  /** Only nodes: these calls write any command and read everything. */
  MEMBER(
      List.of(
          RaftPeerGrpc.getExchangeMethod(),
          RaftPeerGrpc.getForwardMethod(),
          RaftPeerGrpc.getInstallSnapshotMethod(),
          RaftPeerGrpc.getFetchLogMethod(),
          RaftPeerGrpc.getProbeMethod(),
          RaftPeerGrpc.getJoinMethod(),
          RaftPeerGrpc.getProveMethod(),
          RaftPeerGrpc.getForwardMemberMethod())),

  /** Only operators: these calls change the cluster, copy all its data, or show logs. */
  OPERATOR(
      List.of(
          ClusterServiceGrpc.getTransferLeadershipMethod(),
          ClusterServiceGrpc.getSnapshotMethod(),
          ClusterServiceGrpc.getBackupMethod(),
          ClusterServiceGrpc.getFinishUpgradeMethod(),
          ClusterServiceGrpc.getSetLimitsMethod(),
          ClusterServiceGrpc.getDiagnoseMethod(),
          ClusterServiceGrpc.getAddMemberMethod(),
          ClusterServiceGrpc.getRemoveMemberMethod(),
          ClusterServiceGrpc.getReplaceMemberMethod(),
          ClusterServiceGrpc.getPromoteMemberMethod(),
          ClusterGrpc.getMemberAddMethod(),
          ClusterGrpc.getMemberRemoveMethod(),
          ClusterGrpc.getMemberUpdateMethod(),
          ClusterGrpc.getMemberPromoteMethod(),
          MaintenanceGrpc.getDefragmentMethod(),
          MaintenanceGrpc.getSnapshotMethod(),
          MaintenanceGrpc.getMoveLeaderMethod(),
          MaintenanceGrpc.getDowngradeMethod())),

  /** Everybody whom the port lets in. */
  CLIENT(
      List.of(
          KvServiceGrpc.getPutMethod(),
          KvServiceGrpc.getGetMethod(),
          KvServiceGrpc.getDeleteMethod(),
          KvServiceGrpc.getCompareAndSetMethod(),
          KvServiceGrpc.getListMethod(),
          KvServiceGrpc.getCountMethod(),
          KvServiceGrpc.getDeleteRangeMethod(),
          KvServiceGrpc.getTxnMethod(),
          KvServiceGrpc.getWatchMethod(),
          KvServiceGrpc.getLeaseGrantMethod(),
          KvServiceGrpc.getLeaseRevokeMethod(),
          KvServiceGrpc.getLeaseKeepAliveMethod(),
          KvServiceGrpc.getLeaseInfoMethod(),
          KvServiceGrpc.getGetRequestOutcomeMethod(),
          KvServiceGrpc.getPipelineMethod(),
          ClusterServiceGrpc.getStatusMethod(),
          ClusterServiceGrpc.getHealthMethod(),
          ClusterServiceGrpc.getMembersMethod(),
          ClusterServiceGrpc.getGetLimitsMethod(),
          ClusterServiceGrpc.getStateHashMethod(),
          HealthGrpc.getCheckMethod(),
          HealthGrpc.getWatchMethod(),
          ServerReflectionGrpc.getServerReflectionInfoMethod(),
          OldReflection.METHOD,
          KVGrpc.getRangeMethod(),
          KVGrpc.getRangeStreamMethod(),
          KVGrpc.getPutMethod(),
          KVGrpc.getDeleteRangeMethod(),
          KVGrpc.getTxnMethod(),
          KVGrpc.getCompactMethod(),
          WatchGrpc.getWatchMethod(),
          LeaseGrpc.getLeaseGrantMethod(),
          LeaseGrpc.getLeaseRevokeMethod(),
          LeaseGrpc.getLeaseKeepAliveMethod(),
          LeaseGrpc.getLeaseTimeToLiveMethod(),
          LeaseGrpc.getLeaseLeasesMethod(),
          ClusterGrpc.getMemberListMethod(),
          MaintenanceGrpc.getAlarmMethod(),
          MaintenanceGrpc.getStatusMethod(),
          MaintenanceGrpc.getHashMethod(),
          MaintenanceGrpc.getHashKVMethod(),
          AuthGrpc.getAuthStatusMethod(),
          AuthGrpc.getAuthenticateMethod(),
          LockGrpc.getLockMethod(),
          LockGrpc.getUnlockMethod(),
          ElectionGrpc.getCampaignMethod(),
          ElectionGrpc.getProclaimMethod(),
          ElectionGrpc.getLeaderMethod(),
          ElectionGrpc.getObserveMethod(),
          ElectionGrpc.getResignMethod()));

  private static final Map<String, AccessRules> BY_METHOD = new HashMap<>();

  static {
    for (AccessRules rule : values()) {
      rule.methods.forEach(method -> BY_METHOD.put(method.getFullMethodName(), rule));
    }
  }

  // gRPC's descriptors are immutable, but not marked as such.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<MethodDescriptor<?, ?>> methods;

  AccessRules(List<MethodDescriptor<?, ?>> methods) {
    this.methods = methods;
  }

  /** Why the caller may not call the method, or null if it may. */
  static @Nullable String refusal(MethodDescriptor<?, ?> method, CallerIdentity caller) {
    AccessRules rule = BY_METHOD.get(method.getFullMethodName());
    if (rule == null) {
      return method.getFullMethodName() + " is open to nobody";
    }
    return switch (rule) {
      case CLIENT -> caller.isAdmitted() ? null : needs(method, caller, "an allowed");
      case MEMBER -> caller.mayBeMember() ? null : needs(method, caller, "a node's");
      case OPERATOR ->
          caller.isOperatorWithoutAuth() ? null : needs(method, caller, "an operator's");
    };
  }

  /**
   * Why the holder of a removed node's certificate may not call the method, or null if that does
   * not apply. Calls between nodes are left to the transport, since the id may be added again
   * (safety rule 13.16).
   */
  static @Nullable String removalRefusal(
      MethodDescriptor<?, ?> method, CallerIdentity caller, @Nullable Membership committed) {
    Identity identity = caller.identity();
    if (identity == null
        || identity.role() != Role.NODE
        || committed == null
        || BY_METHOD.get(method.getFullMethodName()) == MEMBER) {
      return null;
    }
    long index = committed.removedAt(new NodeId(Integer.parseInt(identity.name())));
    return index == 0 ? null : caller + " was removed from the cluster at index " + index;
  }

  private static String needs(MethodDescriptor<?, ?> method, CallerIdentity caller, String whose) {
    return method.getFullMethodName() + " needs " + whose + " certificate, not " + caller;
  }
}
