package raftkv.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.proto.kv.v1.ClientLoad;
import raftkv.proto.kv.v1.FolderUsage;
import raftkv.proto.kv.v1.PrefixLoad;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.RequestLoad;
import raftkv.proto.kv.v1.TopResponse;

class TopAndUsageTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  /** Makes a node report one client, whose requests take a millisecond each. */
  private void load(int node, int seconds, String user, int requests, String key) {
    RequestLoad load =
        RequestLoad.newBuilder().setRequests(requests).setWorkNanos(requests * 1_000_000L).build();
    TopResponse top =
        TopResponse.newBuilder()
            .setWindowNanos(seconds * 1_000_000_000L)
            .setTotal(load)
            .addClients(ClientLoad.newBuilder().setUser(user).setAddress("h").setLoad(load))
            .addPrefixes(
                PrefixLoad.newBuilder()
                    .setOperation("write")
                    .setPrefix(ByteString.copyFromUtf8(user + "/"))
                    .setMainKey(ByteString.copyFromUtf8(key))
                    .setMainClient(user + "@h")
                    .setLoad(load))
            .build();
    fixture.cluster().node(node).report(top);
  }

  private void loadAll() {
    load(1, 10, "db", 400, "db/\033[2J");
    load(2, 5, "web", 150, "web/a");
    load(3, 10, "web", 300, "web/b");
  }

  @Test
  void topAddsTheRatesOfAllMembersEvenWithOneEndpoint() {
    loadAll();
    fixture.cluster().publishEndpoints();

    String one = fixture.cluster().node(1).endpoint();

    // Discovery has a fixed timeout, which a stalled machine can miss.
    Call call =
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofMinutes(2))
            .until(() -> fixture.call("top", "--endpoints", one), top -> top.code() == 0);

    assertThat(call.out())
        .isEqualTo(
            """
            nodes: 3, requests/s: 100, estimated CPU: 100 ms/s

            WORK  REQ/S  KEYS/S  IN/S  OUT/S  CLIENT
            60%   60     0.0     0 B   0 B    web@h
            40%   40     0.0     0 B   0 B    db@h

            WORK  REQ/S  KEYS/S  IN/S  OUT/S  OP     MAIN CLIENT  PREFIX OR MAIN KEY
            60%   60     0.0     0 B   0 B    write  web@h        web/*
            40%   40     0.0     0 B   0 B    write  db@h         db/\\x1b[2J
            """);
  }

  @Test
  void topSaysWhoseLoadIsMissing() {
    load(1, 10, "db", 400, "");
    load(3, 10, "db", 400, "");

    Call call = fixture.call("top", "-o", "json");

    assertThat(call.code()).isEqualTo(3);
    assertThat(call.out()).contains("\"nodes\":2,", "\"requests_per_second\":80.000");
    assertThat(call.err()).contains(fixture.cluster().node(2).endpoint() + ": NOT_READY");
    assertThat(fixture.callAt(1, "top").code()).as("one node alone").isZero();
  }

  @Test
  void topCountsANodeWithTwoAddressesOnce() {
    loadAll();
    String endpoints = String.join(",", fixture.cluster().endpoints());
    int port = fixture.cluster().node(1).port();
    String alias = (endpoints.startsWith("localhost") ? "127.0.0.1:" : "localhost:") + port;

    assertThat(fixture.call("top", "--endpoints", endpoints + "," + alias).out())
        .startsWith("nodes: 3, requests/s: 100,");
  }

  @Test
  void topRedrawsATerminalUntilItIsGone() {
    loadAll();
    ByteArrayOutputStream screen = new ByteArrayOutputStream();
    PrintStream closing =
        new PrintStream(screen, true, StandardCharsets.UTF_8) {
          @Override
          public boolean checkError() {
            return screen.toString(StandardCharsets.UTF_8).contains("MAIN CLIENT");
          }
        };
    String endpoints = String.join(",", fixture.cluster().endpoints());

    fixture.call(closing, false, Map.of("KV_ENDPOINTS", endpoints, "KV_STDOUT_TTY", "1"), "top");

    assertThat(screen.toString(StandardCharsets.UTF_8))
        .startsWith("\033[H\033[Jnodes: 3")
        .doesNotContain("\033[2J");
    assertThat(fixture.atTerminal("top", "--once").out()).startsWith("nodes: 3");
  }

  @Test
  void usageComesFromAMemberThatServesIt() {
    Call unserved = fixture.call("usage");
    assertThat(unserved.code()).isEqualTo(3);
    assertThat(unserved.err()).contains("NOT_READY");

    FolderUsage.Builder folder =
        FolderUsage.newBuilder().setKeys(2).setLiveBytes(2_048).setHistoryVersions(1);
    PrefixUsageResponse usage =
        PrefixUsageResponse.newBuilder()
            .addFolders(folder.setPrefix(ByteString.copyFrom(new byte[] {-1, '/'})))
            .setTotal(folder.clearPrefix().setKeys(5).setHistoryBytes(7))
            .setOmittedFolders(3)
            .build();
    fixture.cluster().node(3).report(usage);

    assertThat(fixture.call("usage").out())
        .isEqualTo(
            """
            KEYS  LIVE     VERSIONS  HISTORY  PREFIX
            2     2.0 KiB  1         0 B      \\xff/
            5     2.0 KiB  1         7 B      (total, including 3 not shown)
            """);
    assertThat(fixture.call("usage", "-o", "json").out())
        .startsWith("{\"folders\":[{\"prefix_bytes\":\"/y8=\",\"keys\":2,\"live_bytes\":2048,");
  }

  @Test
  void numbersOutOfRangeAreUsageErrors() {
    assertThat(fixture.call("top", "--depth", "5").code()).isEqualTo(2);
    assertThat(fixture.call("usage", "--depth", "0").code()).isEqualTo(2);
    assertThat(fixture.call("usage", "--limit", "1001").code()).isEqualTo(2);
  }

  /** Discovery usually gives a node 3 s. */
  @Test
  @Tag("long")
  void topWaitsForASlowMemberAsLongAsTheTimeoutSays() {
    loadAll();
    fixture.cluster().publishEndpoints();
    fixture.cluster().node(3).slowDown(Duration.ofMillis(3_200));
    String first = fixture.cluster().node(1).endpoint();

    Call top = fixture.call("top", "--endpoints", first, "--timeout", "2m");

    assertThat(top.err()).isEmpty();
    assertThat(top.out()).startsWith("nodes: 3,");
  }
}
