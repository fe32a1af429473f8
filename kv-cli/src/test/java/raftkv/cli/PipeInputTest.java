package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture.Call;

/** A file that the user names may be a pipe, as with {@code <(...)}. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no mkfifo")
class PipeInputTest {
  @ParameterizedTest
  @CsvSource({"load, a 1", "put --from, a 1", "txn, put a 1"})
  void commandReadsAPipe(String command, String line, @TempDir Path directory) throws Exception {
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    new Thread(new FutureTask<>(() -> Files.writeString(pipe, line + "\n"))).start();

    try (CallFixture fixture = new CallFixture()) {
      Call call = fixture.call((command.replace(' ', '\n') + "\n" + pipe).split("\n"));

      assertThat(call.code()).as(call.err()).isZero();
      assertThat(fixture.call("get", "a").out()).isEqualToIgnoringNewLines("1");
    }
  }
}
