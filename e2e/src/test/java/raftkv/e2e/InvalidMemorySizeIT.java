package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** A service manager retries exit code 1, which Java itself would return for these sizes. */
@DisabledOnOs(
    value = OS.WINDOWS,
    disabledReason = "only the launcher for sh checks sizes, and Windows lacks sh")
class InvalidMemorySizeIT {
  @ParameterizedTest
  @CsvSource({"KV_HEAP,2GB", "KV_HEAP,1.5g", "KV_HEAP,m", "KV_HEAP,512", "KV_DIRECT,1Gi"})
  void isAUsageError(String variable, String size, @TempDir Path directory) {
    List<String> command = List.of(Installation.launcher("kv-server").toString(), "--version");

    Program refused =
        Program.run(directory, Map.of(variable, size), Duration.ofSeconds(30), command);

    assertThat(refused.exitCode()).as("%s", refused).isEqualTo(2);
    assertThat(refused.err()).contains(variable + " is '" + size + "'", "512m or 2g");
  }
}
