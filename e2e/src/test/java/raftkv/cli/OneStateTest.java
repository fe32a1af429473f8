package raftkv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KeyRange;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.testing.KvCluster;

/** A transaction renames the last key to the first, after a command has read its first page. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OneStateTest {
  private static final CallFixture CLI = new CallFixture();
  private static KvCluster cluster;

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
    CLI.close();
  }

  /** A page has at most 1 MiB, and kv-cli reads one page ahead. */
  @BeforeEach
  void storeThreePages() {
    cluster.client().deleteRange(KeyRange.all());
    IntStream.range(0, 6).forEach(i -> cluster.client().put("app/m" + i, "v".repeat(400_000)));
    cluster.client().put("app/z", "renamed");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "list app/",
        "list app/ --limit 7",
        "list app/ --consistency stale",
        "export app/"
      })
  void theKeyAppearsUnderItsOldName(String command) {
    Call call = runWhile(OneStateTest::rename, command);

    assertThat(call.code()).as(call.err()).isZero();
    assertThat(printed.toString(UTF_8).lines().filter(line -> line.endsWith("renamed")))
        .singleElement()
        .asString()
        .startsWith("app/z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"list app/", "export app/"})
  void aStateThatLeavesTheHistoryFailsTheCommand(String command) {
    Call call = runWhile(() -> compactTo(rename()), command);

    assertThat(call.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(call.err()).contains("COMPACTED", "repeat the command", "KV_HEAP", "extract");
    assertThat(printed.toString(UTF_8).contains("{end}")).isFalse();
  }

  private static long rename() {
    Txn rename = Txn.of(TxnOperation.delete("app/z"), TxnOperation.put("app/a", "renamed"));
    return cluster.client().txn(rename).index();
  }

  private static void compactTo(long index) {
    Call compaction = CLI.call(environment(), "compact", Long.toString(index), "--yes");
    assertThat(compaction.code()).as(compaction.err()).isZero();
  }

  /** Makes the change once the command prints its first value. */
  private Call runWhile(Runnable change, String command) {
    PrintStream out =
        new PrintStream(printed, true, UTF_8) {
          private boolean hasChanged;

          @Override
          public void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, length);
            if (!hasChanged && printed.size() > 1_000) {
              hasChanged = true;
              change.run();
            }
          }
        };
    return CLI.call(out, false, environment(), command.split(" "));
  }

  private static Map<String, String> environment() {
    return Map.of("KV_ENDPOINTS", cluster.endpoint(1));
  }
}
