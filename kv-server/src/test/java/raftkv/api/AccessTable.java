package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.ArrayList;
import java.util.List;
import raftkv.identity.CallerIdentity;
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

/** All methods of a node's port, and who may call them, for tests of a running node. */
public final class AccessTable {
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          RaftPeerGrpc.getServiceDescriptor(),
          KvServiceGrpc.getServiceDescriptor(),
          ClusterServiceGrpc.getServiceDescriptor(),
          HealthGrpc.getServiceDescriptor(),
          ServerReflectionGrpc.getServiceDescriptor(),
          io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor(),
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor());

  private AccessTable() {}

  /** Every method of every service. */
  public static List<MethodDescriptor<?, ?>> methods() {
    List<MethodDescriptor<?, ?>> all = new ArrayList<>();
    SERVICES.forEach(service -> all.addAll(service.getMethods()));
    return all;
  }

  /** Whether the rules refuse a call while authentication is off. */
  public static boolean refuses(MethodDescriptor<?, ?> method, CallerIdentity caller) {
    return AccessRules.of(method).connectionRefusal(method, caller, false) != null;
  }
}
