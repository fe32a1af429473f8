package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.server.RawHttp;
import raftkv.server.RawHttp.Response;

/**
 * The limits of HTTP on a follower's {@code --port}, with capped memory. {@code HttpServerTest}
 * checks the time limits to the second, in virtual time, including the five minutes of an idle
 * connection.
 */
@Tag("long")
@Tag("limits")
@Tag("release")
class HttpLimitsIT {
  private static final int MAX_HEADER_BYTES = 8 << 10;
  private static final int MAX_BODY_BYTES = 3 << 20;

  /** A sixteenth of the heap. */
  private static final int MAX_BUFFERED_BYTES = 24 << 20;

  private static final int SMALL_BODY_BYTES = 4 << 10;
  private static final int MAX_VALUE_BYTES = 3 << 19;
  private static final int MAX_NESTING = 128;
  private static final int MAX_REQUESTS = 1_024;
  private static final Duration RECEIVE = Duration.ofSeconds(10);
  private static final String RANGE = "/v3/kv/range";
  private static final String ONE_KEY = "{\"key\":\"YQ==\"}";

  @RegisterExtension static final MonitoredCluster CLUSTER = MonitoredCluster.withCappedMemory();

  @Test
  void requestLineAndHeadersAtAndBeyondTheLimit() throws IOException {
    String line = "GET /version?" + "a".repeat(MAX_HEADER_BYTES - 22);
    String header = "GET /version HTTP/1.1\r\nHost: " + "a".repeat(MAX_HEADER_BYTES - 6);

    assertThat(statusOf(line + " HTTP/1.1\r\nHost: a\r\n\r\n")).isEqualTo(200);
    assertThat(statusOf(line + "a HTTP/1.1\r\nHost: a\r\n\r\n")).isEqualTo(414);
    assertThat(statusOf(header + "\r\n\r\n")).isEqualTo(200);
    assertThat(statusOf(header + "a\r\n\r\n")).isEqualTo(431);
  }

  @Test
  void bodyAtAndBeyondTheLimit() throws IOException {
    String largest = padded(ONE_KEY, MAX_BODY_BYTES);

    assertThat(statusOf(request(RANGE, largest))).isEqualTo(200);
    assertThat(statusOf(request(RANGE, largest + " "))).isEqualTo(413);
    assertThat(statusOf(chunked(largest))).isEqualTo(200);
    assertThat(statusOf(chunked(largest + " "))).isEqualTo(413);
  }

  /** Calls that wait for a lock keep their bodies. */
  @Test
  void bufferedBodiesAtAndBeyondTheLimit() throws IOException {
    Connection node = CLUSTER.connect(Api.ETCD);
    int waiters = 16;
    List<Long> leases = Bulk.grant(node, waiters + 1, Duration.ofHours(1));
    assertThat(http().post("/v3/lock/lock", lock(leases.get(waiters))).status()).isEqualTo(200);
    List<RawHttp> waiting = new ArrayList<>();
    for (long lease : leases.subList(0, waiters)) {
      String body = padded(lock(lease), MAX_BUFFERED_BYTES / waiters);
      waiting.add(http().send(request("/v3/lock/lock", body)));
    }
    eventually("all waiters are queued").until(() -> node.list(DATA).join() == waiters + 1);

    assertThat(statusOf(request(RANGE, padded(ONE_KEY, SMALL_BODY_BYTES)))).isEqualTo(200);
    assertThat(statusOf(request(RANGE, padded(ONE_KEY, SMALL_BODY_BYTES + 1)))).isEqualTo(429);

    waiting.forEach(RawHttp::close);
    eventually("the buffers are released")
        .until(() -> statusOf(request(RANGE, padded(ONE_KEY, MAX_BODY_BYTES))) == 200);
  }

  @Test
  void nestingAndRequestsAtAndBeyondTheLimit() throws IOException {
    String renewal = "{\"ID\":" + CLUSTER.connect(Api.ETCD).grant(Duration.ofHours(1)).join() + "}";

    assertThat(statusOf(request(RANGE, nested(MAX_NESTING)))).isEqualTo(200);
    assertThat(statusOf(request(RANGE, nested(MAX_NESTING + 1)))).isEqualTo(400);
    assertThat(statusOf(request(RANGE, nested(1_000_000)))).isEqualTo(400);
    assertThat(http().post("/v3/lease/keepalive", renewal.repeat(MAX_REQUESTS)).body().lines())
        .hasSize(MAX_REQUESTS)
        .allMatch(line -> line.contains("\"TTL\""));
    assertThat(statusOf(request("/v3/lease/keepalive", renewal.repeat(MAX_REQUESTS + 1))))
        .isEqualTo(400);
  }

  @Test
  void pipelinedAndAmbiguousRequestsAreNotExecuted() throws IOException {
    RawHttp pipelined = http().send(put(0, "1") + put(1, "1"));
    RawHttp ambiguous =
        http().send(request(RANGE, "0\r\n\r\n" + put(2, "1"), "Transfer-Encoding: chunked"));

    assertThat(pipelined.response().status()).isEqualTo(200);
    assertThat(ambiguous.response().status()).isEqualTo(400);
    assertThat(pipelined.isClosedByServer()).isTrue();
    assertThat(ambiguous.isClosedByServer()).isTrue();
    assertThat(CLUSTER.connect(Api.KV).list(DATA).join()).isEqualTo(1);
  }

  @Test
  void stalledRequestsEndAtTheTimeLimitButIdleConnectionsStay() throws IOException {
    RawHttp idle = http();
    idle.post(RANGE, ONE_KEY);
    List<RawHttp> silent = new ArrayList<>();
    List<RawHttp> stalled = new ArrayList<>();
    long start = System.nanoTime();
    for (int i = 0; i < 300; i++) {
      silent.add(http().send("PRI".substring(i % 4)));
      stalled.add(http().send(put(i, "1").substring(0, 4 + i % 80)));
    }

    for (int i = 0; i < stalled.size(); i++) {
      assertThat(stalled.get(i).response().status()).isEqualTo(408);
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(RECEIVE);
      assertThat(silent.get(i).isClosedByServer()).isTrue();
    }
    assertThat(idle.post(RANGE, ONE_KEY).status()).isEqualTo(200);
  }

  /** Together they are larger than the buffer for bodies and the queue of forwarded writes. */
  @Test
  void largestValuesFromManyConnectionsWaitTheirTurn() {
    String value = "v".repeat(MAX_VALUE_BYTES);
    String put = put(0, value);

    List<Response> responses = Simultaneously.call(40, client -> http().send(put).response());

    assertThat(responses).allSatisfy(each -> assertThat(each.body()).contains("mod_index"));
    assertThat(CLUSTER.connect(Api.KV).get(DATA.key(0)).join())
        .isEqualTo(ByteString.copyFromUtf8(value));
  }

  @Test
  void responseSizeWithinAndBeyondTheBudget() throws IOException {
    Bulk.fill(CLUSTER.connect(Api.ETCD), DATA, 520, 100_000);

    JsonObject fitting =
        JsonParser.parseString(http().post(RANGE, range(450)).body()).getAsJsonObject();

    assertThat(fitting.get("count").getAsString()).isEqualTo("450");
    assertThat(fitting.getAsJsonArray("kvs").asList())
        .map(kv -> Base64.getDecoder().decode(kv.getAsJsonObject().get("value").getAsString()))
        .map(value -> value.length)
        .hasSize(450)
        .containsOnly(100_000);
    assertThat(statusOf(request(RANGE, range(520)))).isEqualTo(429);
  }

  /** Waits for the response on a new connection. */
  private static int statusOf(String request) throws IOException {
    try (RawHttp connection = http()) {
      return connection.send(request).response().status();
    }
  }

  private static String request(String path, String body, String... headers) {
    return RawHttp.request("POST " + path, body, headers);
  }

  private static RawHttp http() throws IOException {
    return CLUSTER.connectHttp(CLUSTER.follower());
  }

  private static String put(int key, String value) {
    return request("/v1/put", "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(DATA.key(key), value));
  }

  private static String range(int keys) {
    return "{\"key\":\"%s\",\"range_end\":\"%s\"}"
        .formatted(base64(DATA.key(0)), base64(DATA.key(keys)));
  }

  private static String lock(long lease) {
    return "{\"name\":\"%s\",\"lease\":%d}".formatted(base64(DATA.key(0)), lease);
  }

  private static String nested(int depth) {
    return "{\"key\":\"YQ==\",\"a\":" + "[".repeat(depth - 1) + "]".repeat(depth - 1) + "}";
  }

  private static String chunked(String body) {
    return "POST %s HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n"
        .formatted(RANGE, body.length(), body);
  }

  private static String padded(String json, int bytes) {
    return json + " ".repeat(bytes - json.length());
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
