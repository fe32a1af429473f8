package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.testing.KvCluster;

/** {@code cas --ttl} sends a transaction, but must behave like a plain {@code cas}. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CasTtlTest {
  private static final int MAX_VALUE_BYTES = 3 << 19;

  private final CallFixture fixture = new CallFixture();
  private final KvCluster cluster = KvCluster.start(1);
  private final KvClient client = cluster.client();

  @AfterAll
  void stop() {
    fixture.close();
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource({
    "false, --if-absent,        0",
    "true,  --if-absent,        1",
    "true,  --if-value=old,     0",
    "true,  --if-value=other,   1",
    "false, --if-value=,        1",
    "true,  --if-index=CURRENT, 0",
    "true,  --if-index=1,       1",
    "false, --if-index=0,       1",
  })
  void resultIsThatOfAPlainCas(boolean exists, String condition, int code) {
    Call plain = casFromScratch(exists, condition);
    Call expiring = casFromScratch(exists, condition + " --ttl 2d");

    assertThat(expiring.code()).isEqualTo(code).isEqualTo(plain.code());
    assertThat(withoutNumbers(expiring)).isEqualTo(withoutNumbers(plain));
    KvEntry entry = client.get("k").entry();
    long lease = entry == null ? 0 : entry.leaseId();
    if (code == ExitCode.DONE) {
      assertThat(Objects.requireNonNull(entry).value().toText()).isEqualTo("new");
      assertThat(client.leases().info(lease).join().ttl()).isEqualTo(Duration.ofDays(2));
    } else {
      assertThat(lease).isZero();
    }
  }

  @Test
  void retryGetsTheFirstResult() {
    String claim = "cas day x --if-absent --ttl 2d --client-id cron --seq 1 -o json";

    assertThat(call(claim).out()).contains("\"succeeded\":true", "\"lease_id\"");
    assertThat(call(claim).out()).contains("\"succeeded\":true", "\"deduplicated\":true");
  }

  @Test
  void valueHasTheUsualLimit() {
    String claim = "cas large - --if-absent --ttl 2d";

    fixture.stdin(new byte[MAX_VALUE_BYTES + 1]);
    assertThat(call(claim).code()).isEqualTo(ExitCode.REFUSED);
    fixture.stdin(new byte[MAX_VALUE_BYTES]);
    assertThat(call(claim).code()).isEqualTo(ExitCode.DONE);
    assertThat(call(claim).code()).isEqualTo(ExitCode.NOT_MET);
  }

  private Call casFromScratch(boolean exists, String options) {
    client.delete("k");
    long index = exists ? client.put("k", "old").modIndex() : 0;
    return call("cas k new " + options.replace("CURRENT", Long.toString(index)));
  }

  private Call call(String line) {
    return fixture.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), line.split(" "));
  }

  private static String withoutNumbers(Call call) {
    return (call.out() + call.err()).replaceAll("\\d+", "N");
  }
}
