package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.identity.Identity.Role;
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
import raftkv.service.auth.Permit;

/**
 * Who may call which method. While authentication is off, the connection decides. While it is on,
 * the user does, who is named second below. A method without a row is refused, so that a new one is
 * not open by accident.
 */
// gRPC's descriptors and the permits are immutable, but not marked as such.
@SuppressWarnings("ImmutableEnumChecker")
enum AccessRules {
  /** Only nodes: these calls write any command and read everything. */
  MEMBER(
      Permit.PUBLIC,
      List.of(
          RaftPeerGrpc.getProveMethod(),
          RaftPeerGrpc.getExchangeMethod(),
          RaftPeerGrpc.getForwardMethod(),
          RaftPeerGrpc.getInstallSnapshotMethod(),
          RaftPeerGrpc.getFetchLogMethod(),
          RaftPeerGrpc.getProbeMethod(),
          RaftPeerGrpc.getJoinMethod(),
          RaftPeerGrpc.getForwardMemberMethod())),

  /**
   * Operators, or root. These calls act on the whole cluster or copy its data. A node that lags may
   * not know yet that authentication is on, so it decides after a linearizable read.
   */
  OPERATOR_WITH_QUORUM(
      Permit.ROOT,
      List.of(
          ClusterServiceGrpc.getBackupMethod(),
          ClusterServiceGrpc.getFollowLogMethod(),
          ClusterServiceGrpc.getAddMemberMethod(),
          ClusterServiceGrpc.getRemoveMemberMethod(),
          ClusterServiceGrpc.getReplaceMemberMethod(),
          ClusterServiceGrpc.getPromoteMemberMethod(),
          ClusterGrpc.getMemberAddMethod(),
          ClusterGrpc.getMemberRemoveMethod(),
          ClusterGrpc.getMemberUpdateMethod(),
          ClusterGrpc.getMemberPromoteMethod(),
          MaintenanceGrpc.getSnapshotMethod(),
          AuthGrpc.getAuthEnableMethod(),
          AuthGrpc.getAuthDisableMethod(),
          AuthGrpc.getUserAddMethod(),
          AuthGrpc.getUserListMethod(),
          AuthGrpc.getUserDeleteMethod(),
          AuthGrpc.getUserChangePasswordMethod(),
          AuthGrpc.getUserGrantRoleMethod(),
          AuthGrpc.getUserRevokeRoleMethod(),
          AuthGrpc.getRoleAddMethod(),
          AuthGrpc.getRoleListMethod(),
          AuthGrpc.getRoleDeleteMethod(),
          AuthGrpc.getRoleGrantPermissionMethod(),
          AuthGrpc.getRoleRevokePermissionMethod())),

  /** Operators, or root. These calls must work without a quorum, or are checked again at apply. */
  OPERATOR(
      Permit.ROOT,
      List.of(
          ClusterServiceGrpc.getTransferLeadershipMethod(),
          ClusterServiceGrpc.getSnapshotMethod(),
          ClusterServiceGrpc.getFinishUpgradeMethod(),
          ClusterServiceGrpc.getSetLimitsMethod(),
          ClusterServiceGrpc.getForgetClientIdsMethod(),
          ClusterServiceGrpc.getDiagnoseMethod(),
          ClusterServiceGrpc.getTopMethod(),
          ClusterServiceGrpc.getClientsMethod(),
          ClusterServiceGrpc.getReportBackupMethod(),
          MaintenanceGrpc.getDefragmentMethod(),
          MaintenanceGrpc.getMoveLeaderMethod(),
          MaintenanceGrpc.getDowngradeMethod())),

  /** Operators, or the user whom the handler finds to be concerned. */
  OWN_ACCOUNT(Permit.PUBLIC, List.of(AuthGrpc.getUserGetMethod(), AuthGrpc.getRoleGetMethod())),

  /** Every client, or root. */
  ROOT(
      Permit.ROOT,
      List.of(ClusterServiceGrpc.getStateHashMethod(), ClusterServiceGrpc.getPrefixUsageMethod())),

  /** Every client, or every user. Members too, which poll each other. */
  STATUS(
      Permit.USER,
      List.of(
          ClusterServiceGrpc.getStatusMethod(),
          ClusterServiceGrpc.getTimeMarksMethod(),
          ClusterServiceGrpc.getHealthMethod(),
          ClusterServiceGrpc.getMembersMethod(),
          ClusterServiceGrpc.getGetLimitsMethod(),
          MaintenanceGrpc.getStatusMethod(),
          MaintenanceGrpc.getAlarmMethod())),

  /** Every client. The service layer checks each request against the rights of its user. */
  DATA(
      Permit.PUBLIC,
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
          MaintenanceGrpc.getHashMethod(),
          MaintenanceGrpc.getHashKVMethod(),
          AuthGrpc.getAuthStatusMethod(),
          LockGrpc.getLockMethod(),
          LockGrpc.getUnlockMethod(),
          ElectionGrpc.getCampaignMethod(),
          ElectionGrpc.getProclaimMethod(),
          ElectionGrpc.getLeaderMethod(),
          ElectionGrpc.getObserveMethod(),
          ElectionGrpc.getResignMethod())),

  /** Every client, even before it logs in. Patroni needs the member list for that. */
  PUBLIC(
      Permit.PUBLIC,
      List.of(
          AuthGrpc.getAuthenticateMethod(),
          ClusterGrpc.getMemberListMethod(),
          HealthGrpc.getCheckMethod(),
          HealthGrpc.getWatchMethod(),
          ServerReflectionGrpc.getServerReflectionInfoMethod(),
          OldReflection.METHOD)),

  /** All other methods. */
  NOBODY(Permit.PUBLIC, List.of());

  private static final Map<String, AccessRules> BY_METHOD = new HashMap<>();

  static {
    for (AccessRules rule : values()) {
      rule.methods.forEach(method -> BY_METHOD.put(method.getFullMethodName(), rule));
    }
  }

  private final Permit permit;
  private final List<MethodDescriptor<?, ?>> methods;

  AccessRules(Permit permit, List<MethodDescriptor<?, ?>> methods) {
    this.permit = permit;
    this.methods = methods;
  }

  static AccessRules of(MethodDescriptor<?, ?> method) {
    return BY_METHOD.getOrDefault(method.getFullMethodName(), NOBODY);
  }

  /** What the caller needs while authentication is on, before the handler runs. */
  Permit permitFor(CallerIdentity caller) {
    return this == STATUS && caller.isProvenMember() ? Permit.PUBLIC : permit;
  }

  /** Why the connection does not allow the method for any user; null if it does. */
  @Nullable String connectionRefusal(
      MethodDescriptor<?, ?> method, CallerIdentity caller, boolean authEnabled) {
    if (this != MEMBER && !caller.isAdmitted()) {
      return caller + " is not in --tls-allowed-names";
    }
    return switch (this) {
      case NOBODY -> method.getFullMethodName() + " is not available to any caller";
      case MEMBER -> caller.mayBeMember() ? null : needs(method, caller, "a node's");
      case OPERATOR_WITH_QUORUM, OPERATOR, OWN_ACCOUNT ->
          authEnabled || caller.isOperatorWithoutAuth()
              ? null
              : needs(method, caller, "an operator's");
      case ROOT, STATUS, DATA, PUBLIC -> null;
    };
  }

  /**
   * Why the holder of a removed node's certificate may not call the method, or null if that does
   * not apply. Calls between nodes are left to the transport, since the id may be added again
   * (safety rule 13.16).
   */
  @Nullable String removalRefusal(CallerIdentity caller, @Nullable Membership committed) {
    Identity identity = caller.identity();
    if (identity == null || identity.role() != Role.NODE || committed == null || this == MEMBER) {
      return null;
    }
    long index = committed.removedAt(new NodeId(Integer.parseInt(identity.name())));
    return index == 0 ? null : caller + " was removed from the cluster at index " + index;
  }

  private static String needs(MethodDescriptor<?, ?> method, CallerIdentity caller, String whose) {
    return method.getFullMethodName() + " needs " + whose + " certificate, not " + caller;
  }
}
