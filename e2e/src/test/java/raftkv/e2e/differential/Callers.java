package raftkv.e2e.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import raftkv.proto.etcd.AuthDisableRequest;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthRoleDeleteRequest;
import raftkv.proto.etcd.AuthRoleListRequest;
import raftkv.proto.etcd.AuthUserDeleteRequest;
import raftkv.proto.etcd.AuthUserListRequest;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.AuthenticateResponse;

/** The tokens of one run, and who makes its calls. Owned by the thread of the run. */
final class Callers {
  static final String ROOT = "root";

  /** Root's password in every program, so that a run can always be cleaned up. */
  private static final String ROOT_PASSWORD = "secret";

  /** A caller whose token no server has issued. */
  static final String FORGER = "forger";

  /** Hashes of cost 4, so that a login takes a millisecond. */
  private static final Map<String, String> HASHES =
      Map.of(
          ROOT_PASSWORD,
          "$2b$04$5v2.atIqxB.O7TUvxXdOhOCzRKK/Vmm1IiR/uYff1dhWyU4TeWF3G",
          "other",
          "$2b$04$aJ7Qnt06.DMt6BOuRFnvuuhKPlsYkQmcv7OePN9jtAplxVRp5vjE.");

  private static final AtomicLong NEXT_RUN = new AtomicLong(System.currentTimeMillis());

  /** Makes names unique, or the failed logins of all runs would add up to a delay. */
  private final String suffix = "-" + NEXT_RUN.getAndIncrement();

  private final Server server;
  private final Map<String, String> tokens = new HashMap<>(Map.of(FORGER, "forged.1"));
  private Server current;

  Callers(Server server) {
    this.server = server;
    this.current = server;
  }

  /** The server as the current caller reaches it. */
  Server current() {
    return current;
  }

  /** Continues with the latest token of a user, or with none if the user has never logged in. */
  void become(String user) {
    String token = tokens.get(user);
    current = token == null ? server : server.withToken(token);
  }

  /** Calls a method of the Auth service. After a login, that user is the caller. */
  Message call(Step step) {
    if (step.request() instanceof AuthenticateRequest login) {
      logIn(login);
      return AuthenticateResponse.getDefaultInstance();
    }
    Message request = server.isOurs() ? hashed(step.request()) : step.request();
    return Messages.rewrite(
        current.call(step.descriptor(), withSuffix(request)),
        (field, value) -> value instanceof String name ? name.replace(suffix, "") : value);
  }

  private Message withSuffix(Message request) {
    Set<String> names = Set.of("name", "user", "role");
    return Messages.rewrite(
        request,
        (field, value) ->
            names.contains(field.getName()) && !value.equals(ROOT) ? value + suffix : value);
  }

  /** The product has no option for the cost. etcd has, but ignores the hash of a new user. */
  private static Message hashed(Message request) {
    FieldDescriptor password = request.getDescriptorForType().findFieldByName("password");
    String hash = password == null ? null : HASHES.get((String) request.getField(password));
    if (hash == null) {
      return request;
    }
    return request.toBuilder()
        .clearField(password)
        .setField(
            request.getDescriptorForType().findFieldByName("hashedPassword"),
            Base64.getEncoder().encodeToString(hash.getBytes(StandardCharsets.US_ASCII)))
        .build();
  }

  private void logIn(AuthenticateRequest login) {
    AuthenticateRequest request = (AuthenticateRequest) withSuffix(login);
    tokens.put(login.getName(), server.call(AuthGrpc.getAuthenticateMethod(), request).getToken());
    become(login.getName());
  }

  /** Turns authentication off, and deletes all users and roles. */
  void reset() {
    try {
      logIn(AuthenticateRequest.newBuilder().setName(ROOT).setPassword(ROOT_PASSWORD).build());
      current.call(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      // It may be off already.
      if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) {
        throw e;
      }
    }
    AuthUserListRequest users = AuthUserListRequest.getDefaultInstance();
    for (String user : server.call(AuthGrpc.getUserListMethod(), users).getUsersList()) {
      server.call(
          AuthGrpc.getUserDeleteMethod(), AuthUserDeleteRequest.newBuilder().setName(user).build());
    }
    AuthRoleListRequest roles = AuthRoleListRequest.getDefaultInstance();
    for (String role : server.call(AuthGrpc.getRoleListMethod(), roles).getRolesList()) {
      server.call(
          AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }
  }
}
