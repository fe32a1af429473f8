package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.TimeMark;

/** The commands history and revert on a real node. */
@Tag("long")
@Timeout(600)
class UndoIT {
  @TempDir Path directory;

  private Cluster cluster;
  private KvClient client;
  private CliSession cli;

  @BeforeEach
  void start() {
    cluster = Cluster.of(1, directory);
    cluster.node(1).limitHeap("1g");
    cluster.startAll();
    cluster.awaitHealthy();
    client = cluster.connect(PATIENCE);
    cli = CliSession.at(cluster.endpoints());
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aRestrictedUserRevertsToATimeAfterARestart() {
    cli.addUser("root", "secret", "root");
    cli.run("role add writer");
    cli.run("role grant writer readwrite app/ --prefix");
    cli.addUser("app", "secret", "writer");
    cli.run("--escape-keys put app/\\xff binary");
    String longest = "app/" + "k".repeat((64 << 10) - 4);
    long index = client.put(longest, "long").modIndex();
    // The last mark of a response is for the present, and is not saved.
    eventually("a mark covers the writes")
        .until(() -> marksFrom(index).stream().filter(m -> m.getIndex() >= index).count() > 1);
    TimeMark good = marksFrom(index).stream().filter(m -> m.getIndex() >= index).findFirst().get();
    String export = cli.run("export app/");
    cli.run("del --prefix app/");
    cli.run("auth enable");
    cluster.useRoot("secret");
    cluster.node(1).terminate();
    assertThat(cluster.node(1).exitCode()).isZero();
    cluster.node(1).start();
    cluster.awaitHealthy();
    CliSession app = cli.as("app", "secret");
    String time = Instant.ofEpochMilli(good.getTimeMs()).toString();

    assertThat(app.run("--escape-keys history --prefix app/ --since " + time))
        .hasLineCount(2)
        .endsWith("\tdelete\tapp/\\xff\n");
    app.run("revert --prefix app/ --to " + time);

    assertThat(app.run("export app/")).isEqualTo(export);
    app.run("del " + longest);
    assertThat(app.run("revert " + longest + " --to " + index)).contains("1 key reverted");
    assertThat(app.fail(5, "revert other --to " + index)).contains("PERMISSION_DENIED");
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 300})
  void aJobThatFilledTheStoreIsReverted(int keys) {
    long good = client.put("app/config", "good").modIndex();
    client.put("app/config", "bad");
    for (int i = 0; i < keys; i++) {
      client.put("app/junk" + i, "x".repeat(2_000_000 / keys));
    }
    cli.run("limits --data-quota 1MiB");
    assertThat(cli.fail(3, "put a b")).contains("STORE_FULL");

    assertThat(cli.run("revert --prefix app/ --to " + good))
        .contains((keys + 1) + " keys reverted, the last at index");

    assertThat(cli.run("list app/")).isEqualTo("app/config\tgood\n");
  }

  @Test
  void anInterruptedRevertSaysWhatItDidAndHowToUndoIt() throws Exception {
    putKeys(400);
    long good = client.deleteRange(KeyRange.prefix("app/")).index() - 1;
    Path err = directory.resolve("err");
    String launcher = Installation.launcher("kv-cli").toString();
    ProcessBuilder command =
        CleanEnvironment.process(launcher, "revert", "--prefix", "app/", "--to", "" + good)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(err.toFile());
    command.environment().putAll(cli.environment());
    Process revert = command.start();
    try {
      eventually("the revert writes").pollInterval(Duration.ofMillis(5)).until(() -> count() > 0);
    } finally {
      revert.destroy();
    }
    revert.waitFor();

    assertThat(Files.readString(err))
        .contains("kv-cli: " + count() + " keys reverted before the interrupt");
    cli.run(Files.readString(err).replaceAll("(?s).*to undo: kv-cli ([^\n]*).*", "$1"));
    assertThat(count()).isZero();
  }

  private void putKeys(int hundreds) {
    for (int batch = 0; batch < hundreds; batch++) {
      client.txn(
          Txn.of(
              IntStream.range(batch * 100, batch * 100 + 100)
                  .mapToObj(i -> TxnOperation.put("app/" + i, "good"))
                  .toArray(TxnOperation[]::new)));
    }
  }

  private List<TimeMark> marksFrom(long index) {
    return client.cluster().timeMarks(0, index, PATIENCE).join().getMarksList();
  }

  /** The values are larger than the heap that the launcher gives kv-cli. */
  @Test
  @Tag("release")
  void oneHundredThousandKeysAreRevertedAroundAWriter() throws IOException {
    putKeys(1_000);
    byte[] large = new byte[1_400_000];
    Arrays.fill(large, (byte) 0xfe);
    for (int i = 0; i < 100; i++) {
      client.put("app/large" + i, KvValue.of(large), WriteOptions.DEFAULT);
    }
    long good = client.deleteRange(KeyRange.prefix("app/")).index() - 1;
    Program history = launch("history --prefix app/ --diff --since " + (good + 1));
    assertThat(history.exitCode()).as(history.err()).isZero();
    try (var lines = Files.lines(directory.resolve("out"))) {
      assertThat(lines.filter(line -> line.contains("\tdelete\t")).count()).isEqualTo(100_100);
    }

    CompletableFuture<Program> revert =
        CompletableFuture.supplyAsync(() -> launch("revert --prefix app/ --to " + good));
    // A write before the plan would rightly be reverted.
    eventually("the revert writes").until(() -> revert.isDone() || count() > 0);
    Map<String, String> raced = new HashMap<>();
    for (int i = 99_999; i > 99_900; i--) {
      client.put("app/" + i, "mine");
      raced.put("app/" + i, "mine");
    }

    assertThat(revert.join().exitCode()).as(revert.join().err()).isIn(0, 1);
    assertThat(count()).isEqualTo(100_100);
    raced.put("app/99900", "good");
    raced.forEach((key, value) -> assertThat(valueOf(key)).isEqualTo(KvValue.of(value)));
    assertThat(valueOf("app/large99")).isEqualTo(KvValue.of(large));
  }

  private long count() {
    return client.count("app/", ReadMode.LINEARIZABLE).count();
  }

  private KvValue valueOf(String key) {
    return client.get(key).entry().value();
  }

  /** Runs the real launcher, with its output in the file "out". */
  private Program launch(String command) {
    String launcher = Installation.launcher("kv-cli").toString();
    List<String> words = List.of("sh", "-c", "\"$0\" " + command + " > out", launcher);
    return Program.run(directory, cli.environment(), PATIENCE.multipliedBy(4), words);
  }
}
