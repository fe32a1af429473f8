package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.server.NodeWithUsers.DENIED;
import static raftkv.server.NodeWithUsers.INVALID_TOKEN;
import static raftkv.server.NodeWithUsers.NO_CREDENTIALS;
import static raftkv.server.NodeWithUsers.PREFIX;
import static raftkv.server.NodeWithUsers.login;

import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.kv.v1.PipelineResponse;

/** Logins, tokens, streams that lose their rights, and the audit log, on a running node. */
@Timeout(120)
@Tag("long")
class UsersTest {
  private static final String WATCH = "{'create_request':{" + PREFIX + "}}";
  private static final String KEY = "{'key':'<a/x>'}";
  private static final String GET = "{'calls':[{'id':1,'get':{'key':'a/x'}}]}";
  private static final String LOGIN_FAILED =
      "INVALID_ARGUMENT etcdserver: authentication failed, invalid user ID or password";

  private NodeWithUsers node;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    node = new NodeWithUsers(directory);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void revokingAPermissionEndsOnlyTheStreamsThatNeededIt() throws IOException {
    node.enable();
    ApiClient user = node.newUser("ann", "readers", "writers");
    node.operator.ok("Auth/RoleGrantPermission", "{'name':'readers','perm':{'key':'<c>'}}");
    node.operator.ok("Election/Campaign", "{'name':'<a/e>','value':'<v>'}");
    try (var etcd = started(user, "Watch/Watch", WATCH);
        var own = started(user, "KvService/Watch", "{'prefix':'a/'}");
        var observer = started(user, "Election/Observe", "{'name':'<a/e>'}");
        var pipeline = started(user, "KvService/Pipeline", GET);
        var http = startedOverHttp(user)) {
      etcd.send("{'create_request':{'key':'<c>'}}");
      assertThat(etcd.nextError()).isEmpty();

      node.operator.ok("Auth/RoleRevokePermission", "{'role':'readers'," + PREFIX + "}");

      String cancelled = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
      assertThat(etcd.nextError()).isEqualTo(cancelled);
      assertThat(ApiClient.errorOfJson(http.chunk())).isEqualTo(cancelled);
      assertThat(endOf(own)).startsWith("PERMISSION_DENIED");
      assertThat(observer.nextError()).isEqualTo("UNKNOWN etcdserver: permission denied");
      pipeline.send(GET);
      assertThat(pipeline.nextError()).startsWith("PERMISSION_DENIED");
      node.operator.ok("KV/Put", KEY);
      node.operator.ok("KV/Put", "{'key':'<c>'}");
      assertThat(((WatchResponse) etcd.next()).getEvents(0).getKv().getKey().toStringUtf8())
          .isEqualTo("c");
    }
  }

  @Test
  void losingARoleEndsARangeStreamAndABackupHalfway() {
    String put = "{'key':'a/%d','value':'" + "x".repeat(1 << 20) + "'}";
    for (int i = 0; i < 24; i++) {
      node.operator.ok("KvService/Put", put.replace("%d", "" + i));
    }
    node.enable();
    ApiClient user = node.newUser("ann", "root");
    try (var range = user.openPaused("KV/RangeStream", "{" + PREFIX + "}");
        var backup = user.openPaused("Maintenance/Snapshot", "{}")) {
      assertThat(List.of(range.nextError(), backup.nextError())).containsOnly("");

      node.operator.ok("Auth/UserRevokeRole", "{'name':'ann','role':'root'}");

      for (ApiClient.Stream stream : List.of(range, backup)) {
        stream.resume();
        assertThat(Stream.generate(stream::nextError).dropWhile(String::isEmpty).findFirst())
            .contains(DENIED);
      }
    }
  }

  @Test
  void tokenMayHaveTheBearerScheme() throws IOException {
    node.enable();
    String token = node.newUser("ann", "readers").token();

    for (String scheme : List.of("", "Bearer ", "bearer ")) {
      assertThat(node.anonymous.withToken(scheme + token).httpError("KV/Range", KEY)).isEmpty();
    }
    assertThat(node.anonymous.withToken("Basic " + token).httpError("KV/Range", KEY))
        .isEqualTo(INVALID_TOKEN);
  }

  @Test
  void losingARoleEndsTheWaitForALock() {
    node.enable();
    ApiClient user = node.newUser("ann", "readers", "writers");
    node.operator.ok("Lock/Lock", "{'name':'<a/l>'}");
    try (var waiter = user.open("Lock/Lock", "{'name':'<a/l>'}")) {
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> ((RangeResponse) user.ok("KV/Range", "{" + PREFIX + "}")).getCount() == 2);

      node.operator.ok("Auth/UserRevokeRole", "{'name':'ann','role':'writers'}");

      assertThat(waiter.nextError()).isEqualTo("UNKNOWN etcdserver: permission denied");
    }
  }

  @Test
  void deletingAUserOrChangingThePasswordEndsStreamsAndTokens() throws IOException {
    node.enable();
    ApiClient deleted = node.newUser("ann", "readers");
    ApiClient changed = node.newUser("bob", "readers");
    try (var etcd = started(deleted, "Watch/Watch", WATCH);
        var own = started(deleted, "KvService/Watch", "{'prefix':'a/'}");
        var other = started(changed, "Watch/Watch", WATCH);
        var http = startedOverHttp(deleted)) {
      node.operator.ok("Auth/UserDelete", "{'name':'ann'}");
      node.operator.ok("KV/Put", KEY);

      assertThat(etcd.nextError()).isEqualTo("UNAVAILABLE etcdserver: invalid auth token");
      assertThat(ApiClient.errorOfJson(http.chunk())).isEqualTo(INVALID_TOKEN);
      assertThat(endOf(own)).startsWith("UNAUTHENTICATED");
      assertThat(((WatchResponse) other.next()).getEventsCount()).isEqualTo(1);
      node.operator.ok("Auth/UserChangePassword", login("bob", "new"));
      assertThat(other.nextError()).isEqualTo("UNAVAILABLE etcdserver: invalid auth token");
    }
    assertResumingIsRefused(changed, "Unauthenticated desc = etcdserver: invalid auth token");
    node.newUser("ann", "readers");
    assertThat(deleted.error("KV/Range", KEY)).isEqualTo(INVALID_TOKEN);
    assertThat(changed.error("KV/Put", KEY)).isEqualTo(INVALID_TOKEN);
    assertThat(node.anonymous.error("Auth/Authenticate", login("bob", "secret of bob")))
        .isEqualTo(LOGIN_FAILED);
    NodeWithUsers.logIn(node.anonymous, "bob", "new").ok("KV/Range", KEY);
  }

  @Test
  void enablingAuthenticationEndsAnonymousStreams() throws IOException {
    try (var etcd = started(node.anonymous, "Watch/Watch", WATCH);
        var own = started(node.anonymous, "KvService/Watch", "{'prefix':'a/'}");
        var http = startedOverHttp(node.anonymous);
        var operators = started(node.operator, "Watch/Watch", WATCH)) {
      node.enable();
      node.operator.ok("KV/Put", KEY);

      assertThat(etcd.nextError()).isEqualTo("UNAVAILABLE etcdserver: user name is empty");
      assertResumingIsRefused(
          node.anonymous, "InvalidArgument desc = etcdserver: user name is empty");
      assertThat(ApiClient.errorOfJson(http.chunk())).isEqualTo(NO_CREDENTIALS);
      assertThat(endOf(own)).startsWith("UNAUTHENTICATED");
      assertThat(((WatchResponse) operators.next()).getEventsCount()).isEqualTo(1);
    }
  }

  @Test
  void anUnusedTokenExpiresButItsStreamsGoOn() throws IOException {
    node.enable();
    ApiClient user = node.newUser("ann", "readers", "writers");
    try (var watch = started(user, "Watch/Watch", WATCH);
        var pipeline = started(user, "KvService/Pipeline", GET)) {
      node.wallMillis.addAndGet(Duration.ofHours(14).toMillis());

      assertThat(user.error("KV/Range", KEY)).isEqualTo(INVALID_TOKEN);
      node.operator.ok("Auth/RoleAdd", "{'name':'another'}");
      pipeline.send("{'calls':[{'id':2,'put':{'key':'a/x','value':'1'}}]}");
      assertThat(pipeline.nextError()).isEmpty();
      assertThat(((WatchResponse) watch.next()).getEventsCount()).isEqualTo(1);
      assertThat(user.error("KV/Range", KEY)).isEqualTo(INVALID_TOKEN);
    }
  }

  @Test
  void requestsAndKeepAlivesExtendATokenByItsTtl() throws IOException {
    node.enable();
    node.restart("--token-ttl=1h");
    ApiClient user = node.newUser("ann", "readers", "writers");
    user.ok("Lease/LeaseGrant", "{'ID':7,'TTL':600}");
    try (var keepAlive = started(user, "Lease/LeaseKeepAlive", "{'ID':7}")) {
      for (int hour = 0; hour < 30; hour++) {
        node.wallMillis.addAndGet(Duration.ofHours(1).toMillis());
        keepAlive.send("{'ID':7}");
        assertThat(keepAlive.nextError()).isEmpty();
      }
    }
    for (int hour = 0; hour < 30; hour++) {
      node.wallMillis.addAndGet(Duration.ofHours(1).toMillis());
      user.ok("KV/Put", KEY);
    }

    node.wallMillis.addAndGet(Duration.ofMinutes(66).toMillis());
    assertThat(user.error("KV/Put", KEY)).isEqualTo(INVALID_TOKEN);
  }

  @Test
  void tokensAreIgnoredWhileAuthenticationIsOffAndWinOverCertificates() throws IOException {
    node.anonymous.withToken("nonsense").ok("KV/Put", KEY);
    assertThat(node.withCertificate("client-web").error("Auth/UserAdd", "{'name':'x'}"))
        .contains("needs an operator's certificate");
    node.enable();
    ApiClient user = node.newUser("ann");

    assertThat(node.operator.withToken(user.token()).error("KV/Put", KEY)).isEqualTo(DENIED);
    assertThat(node.operator.withToken("nonsense").error("Auth/UserList", "{}"))
        .isEqualTo(INVALID_TOKEN);
    assertThat(node.withCertificate("client-web").error("KV/Range", KEY)).isEqualTo(DENIED);
    node.withCertificate("node2").ok("ClusterService/Status", "{}");
    node.operator.ok("Auth/AuthDisable", "{}");
    node.enable();
    assertThat(user.error("Auth/AuthStatus", "{}")).isEqualTo(INVALID_TOKEN);
  }

  @Test
  void onlyTheRightPasswordLogsIn() {
    String longest = "\u00e4".repeat(36);
    node.operator.ok("Auth/UserAdd", login("ann", longest));
    node.operator.ok("Auth/UserAdd", "{'name':'cert','options':{'no_password':true}}");
    node.enable();

    assertThat(node.operator.error("Auth/UserAdd", login("bob", longest + "x")))
        .contains("the limit is 72 bytes");
    assertThat(node.operator.error("Auth/UserAdd", "{'name':'bob','hashedPassword':'<plain>'}"))
        .contains("must be a bcrypt hash");
    String lastByteDiffers = "\u00e4".repeat(35) + "\u00e5";
    for (String attempt :
        List.of(login("ann", lastByteDiffers), login("cert", ""), login("x", ""))) {
      assertThat(node.anonymous.error("Auth/Authenticate", attempt)).isEqualTo(LOGIN_FAILED);
    }
    NodeWithUsers.logIn(node.anonymous, "ann", longest).ok("Auth/AuthStatus", "{}");
  }

  /** Older versions of etcd accepted longer passwords, and hashed their first 72 bytes. */
  @Test
  void aLoginComparesTheFirst72Bytes() {
    String start = "p".repeat(71);
    // The limit falls inside a character, which Java stores as a surrogate pair.
    String password = start + "\ud83d\ude00 and more";
    byte[] hashed = Arrays.copyOf(password.getBytes(StandardCharsets.UTF_8), 72);
    String hash = BCrypt.hashpw(hashed, BCrypt.gensalt(4));
    node.operator.ok("Auth/UserAdd", "{'name':'old','hashedPassword':'<%s>'}".formatted(hash));
    node.enable();

    NodeWithUsers.logIn(node.anonymous, "old", password).ok("Auth/AuthStatus", "{}");
    NodeWithUsers.logIn(node.anonymous, "old", password + "x".repeat(100_000));
    for (String wrong : List.of(start, start + "x and more")) {
      assertThat(node.anonymous.error("Auth/Authenticate", login("old", wrong)))
          .isEqualTo(LOGIN_FAILED);
    }
  }

  /** Safety rule 14.4. */
  @Test
  void refusingARetryDoesNotClaimThatItWasNotApplied() throws Exception {
    node.enable();
    ApiClient user = node.newUser("ann", "writers");
    String put = "{'calls':[{'put':{'key':'a/x','value':'1','client_id':'c','seq_num':1}}]}";
    user.ok("KvService/Pipeline", put);

    node.operator.ok("Auth/UserRevokeRole", "{'name':'ann','role':'writers'}");
    var retry = (PipelineResponse) user.ok("KvService/Pipeline", put);
    assertThat(retry.getAnswers(0).getPut().getHeader().getDeduplicated()).isTrue();

    node.operator.ok("Auth/UserDelete", "{'name':'ann'}");
    try (var pipeline = user.open("KvService/Pipeline", put)) {
      var error = ((PipelineResponse) pipeline.next()).getAnswers(0).getError();
      assertThat(error.getDetails(0).unpack(com.google.rpc.ErrorInfo.class).getMetadataMap())
          .containsEntry("outcome", "UNKNOWN");
    }
  }

  @Test
  void auditLogHasEachChangeBeforeItsResponseAndNoSecrets() throws IOException {
    Path file = node.dataDirectory.resolve(AuditFile.NAME);
    node.enable();
    assertThat(lastLine(file))
        .contains("Auth/AuthEnable\",\"user\":\"alice\"", "{\"root_users\":[\"root\"]}");
    ApiClient root = node.logIn("root");
    root.ok("ClusterService/Snapshot", "{}");
    node.restart();

    assertThat(node.newUser("ann").error("KV/Put", "{'key':'<a/x>','value':'dmFsdWU='}"))
        .isEqualTo(DENIED);
    root.ok("Auth/UserChangePassword", login("ann", "hunter2"));

    assertThat(lastLine(file))
        .endsWith(
            "\"user\":\"root\",\"address\":\"127.0.0.1\",\"request\":{\"user\":\"ann\"},"
                + "\"outcome\":\"APPLIED\"}");
    assertThat(Files.readAllLines(file))
        .filteredOn(line -> line.contains("\"refusal\""))
        .singleElement()
        .asString()
        .contains("KV/Put\",\"user\":\"ann\"", "PERMISSION_DENIED");
    assertThat(Files.readString(file)).doesNotContain("hunter2", "$2a$", "value", root.token());
  }

  private static String lastLine(Path file) throws IOException {
    List<String> lines = Files.readAllLines(file);
    return lines.getLast();
  }

  private static ApiClient.Stream started(ApiClient client, String method, String request) {
    ApiClient.Stream stream = client.open(method, request);
    assertThat(stream.nextError()).isEmpty();
    return stream;
  }

  /** A client without new credentials gets a final answer, so it does not reconnect forever. */
  private static void assertResumingIsRefused(ApiClient client, String reason) {
    try (var stream = client.open("Watch/Watch", WATCH)) {
      WatchResponse response = (WatchResponse) stream.next();
      assertThat(response.getCanceled()).isTrue();
      assertThat(response.getCancelReason()).endsWith(reason);
    }
  }

  private static RawHttp startedOverHttp(ApiClient client) throws IOException {
    RawHttp http = client.post("Watch/Watch", WATCH);
    assertThat(http.head().status()).isEqualTo(200);
    assertThat(ApiClient.errorOfJson(http.chunk())).isEmpty();
    return http;
  }

  /** The code that ends a watch of kv.v1, which may send progress before it, but no event. */
  private static String endOf(ApiClient.Stream watch) {
    Object next = watch.next();
    while (next instanceof raftkv.proto.kv.v1.WatchResponse response) {
      assertThat(response.getEventsList()).isEmpty();
      next = watch.next();
    }
    return ((Status) next).getCode().name();
  }
}
