package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.health.v1.HealthGrpc;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.raft.v1.RaftPeerGrpc;

/**
 * Refuses calls on client connections above the limit: the client gets an error that names the
 * limit, then the connection closes. Connections of members, backups, and calls for the node's
 * status or health are always served.
 *
 * <p>Also counts each call against the limit of its kind, and refuses it above that (ADR 57).
 */
final class ConnectionGuard implements GuardedMethods.Guard {
  private static final Set<String> ALWAYS_SERVED =
      Set.of(RaftPeerGrpc.SERVICE_NAME, ClusterServiceGrpc.SERVICE_NAME, HealthGrpc.SERVICE_NAME);

  private static final Set<String> BACKUPS =
      Set.of(
          ClusterServiceGrpc.getBackupMethod().getFullMethodName(),
          ClusterServiceGrpc.getFollowLogMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName());

  /** A backup begins with it if the cluster has users. */
  private static final String LOGIN = AuthGrpc.getAuthenticateMethod().getFullMethodName();

  /** The exceptions to the rule that unary calls are short and streams are long-lived. */
  private static final Map<String, CallKind> KINDS =
      Map.of(
          LockGrpc.getLockMethod().getFullMethodName(), CallKind.WAITING,
          ElectionGrpc.getCampaignMethod().getFullMethodName(), CallKind.WAITING,
          ElectionGrpc.getObserveMethod().getFullMethodName(), CallKind.WAITING,
          WatchGrpc.getWatchMethod().getFullMethodName(), CallKind.WAITING,
          KvServiceGrpc.getWatchMethod().getFullMethodName(), CallKind.WAITING,
          LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(), CallKind.SESSION,
          KvServiceGrpc.getPipelineMethod().getFullMethodName(), CallKind.SESSION,
          // Its caller is not known to be a member yet, so the limits for clients apply.
          RaftPeerGrpc.getProveMethod().getFullMethodName(), CallKind.SHORT);

  private final ConnectionLimit limit;
  private final Errors errors;

  ConnectionGuard(ConnectionLimit limit, Errors errors) {
    this.limit = limit;
    this.errors = errors;
  }

  @Override
  public boolean admits(GuardedCall<?, ?> call, Metadata headers) {
    if (limit.clients() >= limit.maxClients() && isRefused(call)) {
      refuseConnection(call);
      return false;
    }
    MethodDescriptor<?, ?> method = call.getMethodDescriptor();
    CallKind kind = kindOf(method);
    Runnable reject = () -> refuseOverloaded(call, "memory for incoming requests");
    Excess excess = limit.admit(kind, method.getType().clientSendsOneMessage() ? reject : null);
    if (excess != null && kind == CallKind.SHORT) {
      refuseOverloaded(call, excess.limit());
    } else if (excess != null) {
      boolean shouldResume = isEtcdWatch(call) && !excess.isOwn();
      errors.log().abort(call, Errors.tooManyStreams(excess.limit(), shouldResume));
      errors.log().nameLargestClients();
    }
    return excess == null;
  }

  private void refuseOverloaded(GuardedCall<?, ?> call, String limit) {
    errors.log().abort(call, errors.overloaded(limit, call.getMethodDescriptor()));
  }

  private static boolean isEtcdWatch(GuardedCall<?, ?> call) {
    return WatchGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
        && !call.isJson();
  }

  /** A guard that admits every call. It follows the one that checks the caller's permission. */
  boolean keepBackup(GuardedCall<?, ?> call, Metadata headers) {
    if (BACKUPS.contains(call.getMethodDescriptor().getFullMethodName())) {
      limit.keepForBackup(local(call.getAttributes()), remote(call.getAttributes()));
    }
    return true;
  }

  static CallKind kindOf(MethodDescriptor<?, ?> method) {
    CallKind exception = KINDS.get(method.getFullMethodName());
    if (exception != null) {
      return exception;
    }
    // On the client port, all methods for members are unknown.
    if (RaftPeerGrpc.SERVICE_NAME.equals(method.getServiceName())
        && method.getType() != MethodDescriptor.MethodType.UNKNOWN) {
      return CallKind.MEMBER;
    }
    return method.getType() == MethodDescriptor.MethodType.UNARY
        ? CallKind.SHORT
        : CallKind.LONG_LIVED;
  }

  private boolean isRefused(ServerCall<?, ?> call) {
    SocketAddress local = local(call.getAttributes());
    SocketAddress remote = remote(call.getAttributes());
    String method = call.getMethodDescriptor().getFullMethodName();
    return local != null
        && remote != null
        && !ALWAYS_SERVED.contains(String.valueOf(call.getMethodDescriptor().getServiceName()))
        && !BACKUPS.contains(method)
        && !LOGIN.equals(method)
        && limit.isExceededBy(local, remote);
  }

  private void refuseConnection(GuardedCall<?, ?> call) {
    refuseOverloaded(
        call, "connections: this node serves " + limit.maxClients() + " clients at a time");
    limit.close(
        Objects.requireNonNull(local(call.getAttributes())),
        Objects.requireNonNull(remote(call.getAttributes())));
  }

  private static @Nullable SocketAddress local(Attributes transport) {
    return transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
  }

  private static @Nullable SocketAddress remote(Attributes transport) {
    return transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
  }
}
