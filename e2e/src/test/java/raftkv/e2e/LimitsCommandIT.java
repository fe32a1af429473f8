package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** An operator changes limits with {@code kv-cli limits}. */
@Tag("long")
class LimitsCommandIT {
  private static final String LONG_KEY = "k".repeat(64 << 10);

  @TempDir Path directory;

  @Test
  void loweredLimitsRejectNewDataAndKeepOldData() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitLeader();
      try (KvClient client = cluster.connect()) {
        client.put(LONG_KEY, "v".repeat(3 << 19));

        Program set = limits(cluster, "--key-size=1k", "--data-quota=1m", "--history-age=90m");
        Program invalid = limits(cluster, "--key-size=2k", "--value-size=4m");

        assertThat(set.out())
            .containsPattern("data +1.6 MiB +1.0 MiB")
            .contains("1h30m", "heap of node 1");
        assertThat(invalid.exitCode()).isEqualTo(5);
        assertThat(invalid.err()).contains("max_value_bytes must be between 1 and 1835008");
        assertThatThrownBy(() -> client.put("k".repeat(1_025), "")).hasMessageContaining("1024");
        assertThatThrownBy(() -> client.put("k", "")).hasMessageContaining("--data-quota");
        assertThat(client.get(LONG_KEY).found()).isTrue();
        client.delete(LONG_KEY);
        assertThat(client.put("k", "").modIndex()).isPositive();
      }
    }
  }

  private Program limits(Cluster cluster, String... options) {
    List<String> command =
        new ArrayList<>(List.of(Installation.launcher("kv-cli").toString(), "limits"));
    command.addAll(List.of(options));
    return Program.run(
        directory,
        Map.of("KV_ENDPOINTS", cluster.endpoints().get(0)),
        Duration.ofSeconds(60),
        command);
  }
}
