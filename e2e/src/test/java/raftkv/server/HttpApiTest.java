package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.net.TestPorts;
import raftkv.net.http.HttpLimits;
import raftkv.server.RawHttp.Response;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** JSON on the {@code --port} of a real node. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpApiTest {
  private static final String PUT = "{\"key\":\"key\",\"value\":\"1\"}";
  private static final String BROWSER = "Accept: text/html,application/xhtml+xml,*/*;q=0.8";

  @TempDir static Path directory;
  private static KvCluster cluster;
  private RawHttp http;

  @BeforeAll
  static void start() throws IOException {
    cluster = Internals.clusterIn(directory, 1).build();
    cluster.startNode(
        1,
        "--http-port",
        "" + TestPorts.next(),
        "--http-host",
        "kv1",
        "--http-advertise",
        "status.example:81");
    cluster.awaitReady();
    try (RawHttp probe = connect()) {
      await(() -> probe.get("/health").status() == 200);
    }
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void open() throws IOException {
    http = connect();
  }

  @AfterEach
  void close() throws IOException {
    http.close();
  }

  /** The file was recorded from etcd 3.5.30, whose errors lack the "error" of older versions. */
  @Test
  void respondsLikeEtcdsGateway() throws IOException {
    String recorded;
    try (InputStream file = getClass().getResourceAsStream("etcd-gateway.txt")) {
      recorded = new String(file.readAllBytes(), StandardCharsets.UTF_8);
    }
    StringBuilder ours = new StringBuilder();
    for (String line : recorded.lines().filter(each -> each.startsWith("> ")).toList()) {
      String[] words = line.split(" ", 3);
      Response response = http.post("/v3/" + words[1], words.length > 2 ? words[2] : "");
      ours.append(line).append('\n').append(response.status()).append('\n');
      response.body().lines().forEach(each -> ours.append(masked(each)).append('\n'));
    }
    assertThat(parsed(ours.toString())).isEqualTo(parsed(recorded));
  }

  private static String masked(String json) {
    return json.replaceAll("\"header\":\\{[^}]*}", "\"header\":{}")
        .replaceAll("(\"(\\w+_revision|rev)\"):\"\\d+\"", "$1:\"R\"")
        .replaceAll("^\\{\"error\":(\"[^\"]*\"),(.*\"message\":\\1})", "{$2");
  }

  private static List<Object> parsed(String lines) {
    return lines
        .lines()
        .<Object>map(s -> s.startsWith("{") ? JsonParser.parseString(s) : s)
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POST /v3beta/cluster/member/list  |                 | 200 | "clientURLs":["http://
          POST /v3alpha/maintenance/status  |                 | 200 | "version":"3.7.0"
          POST /v3/maintenance/status       |                 | 200 | "downgradeInfo":{}
          POST /v3/kv/put                   | {}              | 400 | "error":"etcdserver: key is not provided"
          POST /v3/auth/user/get            | {"name":"a"}    | 400 | "code":9
          POST /v3/kv/put                   | {key:1}         | 400 | "code":3
          POST /v3/watch                    | {}{             | 400 | "code":3
          POST /v3/election/observe         | []              | 400 | "code":3
          POST /v1/cluster/status           |                 | 200 | "role":"ROLE_LEADER"
          POST /v1/get                      | {"key":"none"}  | 200 | "found":false
          POST /v1/put                      | {"key":""}      | 400 | "reason":"KEY_EMPTY","outcome":"NOT_APPLIED"
          POST /v1/put                      | {"ttl":1}       | 400 | has no field 'ttl'
          POST /v1/pipeline                 |                 | 404 | "code":5
          POST /raft.v1.RaftPeer/Forward    |                 | 404 | "code":5
          GET /v3/kv/range                  |                 | 405 | "code":12
          POST /health                      |                 | 405 | "code":12
          POST /livez                       |                 | 405 | use GET
          GET /v1/get?key=a                 |                 | 405 | use POST with the arguments in a JSON body
          POST /v1/get?key=a                |                 | 400 | in a JSON body
          POST /v1/get                      | key=a           | 400 | expected an object, such as
          GET /v1/kv/a                      |                 | 404 | /v1/get
          OPTIONS /                         |                 | 200 | ''
          OPTIONS *                         |                 | 200 | ''
          OPTIONS /health                   |                 | 200 | ''
          GET *                             |                 | 400 | "code":3
          GET /                             |                 | 404 | "code":5
          GET /version                      |                 | 200 | {"etcdserver":"3.7.0","etcdcluster":"3.7.0","storage":"3.7.0"}
          GET /health                       |                 | 200 | {"health":"true","reason":""}
          GET /health?%zz                   |                 | 400 | "code":3
          GET /livez                        |                 | 200 | ok
          GET /readyz                       |                 | 200 | ok
          GET /readyz/linearizable_read     |                 | 200 | ok
          GET /readyz/non_learner?verbose   |                 | 200 | [+]non_learner ok
          GET /readyz?verbose               |                 | 200 | [+]data_corruption ok
          GET /livez/serializable_read      |                 | 200 | ok
          GET /livez/linearizable_read      |                 | 404 | there are
          POST //x/v3/kv/range              | {"key":"YQ=="}  | 404 | "code":5
          """)
  void routes(String request, @Nullable String body, int status, String expected)
      throws IOException {
    Response response = http.send(request, body == null ? "" : body).response();

    assertThat(response.body()).contains(expected);
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.headers())
        .contains("X-Content-Type-Options: nosniff", "Cache-Control: no-store")
        .anyMatch(header -> header.matches("Date: \\w{3}, \\d\\d \\w{3} \\d{4} [\\d:]{8} GMT"))
        .noneMatch(header -> header.startsWith("Access-Control"));
  }

  @ParameterizedTest
  @CsvSource({"/health", "/readyz", "/metrics"})
  void aClientThatHalfClosesGetsItsPage(String path) throws IOException {
    assertThat(http.send("GET " + path, "").halfClose().response().status()).isEqualTo(200);
    assertThat(http.isClosedByServer()).isTrue();
  }

  /** A large body is parsed on a worker, so its call may not have started yet. */
  @ParameterizedTest
  @CsvSource({"0", "1000000"})
  void halfClosingCancelsACallAndSaysSo(int padding) throws IOException {
    http.send("POST /v1/watch", "{\"key\":\"half\"}" + " ".repeat(padding)).halfClose();

    assertThat(http.response().body()).contains("\"code\":1,", "the client closed the connection");
    assertThat(http.isClosedByServer()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "POST /v1/count,    Origin: http://localhost,     403",
    "POST /v1/count,    Origin: null,                 403",
    "POST /v1/count,    Sec-Fetch-Site: same-origin,  403",
    "OPTIONS /v1/count, Origin: http://page.example,  403",
    "GET /version,      Origin: http://page.example,  403",
    "GET /version,      Sec-Fetch-Site: none,         200",
    "POST /v1/count,    Host: balancer.example,       200",
    "GET /readyz,       Host: balancer.example,       200",
    "GET /metrics,      Host: balancer.example,       421",
    "GET /metrics,      Host: kv1:9001,               200",
    "GET /metrics,      Host: status.example,         200",
    "GET /,             Accept: */*,                  404",
    "GET /,             Accept: text/html,            404",
    "GET /,             Accept: application/xhtml+xml, 200",
    "POST /,            Accept: application/xhtml+xml, 404",
    "GET /other,        Accept: application/xhtml+xml, 404",
    "POST /v1/count,    Grpc-Timeout: 30S,            200",
    "POST /v1/count,    Grpc-Timeout: soon,           400",
    "POST /v1/count,    Grpc-Metadata-hasleader: true, 200",
    "POST /v1/count,    Grpc-Metadata-a!: b,          400"
  })
  void headers(String request, String header, int status) throws IOException {
    assertThat(http.send(request, "", header).response().status()).isEqualTo(status);
  }

  @Test
  void browserIsPointedToTheStatusPageAndTheKeyBrowser() throws IOException {
    Response page = http.get("/", BROWSER, "Host: kv1:9001");

    assertThat(page.status()).isEqualTo(200);
    assertThat(page.headers()).anyMatch(header -> header.contains("default-src 'none'"));
    assertThat(page.body())
        .contains("href=\"http://status.example:81\"", "kv-cli ui --endpoints kv1:9001");
  }

  @Test
  void browserUnderAnUnknownNameLearnsNoHost() throws IOException {
    assertThat(http.get("/", BROWSER, "Host: page.example").body())
        .contains("monitoring port", "kv-cli ui")
        .doesNotContain(".example");
  }

  @Test
  void callsAreCounted() throws IOException {
    assertThat(http.post("/v1/put", PUT).status()).isEqualTo(200);
    assertThat(http.post("/v1/delete", "{\"key\":\"key\"}").status()).isEqualTo(200);

    assertThat(metrics())
        .containsPattern("grpc_server_handled_total.*\"Delete\".*\"OK\".* 1\n")
        .containsPattern("process_start_time_seconds \\d");
  }

  @Tag("long")
  @Test
  void slowWatcherGetsEachEventAsOneChunkAndDelaysNobody() throws IOException {
    int puts = 8;
    try (RawHttp watcher = watch("slow")) {
      for (int i = 0; i < puts; i++) {
        String put = "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64("slow"), largeValue(i));
        assertThat(http.post("/v3/kv/put", put).status()).isEqualTo(200);
      }
      List<String> values = new ArrayList<>();
      while (values.size() < puts) {
        String chunk = watcher.chunk();
        assertThat(chunk.indexOf('\n')).isEqualTo(chunk.length() - 1);
        JsonObject result =
            JsonParser.parseString(chunk).getAsJsonObject().getAsJsonObject("result");
        for (JsonElement event : result.getAsJsonArray("events")) {
          values.add(event.getAsJsonObject().getAsJsonObject("kv").get("value").getAsString());
        }
      }
      for (int i = 0; i < puts; i++) {
        assertThat(values.get(i).equals(largeValue(i))).as("event %d", i).isTrue();
      }
    }
    JsonObject range = http.post("/v3/kv/range", "{\"key\":\"" + base64("slow") + "\"}").json();
    assertThat(range.toString().contains(largeValue(puts - 1))).isTrue();
    http.post("/v1/delete-range", "{\"prefix\":\"slow\"}");
  }

  @Test
  void backupStreamsToItsEnd() throws IOException {
    Response backup = http.post("/v3/maintenance/snapshot", "");

    assertThat(backup.status()).isEqualTo(200);
    assertThat(backup.body().lines().map(line -> line.substring(0, 10)))
        .containsOnly("{\"result\":");
  }

  @Test
  void disconnectCancelsAWatch() throws IOException {
    RawHttp watcher = watch("left");
    await(() -> metrics().contains("\nraftkv_watches 1\n"));

    watcher.close();

    await(() -> metrics().contains("\nraftkv_watches 0\n"));
  }

  @Test
  void disconnectAndDeadlineEndTheWaitForALock() throws IOException {
    String lock = "{\"name\":\"" + base64("mutex") + "\",\"lease\":%d}";
    for (int lease = 11; lease <= 13; lease++) {
      http.post("/v3/lease/grant", "{\"TTL\":600,\"ID\":" + lease + "}");
    }
    assertThat(http.post("/v3/lock/lock", lock.formatted(11)).status()).isEqualTo(200);
    RawHttp waiter = connect().send("POST /v3/lock/lock", lock.formatted(12));
    await(() -> lockKeys() == 2);

    waiter.close();

    // The error differs if the deadline passes before the call has joined the queue.
    await(() -> {
      Response late = http.post("/v3/lock/lock", lock.formatted(13), "Grpc-Timeout: 200m");
      assertThat(late.status()).isIn(503, 504);
      return late.status() == 504;
    });
    await(() -> lockKeys() == 1);
    for (int lease = 11; lease <= 13; lease++) {
      http.post("/v3/lease/revoke", "{\"ID\":" + lease + "}");
    }
  }

  @Test
  void clientThatKeepsSendingStillReadsWhyItsBodyWasRejected() throws IOException {
    Response response = http.post("/v1/put", " ".repeat(2 * HttpLimits.CLIENTS.bodyBytes()));

    assertThat(response.status()).isEqualTo(413);
    assertThat(response.json().get("outcome").getAsString()).isEqualTo("NOT_APPLIED");
  }

  @Tag("long")
  @Test
  void everyOutcomeReturnsItsBodyToTheBudget() throws IOException {
    String padding = " ".repeat(HttpLimits.CLIENTS.bodyBytes() - 1);
    for (long sent = 0; sent <= HttpLimits.CLIENTS.bufferedBytes(); sent += padding.length()) {
      assertThat(http.post("/v1/count", padding).status()).isEqualTo(200);
      assertThat(http.post("/v1/count", "x" + padding).status()).isEqualTo(400);
      assertThat(http.post("/nowhere", padding).status()).isEqualTo(404);
    }
  }

  @Tag("long")
  @Test
  void waitingCallsKeepTheirBodiesInTheBudget() throws IOException {
    String padding = " ".repeat(HttpLimits.CLIENTS.bodyBytes() - 100);
    String lock = "{\"name\":\"" + base64("mutex") + "\",\"lease\":%d}" + padding;
    int waiters = (int) (HttpLimits.CLIENTS.bufferedBytes() / HttpLimits.CLIENTS.bodyBytes());
    List<RawHttp> callers = new ArrayList<>();
    for (int i = 0; i <= waiters; i++) {
      int keys = i + 1;
      http.post("/v3/lease/grant", "{\"TTL\":600,\"ID\":" + (100 + i) + "}");
      callers.add(connect().send("POST /v3/lock/lock", lock.formatted(100 + i)));
      await(() -> lockKeys() == keys);
    }

    assertThat(statusOfCount(padding)).isEqualTo(429);

    for (int i = waiters; i >= 0; i--) {
      callers.get(i).close();
      http.post("/v3/lease/revoke", "{\"ID\":" + (100 + i) + "}");
    }
    await(() -> statusOfCount(padding) == 200);
  }

  private static int statusOfCount(String body) throws IOException {
    try (RawHttp caller = connect()) {
      return caller.post("/v1/count", body).status();
    }
  }

  @Test
  @DisabledIfSystemProperty(
      named = "test.clientPort",
      matches = "true",
      disabledReason = "the port never opens")
  void nodeWithoutLeaderIsUnhealthyAndEndsItsStreamsWhenItStops(@TempDir Path other)
      throws IOException {
    try (KvCluster three = Internals.clusterIn(other, 3).build()) {
      three.startNode(1);
      try (RawHttp lonely = new RawHttp(three.port(1))) {
        Response health = lonely.get("/health");
        assertThat(health.status()).isEqualTo(503);
        assertThat(health.body()).isEqualTo("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}");
        assertThat(lonely.get("/health?serializable=true").status()).isEqualTo(200);
        lonely.send("POST /v3/watch", "");
        awaitEarlierRequests(three.port(1));

        three.stop(1);

        assertThat(lonely.response().body())
            .startsWith("{\"error\":{\"code\":14,")
            .endsWith(
                "\"grpc_code\":14,\"http_code\":503,\"http_status\":\"Service Unavailable\"}}\n");
      }
    }
  }

  @Test
  @Tag("long")
  void connectionThatNamesNoProtocolIsClosed() throws IOException {
    try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), cluster.port(1))) {
      silent.setSoTimeout(60_000);
      silent.getOutputStream().write(new byte[] {'P', 'R', 'I'});
      assertThat(silent.getInputStream().read()).isEqualTo(-1);
    }
  }

  /** A new connection needs several turns of the loop, which read the older ones too. */
  private static void awaitEarlierRequests(int port) throws IOException {
    try (RawHttp later = new RawHttp(port)) {
      later.get("/livez");
    }
  }

  private static RawHttp connect() throws IOException {
    return new RawHttp(cluster.port(1));
  }

  private static RawHttp watch(String key) throws IOException {
    RawHttp watcher = connect();
    watcher.send("POST /v3/watch", "{\"create_request\":{\"key\":\"" + base64(key) + "\"}}");
    assertThat(watcher.head().status()).isEqualTo(200);
    assertThat(watcher.chunk()).startsWith("{\"result\":{").endsWith("\"created\":true}}\n");
    return watcher;
  }

  private int lockKeys() throws IOException {
    return http.post("/v1/count", "{\"prefix\":\"mutex/\"}").json().get("count").getAsInt();
  }

  private String metrics() throws IOException {
    return http.get("/metrics", "Host: localhost").body();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(condition);
  }

  private static String largeValue(int number) {
    return base64(Integer.toString(number).repeat(1 << 20));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
