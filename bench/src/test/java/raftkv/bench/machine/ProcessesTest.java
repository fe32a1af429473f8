package raftkv.bench.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no sleep command")
class ProcessesTest {
  @TempDir private Path outside;

  @Test
  void endsWhatItStartedAndRemovesAllOfItsDataButNothingThatItLinksTo() throws IOException {
    Path kept = Files.writeString(outside.resolve("kept"), "x");
    Processes processes = new Processes(outside.resolve("data"), "run");
    processes.start(1, new Launcher(List.of("sleep", "600")));
    Files.createDirectories(processes.data(1).resolve("deep"));
    Files.createSymbolicLink(processes.data(1).resolve("link"), outside);
    assertThat(processes.isAlive(1)).isTrue();

    processes.close();
    processes.close();

    assertThat(processes.isAlive(1)).isFalse();
    assertThat(processes.directory()).doesNotExist();
    assertThat(kept).exists();
  }
}
