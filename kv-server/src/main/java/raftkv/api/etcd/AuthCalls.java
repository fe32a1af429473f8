package raftkv.api.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.api.Call;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.etcd.AuthDisableRequest;
import raftkv.proto.etcd.AuthDisableResponse;
import raftkv.proto.etcd.AuthEnableRequest;
import raftkv.proto.etcd.AuthEnableResponse;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthRoleAddRequest;
import raftkv.proto.etcd.AuthRoleAddResponse;
import raftkv.proto.etcd.AuthRoleDeleteRequest;
import raftkv.proto.etcd.AuthRoleDeleteResponse;
import raftkv.proto.etcd.AuthRoleGetRequest;
import raftkv.proto.etcd.AuthRoleGetResponse;
import raftkv.proto.etcd.AuthRoleGrantPermissionRequest;
import raftkv.proto.etcd.AuthRoleGrantPermissionResponse;
import raftkv.proto.etcd.AuthRoleListRequest;
import raftkv.proto.etcd.AuthRoleListResponse;
import raftkv.proto.etcd.AuthRoleRevokePermissionRequest;
import raftkv.proto.etcd.AuthRoleRevokePermissionResponse;
import raftkv.proto.etcd.AuthStatusRequest;
import raftkv.proto.etcd.AuthStatusResponse;
import raftkv.proto.etcd.AuthUserAddRequest;
import raftkv.proto.etcd.AuthUserAddResponse;
import raftkv.proto.etcd.AuthUserChangePasswordRequest;
import raftkv.proto.etcd.AuthUserChangePasswordResponse;
import raftkv.proto.etcd.AuthUserDeleteRequest;
import raftkv.proto.etcd.AuthUserDeleteResponse;
import raftkv.proto.etcd.AuthUserGetRequest;
import raftkv.proto.etcd.AuthUserGetResponse;
import raftkv.proto.etcd.AuthUserGrantRoleRequest;
import raftkv.proto.etcd.AuthUserGrantRoleResponse;
import raftkv.proto.etcd.AuthUserListRequest;
import raftkv.proto.etcd.AuthUserListResponse;
import raftkv.proto.etcd.AuthUserRevokeRoleRequest;
import raftkv.proto.etcd.AuthUserRevokeRoleResponse;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.AuthenticateResponse;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.raft.Bytes;
import raftkv.service.UserService;
import raftkv.service.auth.Permit;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.AuthChange;

/** etcd's service Auth, through which every API's users are managed. */
final class AuthCalls extends AuthGrpc.AuthImplBase {
  /** That of an etcd that never had users. */
  private static final long FIRST_REVISION = 1;

  private final EtcdNode node;
  private final UserService users;

  AuthCalls(EtcdNode node, UserService users) {
    this.node = node;
    this.users = users;
  }

  @Override
  public void authenticate(
      AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
    users.logIn(
        request.getName(),
        request.getPassword(),
        deadline(),
        Call.unary(node.errors, this::loginError, null, observer, MessageLite::getSerializedSize),
        token ->
            AuthenticateResponse.newBuilder().setHeader(node.header()).setToken(token).build());
  }

  /**
   * Go's client logs in to resume a watch, and gives it up after any error in etcd's words. While
   * authentication is off, its stream has no token, so {@link CutOffWatches} ends it in an outage.
   */
  private StatusRuntimeException loginError(Refusal refusal) {
    StatusRuntimeException error = EtcdErrors.of(refusal);
    return error.getStatus().getCode() == Status.Code.UNAVAILABLE && !node.machine.isAuthEnabled()
        ? EtcdErrors.inOurWords(Status.Code.UNAVAILABLE, refusal)
        : error;
  }

  @Override
  public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> observer) {
    read(
        Permit.USER,
        observer,
        auth ->
            AuthStatusResponse.newBuilder()
                .setHeader(node.header())
                .setEnabled(auth.isEnabled())
                .setAuthRevision(Math.max(FIRST_REVISION, auth.revision()))
                .build());
  }

  @Override
  public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> observer) {
    users.enable(
        deadline(),
        node.call(observer),
        () -> AuthEnableResponse.newBuilder().setHeader(node.header()).build());
  }

  @Override
  public void authDisable(
      AuthDisableRequest request, StreamObserver<AuthDisableResponse> observer) {
    change(
        new AuthChange.Disable(),
        observer,
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> observer) {
    Call<AuthUserAddResponse> call = node.call(observer);
    long deadline = deadline();
    Consumer<Bytes> add =
        hash ->
            users.change(
                new AuthChange.AddUser(request.getName(), hash),
                deadline,
                call,
                () -> AuthUserAddResponse.newBuilder().setHeader(node.header()).build());
    if (request.getOptions().getNoPassword()) {
      add.accept(Bytes.EMPTY);
    } else {
      withHash(request.getPassword(), request.getHashedPassword(), deadline, call, add);
    }
  }

  @Override
  public void userChangePassword(
      AuthUserChangePasswordRequest request,
      StreamObserver<AuthUserChangePasswordResponse> observer) {
    Call<AuthUserChangePasswordResponse> call = node.call(observer);
    long deadline = deadline();
    Consumer<Bytes> change =
        hash ->
            users.change(
                new AuthChange.ChangePassword(request.getName(), hash),
                deadline,
                call,
                () -> AuthUserChangePasswordResponse.newBuilder().setHeader(node.header()).build());
    if (request.getPassword().isEmpty() && request.getHashedPassword().isEmpty()) {
      // etcd would store a hash that nothing matches, which here would be final.
      call.refuse(Refusal.invalid("the new password is empty"));
    } else {
      withHash(request.getPassword(), request.getHashedPassword(), deadline, call, change);
    }
  }

  private void withHash(
      String password, String hashed, long deadline, Call<?> call, Consumer<Bytes> action) {
    if (password.isEmpty() && !hashed.isEmpty()) {
      call.run(() -> action.accept(AuthMessages.passwordHash(hashed)));
    } else {
      users.whenHashed(password, deadline, call, action);
    }
  }

  @Override
  public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> observer) {
    read(
        Permit.user(request.getName()),
        observer,
        auth -> {
          User user = auth.user(request.getName());
          if (user == null) {
            throw EtcdErrors.USER_NOT_FOUND.status();
          }
          return AuthUserGetResponse.newBuilder()
              .setHeader(node.header())
              .addAllRoles(user.roles())
              .build();
        });
  }

  @Override
  public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> observer) {
    read(
        Permit.ROOT,
        observer,
        auth ->
            AuthUserListResponse.newBuilder()
                .setHeader(node.header())
                .addAllUsers(auth.users().stream().map(User::name).toList())
                .build());
  }

  @Override
  public void userDelete(
      AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> observer) {
    change(
        new AuthChange.DeleteUser(request.getName()),
        observer,
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userGrantRole(
      AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> observer) {
    change(
        new AuthChange.GrantRole(request.getUser(), request.getRole()),
        observer,
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void userRevokeRole(
      AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> observer) {
    change(
        new AuthChange.RevokeRole(request.getName(), request.getRole()),
        observer,
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> observer) {
    change(
        new AuthChange.AddRole(request.getName()),
        observer,
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> observer) {
    read(
        Permit.role(request.getRole()),
        observer,
        auth ->
            AuthRoleGetResponse.newBuilder()
                .setHeader(node.header())
                .addAllPerm(AuthMessages.permissionsOf(request.getRole(), auth))
                .build());
  }

  @Override
  public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> observer) {
    read(
        Permit.ROOT,
        observer,
        auth ->
            AuthRoleListResponse.newBuilder()
                .setHeader(node.header())
                .addAllRoles(auth.roles().stream().map(Role::name).toList())
                .build());
  }

  @Override
  public void roleDelete(
      AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> observer) {
    change(
        new AuthChange.DeleteRole(request.getRole()),
        observer,
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void roleGrantPermission(
      AuthRoleGrantPermissionRequest request,
      StreamObserver<AuthRoleGrantPermissionResponse> observer) {
    if (!request.hasPerm()) {
      observer.onError(EtcdErrors.PERMISSION_NOT_GIVEN.status());
      return;
    }
    Call<AuthRoleGrantPermissionResponse> call = node.call(observer);
    call.run(() ->
        users.change(
            new AuthChange.GrantPermission(
                request.getName(), AuthMessages.permission(request.getPerm())),
            deadline(),
            call,
            () -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(node.header()).build()));
  }

  @Override
  public void roleRevokePermission(
      AuthRoleRevokePermissionRequest request,
      StreamObserver<AuthRoleRevokePermissionResponse> observer) {
    change(
        new AuthChange.RevokePermission(
            request.getRole(),
            AuthMessages.bytes(request.getKey()),
            AuthMessages.bytes(request.getRangeEnd())),
        observer,
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }

  private <A extends MessageLite> void change(
      AuthChange change, StreamObserver<A> observer, Function<ResponseHeader, A> response) {
    users.change(change, deadline(), node.call(observer), () -> response.apply(node.header()));
  }

  private <A extends MessageLite> void read(
      Permit permit, StreamObserver<A> observer, Function<AuthState, A> response) {
    node.service.read(
        new ReadRequest(new ReadRequest.Linearizable(), deadline()),
        permit,
        node.call(observer),
        machine -> response.apply(machine.auth()));
  }

  private long deadline() {
    return Call.answerBy(node.requests.nowNanos());
  }
}
