package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.machine.Launcher;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.etcd.AuthEnableRequest;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthRoleAddRequest;
import raftkv.proto.etcd.AuthRoleGetRequest;
import raftkv.proto.etcd.AuthRoleGrantPermissionRequest;
import raftkv.proto.etcd.AuthUserAddRequest;
import raftkv.proto.etcd.AuthUserChangePasswordRequest;
import raftkv.proto.etcd.AuthUserGrantRoleRequest;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.Permission;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;

/**
 * Users with random roles may do the same after an import as in etcd.
 *
 * <p>Today's etcd rejects some permissions that older versions stored, but still serves a database
 * that has them. So the test grants placeholders, and overwrites them in the stopped etcd's file.
 * {@code -Drandom.seed} selects other roles, and {@code -Drandom.runs} sets the number of users.
 */
@Tag("long")
class ImportedRolesComparisonIT {
  private static final long SEED = Long.getLong("random.seed", 1);
  private static final int USERS = Integer.getInteger("random.runs", 25);

  /** As long as bcrypt allows. */
  private static final String PASSWORD = "p".repeat(72);

  /** So few that ranges often touch, overlap and repeat. {@code a\0} is the key after {@code a}. */
  private static final List<String> KEYS = List.of("\0", "a", "a\0", "b", "c", "\377");

  /** An empty range end means a single key, and a zero byte no upper bound. */
  private static final List<String> BOUNDS = List.of("", "\0", "a", "a\0", "b", "c", "\377");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Random random = new Random(SEED);
  private final List<Integer> etcdPorts = Installation.freePorts(2);
  private final String etcdEndpoint = "127.0.0.1:" + etcdPorts.get(0);
  private final List<Process> processes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  private final Map<String, List<Permission>> roles = new LinkedHashMap<>();
  private final Map<String, Set<String>> rolesOfUsers = new LinkedHashMap<>();
  private final Map<Permission, Permission> byPlaceholder = new LinkedHashMap<>();

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void accessDecisionsAndLoginsMatch() throws Exception {
    addAccounts(startEtcd());
    processes.get(0).destroy();
    assertThat(processes.get(0).waitFor(PATIENCE.toSeconds(), SECONDS)).isTrue();
    overwritePlaceholders(directory.resolve("etcd/member/snap/db"));
    Channel etcd = startEtcd();
    assertServesTheRoles(logIn(etcd, "root", PASSWORD));

    try (Cluster cluster = Cluster.of(1, directory, Cluster.PATIENT_ELECTIONS)) {
      importSnapshot(cluster.node(1).dataDirectory());
      cluster.startAll();
      Channel imported = connect(cluster.node(1).endpoint());
      Waiting.eventually("root logs in")
          .ignoreExceptions()
          .untilAsserted(() -> logIn(imported, "root", PASSWORD));

      assertSameDecisions(etcd, imported);
      assertOddPasswordsWork(etcd);
      assertOddPasswordsWork(imported);
    }
  }

  private void addAccounts(Channel etcd) {
    addUser(etcd, "root", Set.of("root"));
    addUser(etcd, "emptied", Set.of());
    changePassword(etcd, "emptied", "");
    for (int i = 0; i < USERS; i++) {
      addRole(etcd, "role" + i);
      Set<String> granted = new TreeSet<>(List.of("role" + i));
      if (random.nextBoolean()) {
        granted.add("role" + random.nextInt(i + 1));
      }
      addUser(etcd, "user" + i, granted);
      rolesOfUsers.put("user" + i, granted);
    }
    auth(etcd).authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private void addRole(Channel etcd, String name) {
    auth(etcd).roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    List<Permission> permissions = new ArrayList<>();
    for (int left = 1 + random.nextInt(5); left > 0; left--) {
      Permission permission =
          Permission.newBuilder()
              .setPermTypeValue(random.nextInt(12) == 0 ? 3 : random.nextInt(3)) // 3 is undefined
              .setKey(randomBound())
              .setRangeEnd(randomBound())
              .build();
      Permission placeholder =
          Permission.newBuilder()
              .setKey(bytes("placeholder-%06d".formatted(byPlaceholder.size())))
              .build();
      auth(etcd)
          .roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(placeholder)
                  .build());
      permissions.add(permission);
      byPlaceholder.put(placeholder, permission);
    }
    roles.put(name, permissions);
  }

  private ByteString randomBound() {
    return bytes(BOUNDS.get(random.nextInt(BOUNDS.size())));
  }

  private static void addUser(Channel server, String name, Set<String> granted) {
    auth(server)
        .userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
    for (String role : granted) {
      auth(server)
          .userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
    }
  }

  private static void changePassword(Channel server, String name, String password) {
    auth(server)
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /** Data pages have no checksum. An unknown field pads each permission to the same length. */
  private void overwritePlaceholders(Path database) throws IOException {
    String file = Files.readString(database, ISO_8859_1);
    for (Map.Entry<Permission, Permission> each : byPlaceholder.entrySet()) {
      String placeholder = each.getKey().toByteString().toString(ISO_8859_1);
      String permission = each.getValue().toByteString().toString(ISO_8859_1);
      int paddingBytes = placeholder.length() - permission.length() - 2;
      String padding = "" + (char) (15 << 3 | 2) + (char) paddingBytes + "-".repeat(paddingBytes);
      file = file.replace(placeholder, permission + padding);
    }
    Files.writeString(database, file, ISO_8859_1);
  }

  private void assertServesTheRoles(Channel root) {
    roles.forEach((name, permissions) ->
        assertThat(
                auth(root)
                    .roleGet(AuthRoleGetRequest.newBuilder().setRole(name).build())
                    .getPermList())
            .map(served ->
                served.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()).build())
            .isEqualTo(permissions));
  }

  private void importSnapshot(Path dataDirectory) {
    String file = directory.resolve("etcd.db").toString();
    Etcdctl.Result saved =
        new Etcdctl(List.of(etcdEndpoint), directory)
            .call("", "--user=root:" + PASSWORD, "snapshot", "save", file);
    assertThat(saved.exitCode()).as(saved.err()).isZero();
    List<String> command =
        List.of(
            Installation.launcher("kv-server").toString(),
            "restore",
            file,
            "--id=1",
            "--members=1",
            "--cluster=imported",
            "--data-dir=" + dataDirectory);
    Program restore = Program.run(directory, Map.of(), PATIENCE, command);
    assertThat(restore.exitCode()).as(restore.err()).isZero();
  }

  private void assertSameDecisions(Channel etcd, Channel imported) throws Exception {
    int requests = 0;
    int allowed = 0;
    for (Map.Entry<String, Set<String>> user : rolesOfUsers.entrySet()) {
      Map<String, Future<?>> inEtcd = sendRequests(logIn(etcd, user.getKey(), PASSWORD));
      Map<String, Future<?>> afterImport = sendRequests(logIn(imported, user.getKey(), PASSWORD));
      Set<String> expected = allowedOf(inEtcd);
      assertThat(allowedOf(afterImport))
          .as("seed %d, roles %s", SEED, user.getValue().stream().map(roles::get).toList())
          .containsExactlyInAnyOrderElementsOf(expected);
      requests += inEtcd.size();
      allowed += expected.size();
    }
    assertThat(allowed).as("both decisions are common").isBetween(requests / 10, requests * 9 / 10);
  }

  /**
   * Puts every key, and reads and deletes every range that can contain one. For other ranges,
   * etcd's decision depends on the shape of its interval tree, and gives access to nothing.
   */
  private static Map<String, Future<?>> sendRequests(Channel user) {
    Map<String, Future<?>> calls = new LinkedHashMap<>();
    for (String text : KEYS) {
      ByteString key = bytes(text);
      String name = TextFormat.escapeBytes(key);
      calls.put(
          "put " + name,
          send(user, KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(key).build()));
      for (String bound : BOUNDS) {
        if (bound.compareTo("\0") > 0 && bound.compareTo(text) <= 0) {
          continue;
        }
        ByteString end = bytes(bound);
        String range = name + ".." + TextFormat.escapeBytes(end);
        RangeRequest get = RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
        DeleteRangeRequest delete =
            DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
        calls.put("get " + range, send(user, KVGrpc.getRangeMethod(), get));
        calls.put("delete " + range, send(user, KVGrpc.getDeleteRangeMethod(), delete));
      }
    }
    return calls;
  }

  private static <Q> Future<?> send(Channel user, MethodDescriptor<Q, ?> method, Q request) {
    return ClientCalls.futureUnaryCall(user.newCall(method, CallOptions.DEFAULT), request);
  }

  private static Set<String> allowedOf(Map<String, Future<?>> calls) throws Exception {
    Set<String> allowed = new TreeSet<>();
    for (Map.Entry<String, Future<?>> call : calls.entrySet()) {
      try {
        call.getValue().get(PATIENCE.toSeconds(), SECONDS);
        allowed.add(call.getKey());
      } catch (ExecutionException refused) {
        assertThat(Status.fromThrowable(refused).getCode())
            .as("%s: %s", call.getKey(), refused)
            .isEqualTo(Status.Code.PERMISSION_DENIED);
      }
    }
    return allowed;
  }

  private static void assertOddPasswordsWork(Channel server) {
    Channel root = logIn(server, "root", PASSWORD + " and more than bcrypt reads");
    for (String password : List.of("", PASSWORD)) {
      assertThatThrownBy(() -> logIn(server, "emptied", password))
          .hasMessageContaining("authentication failed");
    }
    changePassword(root, "emptied", "new");
    logIn(server, "emptied", "new");
  }

  private Channel startEtcd() throws IOException {
    List<String> peers = List.of("127.0.0.1:" + etcdPorts.get(1));
    processes.add(
        Launcher.etcd(EtcdPrograms.etcd(), 1, etcdEndpoint, peers, directory.resolve("etcd"))
            .with("--bcrypt-cost=4", "--log-level=error")
            .start(directory.resolve("etcd.out")));
    return connect(etcdEndpoint);
  }

  private Channel connect(String endpoint) {
    ManagedChannel channel = ManagedChannelBuilder.forTarget(endpoint).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  private static Channel logIn(Channel server, String name, String password) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        auth(server).authenticate(request).getToken());
    return ClientInterceptors.intercept(server, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static AuthGrpc.AuthBlockingStub auth(Channel server) {
    return AuthGrpc.newBlockingStub(server)
        .withWaitForReady()
        .withDeadlineAfter(PATIENCE.toSeconds(), SECONDS);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }
}
