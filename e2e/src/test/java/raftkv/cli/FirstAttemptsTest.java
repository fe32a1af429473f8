package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.Lock;
import raftkv.testing.KvCluster;

/** What a new user tries first either works, or says what to type. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FirstAttemptsTest {
  private static final CallFixture CLI = new CallFixture();
  private static KvCluster cluster;

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
    cluster.client().put("shop/a", "1");
    cluster.client().put("dns/*.example/", "2");
  }

  @AfterAll
  static void stop() {
    cluster.close();
    CLI.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "put a hello world|2|kv-cli put a 'hello world'",
        "put a=b|2|kv-cli put a b",
        "cas a hello world --if-absent|2|quote an argument that has spaces",
        "lease|2|use grant, keep-alive, info, revoke or list",
        "get shop/|1|kv-cli list shop/",
        "get shop/*|1|kv-cli list shop/",
        "del shop/|1|kv-cli del --prefix shop/",
        "del shop/*|1|kv-cli del --prefix shop/",
        "del shop/*.tmp|1|kv-cli list shop/",
        "del --prefix shop/*|1|the prefix shop/ selects",
        "list shop/*|2|the prefix shop/ selects",
        "count shop/*|2|the prefix shop/ selects",
        "count certs/*.example/|0|the prefix certs/ selects",
        "export shop/*|2|the prefix shop/ selects",
        "usage shop/*|2|the prefix shop/ selects",
        "history shop/|1|kv-cli history --prefix shop/",
        "history --prefix shop/*|2|the prefix shop/ selects",
        "revert --prefix shop/* --to 1|2|the prefix shop/ selects",
        "watch shop/*|2|the prefix shop/ selects",
        "role grant none read shop/*|2|PREFIX --prefix",
        "role grant none read shop/|2|PREFIX --prefix",
        "role grant none read shop/* --prefix|2|the prefix shop/ selects",
        "role grant none read shop/ --escape-keys|1|role name not found",
        "get shop/a --json|2|did you mean '-o json'",
        "--json status|2|did you mean '-o json'",
        "get shop/a --raw|2|did you mean '-o raw'",
        "load f --prefix app/|2|did you mean '--add-prefix'",
        "list --pretty-print|2|Try 'kv-cli list --help'"
      })
  void mistakeIsAnsweredWithWhatToType(String typed, int code, String advice) {
    Call call = call(typed);

    assertThat(call.err().replace(" --endpoints " + cluster.endpoint(1), ""))
        .contains(advice)
        .doesNotContain("Put '--'");
    assertThat(call.code()).isEqualTo(code);
    assertThat(cluster.client().get("shop/a").entry()).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get dns/*.example/",
        "list dns/*",
        "count dns/*",
        "watch dns/* --from 1 --limit 1",
        "count shop/* --escape-keys",
        "list none/"
      })
  void keysThatLookLikePatternsGetNoHint(String typed) {
    assertThat(call(typed).err()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"lock, 0", "lock, 0s", "elect, 0ms"})
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "there is no true")
  void waitOfZeroTriesOnce(String command, String zero) {
    String once = command + " job --wait " + zero + " -- true";
    try (Lock held = cluster.client().lock("job")) {
      Call blocked = call(once);

      assertThat(blocked.code()).isEqualTo(ExitCode.NOT_MET);
      assertThat(blocked.err()).contains("blocked by key '" + held.key());
    }
    assertThat(call(once).code()).isZero();
    assertThat(call("count job/").out()).isEqualTo("0\n");
  }

  private static Call call(String command) {
    return CLI.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), command.split(" "));
  }
}
