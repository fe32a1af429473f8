package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.Keys;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.e2e.cluster.Cluster;

/** Keys that are not UTF-8, through kv-cli and kv-client to a real node. */
@Tag("long")
@Timeout(180)
class BinaryKeysIT {
  private static final String FF = Keys.of(new byte[] {(byte) 0xff});

  @TempDir static Path directory;
  private static Cluster cluster;
  private static CliSession plain;
  private static CliSession escaped;

  @BeforeAll
  static void start() {
    cluster = Cluster.of(1, directory);
    cluster.startAll();
    cluster.awaitHealthy();
    plain = CliSession.at(cluster.endpoints());
    escaped = plain.with("KV_ESCAPE_KEYS", true);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void singleKeyCommands() {
    assertThat(plain.run("put --escape-keys one/\\xff 1")).startsWith("one/\\xff stored");
    escaped.run("cas one/\\xff 2 --if-value 1");

    assertThat(escaped.run("get one/\\xff")).isEqualTo("2\n");
    assertThat(escaped.run("get one/\\xff -o json")).startsWith("{\"key_bytes\":\"b25lL/8=\",");
    assertThat(escaped.fail(1, "get one/\\xfe")).contains("'one/\\xfe' not found");
    plain.fail(1, "get one/\\xff");
    plain.fail(1, "get one/?");
    assertThat(escaped.fail(2, "get one/\\q")).contains("invalid escape", "omit --escape-keys");
    escaped.run("del one/\\xff");
    assertThat(plain.run("count one/")).isEqualTo("0\n");
  }

  @Test
  void rangesAndPages() {
    for (String key : new String[] {"r/a", "r/\\xfe", "r/\\xff", "r/\\xff\\x00", "r0"}) {
      escaped.run("put " + key + " v");
    }

    assertThat(escaped.run("list r/ --keys --page-size 1"))
        .isEqualTo("r/a\nr/\\xfe\nr/\\xff\nr/\\xff\\x00\n");
    assertThat(escaped.run("list r/\\xff --keys --page-size 1 --reverse"))
        .isEqualTo("r/\\xff\\x00\nr/\\xff\n");
    assertThat(escaped.run("list --from r/ --to r/\\xff --keys")).isEqualTo("r/a\nr/\\xfe\n");
    assertThat(plain.with("KV_STDOUT_TTY", 1).run("list r/")).contains("r/\\xfe\tv\n");
    assertThat(plain.attempt("list r/").err()).contains("would misread this list");
    assertThat(escaped.run("count r/\\xff")).isEqualTo("2\n");
    assertThat(escaped.run("del --prefix r/\\xff")).startsWith("2 keys deleted");
    assertThat(escaped.run("list r --keys")).isEqualTo("r/a\nr/\\xfe\nr0\n");
  }

  @Test
  void transaction() throws IOException {
    escaped.run("put t/\\xfe old");
    Path script =
        Files.writeString(
            directory.resolve("txn"),
            """
            if t/\\xfe = old
            if t/\\xff absent
            put t/\\xff new
            del t/\\xfe
            get t/\\xff
            count t/\\xfe
            """);

    assertThat(escaped.run("txn " + script))
        .startsWith("t/\\xff stored")
        .contains("1 keys deleted")
        .endsWith("t/\\xff\tnew\n0\n");
  }

  @Test
  void watchAndLease() {
    String lease = plain.run("lease grant 1h").strip();
    String index = escaped.run("put w/\\xfe other").replaceAll("(?s).*index (\\d+).*", "$1");
    escaped.run("put w/\\xff v --lease " + lease);
    assertThat(escaped.run("lease info " + lease)).endsWith("keys: 1\nw/\\xff\n");
    plain.run("lease revoke " + lease);

    String watch = "watch w/\\xff --limit 2 --from " + index;
    assertThat(escaped.run(watch)).isEqualTo("put\tw/\\xff\tv\ndel\tw/\\xff\n");
    assertThat(escaped.run(watch + " -o json")).contains("\"del\",\"key_bytes\":\"dy//\"");
    Path seen = directory.resolve("seen");
    escaped.run(watch + " --exec printenv\tKV_KEY>>" + seen);
    assertThat(seen).hasContent("w/\\xff\nw/\\xff\n");
  }

  @Test
  void exportCanBeLoaded() throws IOException {
    try (KvClient client = cluster.connect()) {
      client.put("e/" + FF + "é \\", "1");
      String export = plain.run("export e/");
      assertThat(export).contains("\ne/\\xffé\\s\\\\\t1\n");
      plain.run("del --prefix e/");

      plain.run("load " + Files.writeString(directory.resolve("export"), export));

      assertThat(client.get("e/" + FF + "é \\").found()).isTrue();
      assertThat(plain.run("export e/")).isEqualTo(export);
    }
  }

  @Test
  void lockWithABinaryNameExcludesOthers() {
    try (KvClient client = cluster.connect();
        Lock lock = client.lock("l" + FF)) {
      assertThat(lock.isHeld()).isTrue();
      assertThat(escaped.fail(1, "lock l\\xff --wait 100ms -- true")).contains("'l\\xff' is held");
    }
  }

  @Test
  void prefixWithMoreBinaryKeysThanOneRequestMayDelete() {
    plain.run("limits --delete-keys 10000");
    try (KvClient client = cluster.connect()) {
      IntStream.range(0, 10_001)
          .mapToObj(i -> client.async().put("many/" + FF + i, KvValue.of("")))
          .toList()
          .forEach(put -> assertThat(put.join().version()).isEqualTo(1));
    }

    assertThat(plain.run("del --prefix many/")).startsWith("10001 keys deleted in 3 steps");
  }
}
