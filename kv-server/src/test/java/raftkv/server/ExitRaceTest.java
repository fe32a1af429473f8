package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.ExitCode;
import raftkv.server.runtime.ProcessEnd;

/** A SIGTERM that arrives while the process reports a failure must not change the exit code. */
@Tag("long")
class ExitRaceTest {
  private static final int SIGTERM_EXIT = 143;

  @Test
  void failureKeepsItsExitCode(@TempDir Path directory) throws Exception {
    String notADirectory = Files.createFile(directory.resolve("file")).toString();
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Terminated.class.getName(),
                "--id=1",
                "--port=1",
                "--data-dir=" + notADirectory)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(process.exitValue()).isEqualTo(ExitCode.UNAVAILABLE.code());
    } finally {
      process.destroyForcibly();
    }
  }

  /** Runs the server. Printing its failure starts a shutdown, as SIGTERM does, and then blocks. */
  static final class Terminated {
    private Terminated() {}

    public static void main(String[] arguments) {
      System.setErr(
          new PrintStream(OutputStream.nullOutputStream()) {
            @Override
            public void println(String line) {
              if (line.startsWith("kv-server: ")) {
                new Thread(() -> System.exit(SIGTERM_EXIT)).start();
                ProcessEnd.awaitHalt();
              }
            }
          });
      Main.main(arguments);
    }
  }
}
