package raftkv.api.json;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;

/** The fixed table from paths to gRPC methods. Calls between members have no path. */
final class Routes {

  /** etcd dropped the older prefixes, but some clients still default to them. */
  private static final List<String> ETCD_PREFIXES = List.of("/v3/", "/v3beta/", "/v3alpha/");

  private static final String ETCD =
      """
      kv/range                         etcdserverpb.KV/Range
      kv/put                           etcdserverpb.KV/Put
      kv/deleterange                   etcdserverpb.KV/DeleteRange
      kv/txn                           etcdserverpb.KV/Txn
      kv/compaction                    etcdserverpb.KV/Compact
      watch                            etcdserverpb.Watch/Watch
      lease/grant                      etcdserverpb.Lease/LeaseGrant
      lease/keepalive                  etcdserverpb.Lease/LeaseKeepAlive
      lease/revoke                     etcdserverpb.Lease/LeaseRevoke
      lease/timetolive                 etcdserverpb.Lease/LeaseTimeToLive
      lease/leases                     etcdserverpb.Lease/LeaseLeases
      kv/lease/revoke                  etcdserverpb.Lease/LeaseRevoke
      kv/lease/timetolive              etcdserverpb.Lease/LeaseTimeToLive
      kv/lease/leases                  etcdserverpb.Lease/LeaseLeases
      lock/lock                        v3lockpb.Lock/Lock
      lock/unlock                      v3lockpb.Lock/Unlock
      election/campaign                v3electionpb.Election/Campaign
      election/proclaim                v3electionpb.Election/Proclaim
      election/leader                  v3electionpb.Election/Leader
      election/observe                 v3electionpb.Election/Observe
      election/resign                  v3electionpb.Election/Resign
      cluster/member/list              etcdserverpb.Cluster/MemberList
      cluster/member/add               etcdserverpb.Cluster/MemberAdd
      cluster/member/remove            etcdserverpb.Cluster/MemberRemove
      cluster/member/update            etcdserverpb.Cluster/MemberUpdate
      cluster/member/promote           etcdserverpb.Cluster/MemberPromote
      maintenance/status               etcdserverpb.Maintenance/Status
      maintenance/alarm                etcdserverpb.Maintenance/Alarm
      maintenance/hash                 etcdserverpb.Maintenance/Hash
      maintenance/hashkv               etcdserverpb.Maintenance/HashKV
      maintenance/defragment           etcdserverpb.Maintenance/Defragment
      maintenance/snapshot             etcdserverpb.Maintenance/Snapshot
      maintenance/transfer-leadership  etcdserverpb.Maintenance/MoveLeader
      auth/enable                      etcdserverpb.Auth/AuthEnable
      auth/disable                     etcdserverpb.Auth/AuthDisable
      auth/status                      etcdserverpb.Auth/AuthStatus
      auth/authenticate                etcdserverpb.Auth/Authenticate
      auth/user/add                    etcdserverpb.Auth/UserAdd
      auth/user/get                    etcdserverpb.Auth/UserGet
      auth/user/list                   etcdserverpb.Auth/UserList
      auth/user/delete                 etcdserverpb.Auth/UserDelete
      auth/user/grant                  etcdserverpb.Auth/UserGrantRole
      auth/user/revoke                 etcdserverpb.Auth/UserRevokeRole
      auth/user/changepw               etcdserverpb.Auth/UserChangePassword
      auth/role/add                    etcdserverpb.Auth/RoleAdd
      auth/role/get                    etcdserverpb.Auth/RoleGet
      auth/role/list                   etcdserverpb.Auth/RoleList
      auth/role/delete                 etcdserverpb.Auth/RoleDelete
      auth/role/grant                  etcdserverpb.Auth/RoleGrantPermission
      auth/role/revoke                 etcdserverpb.Auth/RoleRevokePermission
      """;

  /**
   * Where a path leads.
   *
   * @param method the full name of the gRPC method
   * @param isNative whether it belongs to kv.v1, which rejects unknown fields and details errors
   */
  record Route(String method, boolean isNative) {}

  private Routes() {}

  /** All routes, by path. */
  static Map<String, Route> all() {
    Map<String, Route> routes = new HashMap<>();
    for (String line : ETCD.lines().toList()) {
      String[] columns = line.split(" +", 2);
      ETCD_PREFIXES.forEach(
          prefix -> routes.put(prefix + columns[0], new Route(columns[1], false)));
    }
    addNative(routes, "/v1/", KvServiceGrpc.getServiceDescriptor());
    addNative(routes, "/v1/cluster/", ClusterServiceGrpc.getServiceDescriptor());
    return Map.copyOf(routes);
  }

  /** CompareAndSet becomes compare-and-set. Pipeline is left out: it needs a two-way stream. */
  private static void addNative(
      Map<String, Route> routes, String prefix, ServiceDescriptor service) {
    for (MethodDescriptor<?, ?> method : service.getMethods()) {
      if (method.getType().clientSendsOneMessage()) {
        String words = String.valueOf(method.getBareMethodName()).replaceAll("\\B([A-Z])", "-$1");
        routes.put(
            prefix + words.toLowerCase(Locale.ROOT), new Route(method.getFullMethodName(), true));
      }
    }
  }
}
