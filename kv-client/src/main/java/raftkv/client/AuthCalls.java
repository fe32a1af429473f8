package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import raftkv.client.session.RequestKind;
import raftkv.proto.etcd.AuthDisableRequest;
import raftkv.proto.etcd.AuthEnableRequest;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthRoleAddRequest;
import raftkv.proto.etcd.AuthRoleDeleteRequest;
import raftkv.proto.etcd.AuthRoleGetRequest;
import raftkv.proto.etcd.AuthRoleGrantPermissionRequest;
import raftkv.proto.etcd.AuthRoleListRequest;
import raftkv.proto.etcd.AuthRoleRevokePermissionRequest;
import raftkv.proto.etcd.AuthStatusRequest;
import raftkv.proto.etcd.AuthStatusResponse;
import raftkv.proto.etcd.AuthUserAddRequest;
import raftkv.proto.etcd.AuthUserChangePasswordRequest;
import raftkv.proto.etcd.AuthUserDeleteRequest;
import raftkv.proto.etcd.AuthUserGetRequest;
import raftkv.proto.etcd.AuthUserGrantRoleRequest;
import raftkv.proto.etcd.AuthUserListRequest;
import raftkv.proto.etcd.AuthUserRevokeRoleRequest;
import raftkv.proto.etcd.UserAddOptions;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Manages users and roles, and turns authentication on and off. Thread-safe. While authentication
 * is on, changes and lists require the role {@code root} or an operator's certificate.
 *
 * <pre>{@code
 * AuthCalls auth = client.auth();
 * auth.addRole("web").join();
 * auth.grantPermission("web", Permission.of(Access.READWRITE, KeyRange.prefix("web/"))).join();
 * auth.addUser("alice", password).join();
 * auth.grantRole("alice", "web").join();
 * }</pre>
 *
 * <p>A change whose response is lost fails with the outcome {@code UNKNOWN}. It is not retried,
 * because that could undo another administrator's change; read the user or role to find out.
 */
public final class AuthCalls {
  private final Engine engine;

  AuthCalls(Engine engine) {
    this.engine = engine;
  }

  /**
   * Turns authentication on. The user {@code root} must exist and have the role {@code root}, and
   * the members must authenticate each other by certificates or a cluster secret.
   */
  public CompletableFuture<Void> enable() {
    return change(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  /** Turns authentication off. Users and roles are kept. */
  public CompletableFuture<Void> disable() {
    return change(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
  }

  /** Returns whether authentication is on. */
  public CompletableFuture<Boolean> isEnabled() {
    return read(
        AuthGrpc.getAuthStatusMethod(),
        AuthStatusRequest.getDefaultInstance(),
        AuthStatusResponse::getEnabled);
  }

  /** Creates a user without roles. A password has at most 72 bytes in UTF-8. */
  public CompletableFuture<Void> addUser(String user, String password) {
    return change(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(user).setPassword(password).build());
  }

  /** Creates a user who cannot log in, and is identified by a client certificate instead. */
  public CompletableFuture<Void> addUserWithoutPassword(String user) {
    UserAddOptions options = UserAddOptions.newBuilder().setNoPassword(true).build();
    return change(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(user).setOptions(options).build());
  }

  /** Deletes a user, which invalidates the user's tokens. */
  public CompletableFuture<Void> deleteUser(String user) {
    return change(
        AuthGrpc.getUserDeleteMethod(), AuthUserDeleteRequest.newBuilder().setName(user).build());
  }

  /** Sets a new password, which invalidates the user's tokens. */
  public CompletableFuture<Void> changePassword(String user, String password) {
    return change(
        AuthGrpc.getUserChangePasswordMethod(),
        AuthUserChangePasswordRequest.newBuilder().setName(user).setPassword(password).build());
  }

  /** Gives a role to a user. The role {@code root} need not exist. */
  public CompletableFuture<Void> grantRole(String user, String role) {
    return change(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  /** Takes a role from a user. */
  public CompletableFuture<Void> revokeRole(String user, String role) {
    return change(
        AuthGrpc.getUserRevokeRoleMethod(),
        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build());
  }

  /** Returns the names of all users. */
  public CompletableFuture<List<String>> users() {
    return read(
        AuthGrpc.getUserListMethod(),
        AuthUserListRequest.getDefaultInstance(),
        response -> List.copyOf(response.getUsersList()));
  }

  /** Returns the roles of a user. Users may ask about themselves. */
  public CompletableFuture<List<String>> rolesOf(String user) {
    return read(
        AuthGrpc.getUserGetMethod(),
        AuthUserGetRequest.newBuilder().setName(user).build(),
        response -> List.copyOf(response.getRolesList()));
  }

  /** Creates a role without permissions. */
  public CompletableFuture<Void> addRole(String role) {
    return change(
        AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(role).build());
  }

  /** Deletes a role and takes it from all users. */
  public CompletableFuture<Void> deleteRole(String role) {
    return change(
        AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteRequest.newBuilder().setRole(role).build());
  }

  /** Adds a permission to a role, replacing any for exactly the same keys. */
  public CompletableFuture<Void> grantPermission(String role, Permission permission) {
    AuthRoleGrantPermissionRequest.Builder request =
        AuthRoleGrantPermissionRequest.newBuilder().setName(role);
    request
        .getPermBuilder()
        .setPermType(raftkv.proto.etcd.Permission.Type.valueOf(permission.access().name()))
        .setKey(permission.key())
        .setRangeEnd(permission.rangeEnd());
    return change(AuthGrpc.getRoleGrantPermissionMethod(), request.build());
  }

  /** Removes a role's permission for exactly the same keys, whatever its access. */
  public CompletableFuture<Void> revokePermission(String role, Permission permission) {
    return change(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(permission.key())
            .setRangeEnd(permission.rangeEnd())
            .build());
  }

  /** Returns the names of all roles. */
  public CompletableFuture<List<String>> roles() {
    return read(
        AuthGrpc.getRoleListMethod(),
        AuthRoleListRequest.getDefaultInstance(),
        response -> List.copyOf(response.getRolesList()));
  }

  /** Returns the permissions of a role. Users may ask about their own roles. */
  public CompletableFuture<List<Permission>> permissionsOf(String role) {
    return read(
        AuthGrpc.getRoleGetMethod(),
        AuthRoleGetRequest.newBuilder().setRole(role).build(),
        response -> response.getPermList().stream().map(AuthCalls::permission).toList());
  }

  private static Permission permission(raftkv.proto.etcd.Permission message) {
    Permission.Access access = Permission.Access.valueOf(message.getPermType().name());
    return new Permission(access, message.getKey(), message.getRangeEnd());
  }

  private <Q extends MessageLite, A> CompletableFuture<Void> change(
      MethodDescriptor<Q, A> method, Q request) {
    return submit(method, RequestKind.ONCE, request, response -> response).thenAccept(done -> {});
  }

  private <Q extends MessageLite, A, R> CompletableFuture<R> read(
      MethodDescriptor<Q, A> method, Q request, Function<A, R> result) {
    return submit(method, RequestKind.READ, request, result);
  }

  private <Q extends MessageLite, A, R> CompletableFuture<R> submit(
      MethodDescriptor<Q, A> method, RequestKind kind, Q request, Function<A, R> result) {
    // etcd's response header does not name the leader.
    Function<A, ResponseHeader> header = response -> ResponseHeader.getDefaultInstance();
    return engine.submit(
        new Operation<>(method, kind, null, request, header, result), CallStyle.UNARY);
  }
}
