package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.api.AccessTable;
import raftkv.api.json.RouteTable;
import raftkv.proto.etcd.AuthStatusResponse;
import raftkv.testing.Internals;

/** Sends each request of {@code access-table.txt} as each kind of caller, over each transport. */
@Timeout(300)
class MethodsByCallerTest {
  private enum Caller {
    ANONYMOUS,
    BAD_TOKEN,
    NO_RIGHTS,
    READER,
    WRITER,
    EDITOR,
    /** Has the role of readers, and is known by a client certificate. */
    CERTIFICATE,
    ROOT,
    OPERATOR
  }

  private record Row(String method, String who, String request, String permittedError) {
    Set<Caller> permitted() {
      return switch (who) {
        case "anybody" -> EnumSet.allOf(Caller.class);
        case "user" -> EnumSet.range(Caller.NO_RIGHTS, Caller.OPERATOR);
        case "read" -> rootAnd(Caller.READER, Caller.EDITOR, Caller.CERTIFICATE);
        case "write" -> rootAnd(Caller.WRITER, Caller.EDITOR);
        case "both" -> rootAnd(Caller.EDITOR);
        case "self" -> rootAnd(Caller.READER);
        case "root" -> rootAnd();
        case "member" -> EnumSet.noneOf(Caller.class);
        default -> throw new AssertionError(who);
      };
    }

    private static Set<Caller> rootAnd(Caller... others) {
      Set<Caller> callers = EnumSet.of(Caller.ROOT, Caller.OPERATOR);
      callers.addAll(List.of(others));
      return callers;
    }
  }

  /** One way to send a row's request. */
  private interface Transport {
    String error(ApiClient client) throws IOException;
  }

  private final Map<Caller, ApiClient> clients = new EnumMap<>(Caller.class);
  private final List<String> wrong = new ArrayList<>();
  @TempDir private Path directory;
  private NodeWithUsers node;

  private void start() throws IOException {
    node = new NodeWithUsers(directory);
    NodeWithUsers.addUser(node.operator, "nobody");
    NodeWithUsers.addUser(node.operator, "reader", "readers");
    NodeWithUsers.addUser(node.operator, "writer", "writers");
    NodeWithUsers.addUser(node.operator, "editor", "readers", "writers");
    NodeWithUsers.addUser(node.operator, "web", "readers");
    clients.put(Caller.ANONYMOUS, node.anonymous);
    clients.put(Caller.CERTIFICATE, node.withCertificate("client-web"));
    clients.put(Caller.OPERATOR, node.operator);
    enableAndLogIn();
    grantLease(7, "a/leased");
    grantLease(8, "a/session");
    grantLease(9, "b/leased");
    node.operator.ok("Election/Campaign", "{'name':'<a/e>','lease':8,'value':'<v>'}");
  }

  private void enableAndLogIn() {
    node.enable();
    clients.put(Caller.NO_RIGHTS, node.logIn("nobody"));
    clients.put(Caller.READER, node.logIn("reader"));
    clients.put(Caller.WRITER, node.logIn("writer"));
    clients.put(Caller.EDITOR, node.logIn("editor"));
    clients.put(Caller.ROOT, node.logIn("root"));
    // Root's token with another signature.
    StringBuilder forged = new StringBuilder(clients.get(Caller.ROOT).token());
    int at = forged.length() - 5;
    forged.setCharAt(at, forged.charAt(at) == 'A' ? 'B' : 'A');
    clients.put(Caller.BAD_TOKEN, node.anonymous.withToken(forged.toString()));
  }

  private void grantLease(int id, String key) {
    node.operator.ok("Lease/LeaseGrant", "{'ID':%d,'TTL':3600}".formatted(id));
    node.operator.ok("KV/Put", "{'key':'<%s>','lease':%d}".formatted(key, id));
  }

  @AfterEach
  void stop() {
    if (node != null) {
      node.close();
    }
  }

  @Test
  void everyMethodHasARow() throws IOException {
    assertThat(rows().stream().map(Row::method).distinct())
        .containsExactlyInAnyOrderElementsOf(
            AccessTable.methods().stream().map(MethodDescriptor::getFullMethodName).toList());
  }

  @Test
  @Tag("long")
  void everyMethodServesExactlyItsCallers() throws Exception {
    start();
    assertThat(ReflectionClient.of(node.cluster, 1).services())
        .isSubsetOf(AccessTable.methods().stream().map(MethodDescriptor::getServiceName).toList());

    for (Row row : servedRows()) {
      tryRefused(row);
      tryPermitted(row);
    }

    assertThat(wrong).isEmpty();
  }

  @Test
  @Tag("long")
  void fullStoreChangesNoRefusal() throws IOException {
    start();
    node.operator.ok("KV/Put", "{'key':'<big>','value':'<%s>'}".formatted("x".repeat(1 << 20)));
    node.operator.ok("ClusterService/SetLimits", "{'limits':{'data_quota_bytes':1048576}}");

    tryAllRefusedOnce("the store is full");
  }

  @Test
  @Tag("long")
  void fullDiskChangesNoRefusal() throws IOException {
    start();
    try (var filler = new RandomAccessFile(node.dataDirectory.resolve("filler").toFile(), "rw")) {
      filler.setLength(256 << 20);
    }
    node.restart("--disk-quota=256MiB");
    NodeWithUsers.awaitServing(clients.get(Caller.CERTIFICATE));

    tryAllRefusedOnce("the disks are full");
  }

  private void tryAllRefusedOnce(String shortage) throws IOException {
    String put = "{'key':'b/fill','value':'%s'}".formatted("x".repeat(1 << 19));
    Awaitility.await()
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofSeconds(60))
        .until(() -> clients.get(Caller.ROOT).error("KvService/Put", put).contains(shortage));

    for (Row row : servedRows()) {
      tryRefused(row);
    }

    assertThat(wrong).isEmpty();
    assertThat(clients.get(Caller.ROOT).error("KvService/Put", put)).contains(shortage);
    node.logIn("root").ok("Auth/UserRevokeRole", "{'name':'reader','role':'readers'}");
    assertThat(clients.get(Caller.READER).error("KV/Range", "{'key':'<a/x>'}"))
        .isEqualTo(NodeWithUsers.DENIED);
  }

  private void tryRefused(Row row) throws IOException {
    List<Long> before = revisions();
    for (Caller caller : EnumSet.complementOf(EnumSet.copyOf(row.permitted()))) {
      for (Map.Entry<String, Transport> transport : transports(row).entrySet()) {
        String error = transport.getValue().error(clients.get(caller));
        if (!error.startsWith(refusal(row, caller))) {
          wrong.add("%s as %s over %s: '%s'".formatted(row, caller, transport.getKey(), error));
        }
      }
    }
    assertThat(revisions()).as("revisions after refusing %s", row).isEqualTo(before);
  }

  private void tryPermitted(Row row) throws IOException {
    for (Caller caller : row.permitted()) {
      for (Map.Entry<String, Transport> transport : transports(row).entrySet()) {
        String error = transport.getValue().error(clients.get(caller));
        if (row.permittedError.isEmpty() ? !error.isEmpty() : !error.contains(row.permittedError)) {
          wrong.add("%s as %s over %s: '%s'".formatted(row, caller, transport.getKey(), error));
        } else if (row.method.endsWith("/LeaseRevoke")) {
          grantLease(7, "a/leased");
        } else if (row.method.endsWith("/AuthDisable")) {
          enableAndLogIn();
        }
      }
    }
  }

  /** The revisions of the keys and of the users. */
  private List<Long> revisions() {
    var status = (AuthStatusResponse) node.operator.ok("Auth/AuthStatus", "{}");
    return List.of(status.getHeader().getRevision(), status.getAuthRevision());
  }

  private static Map<String, Transport> transports(Row row) {
    Map<String, Transport> transports = new TreeMap<>();
    transports.put("gRPC", client -> client.error(row.method, row.request));
    if (RouteTable.pathOf(row.method).isPresent()) {
      transports.put("HTTP", client -> client.httpError(row.method, row.request));
    }
    MethodDescriptor<?, ?> method = ApiClient.method(row.method);
    if (row.method.startsWith("kv.v1.KvService/") && method.getType().serverSendsOneMessage()) {
      String name = method.getBareMethodName();
      String field = name.substring(0, 1).toLowerCase(Locale.ROOT) + name.substring(1);
      String calls = "{'calls':[{'id':1,'%s':%s}]}".formatted(field, row.request);
      transports.put("a pipeline", client -> client.error("KvService/Pipeline", calls));
    }
    return transports;
  }

  /** The beginning of the error, in the words of the method's API. */
  private static String refusal(Row row, Caller caller) {
    if (row.who.equals("member")) {
      boolean hasCertificate = caller == Caller.CERTIFICATE || caller == Caller.OPERATOR;
      return row.method.endsWith("/Prove") && !hasCertificate
          ? "UNIMPLEMENTED node 1 has no cluster secret"
          : "PERMISSION_DENIED";
    }
    if (row.method.startsWith("kv.v1.")) {
      return switch (caller) {
        case ANONYMOUS -> "UNAUTHENTICATED authentication is enabled";
        case BAD_TOKEN -> "UNAUTHENTICATED the token is invalid";
        default -> "PERMISSION_DENIED permission denied";
      };
    }
    String error =
        switch (caller) {
          case ANONYMOUS -> NodeWithUsers.NO_CREDENTIALS;
          case BAD_TOKEN -> NodeWithUsers.INVALID_TOKEN;
          default -> NodeWithUsers.DENIED;
        };
    String text = error.substring(error.indexOf(' ') + 1);
    if (row.method.equals("etcdserverpb.Watch/Watch")) {
      String code =
          switch (caller) {
            case ANONYMOUS -> "InvalidArgument";
            case BAD_TOKEN -> "Unauthenticated";
            default -> "PermissionDenied";
          };
      return "rpc error: code = " + code + " desc = " + text;
    }
    return row.method.startsWith("v3") ? "UNKNOWN " + text : error;
  }

  private static List<Row> servedRows() throws IOException {
    return rows().stream().filter(row -> Internals.serves(row.method)).toList();
  }

  private static List<Row> rows() throws IOException {
    try (InputStream file = MethodsByCallerTest.class.getResourceAsStream("access-table.txt")) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .map(line -> (line + " | ").split(" \\| ", -1))
          .map(cells -> new Row(cells[0], cells[1], cells[2], cells[3]))
          .toList();
    }
  }
}
