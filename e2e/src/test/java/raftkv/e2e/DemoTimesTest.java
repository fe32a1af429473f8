package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

/** A demonstration that misses a time limit runs its other steps, and then fails. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the demonstrations need bash")
final class DemoTimesTest {
  @TempDir Path work;

  @Test
  void aMissedTimeFailsAtTheEnd() {
    Program slow = runWithElectionOf(501);

    assertThat(slow.out()).contains("next step");
    assertThat(slow.err()).contains("FAILED", "election: 501 ms (limit 500 ms)");
    assertThat(slow.exitCode()).isOne();
    assertThat(runWithElectionOf(500).exitCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"failover.sh", "spring.sh"})
  void aDemonstrationReportsItsTimesAtTheEnd(String script) {
    assertThat(Installation.home().resolve("demo").resolve(script))
        .content()
        .containsSubsequence("check_time ", "\nfail_if_too_slow\n")
        .doesNotContain("check_at_most");
  }

  private Program runWithElectionOf(int millis) {
    String script =
        """
        set -euo pipefail
        . "$home/e2e/lib/cluster.sh"
        . "$home/demo/lib/times.sh"
        check_time election "$1" 500
        say "next step"
        fail_if_too_slow
        """;
    Map<String, String> variables =
        Map.of("home", Installation.home().toString(), "work", work.toString(), "keep", "no");
    List<String> command = List.of("bash", "-c", script, "demo", Integer.toString(millis));
    return Program.run(work, variables, Waiting.PATIENCE, command);
  }
}
