package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvValue;

/** What needs a process of its own: the launcher's heap, and the exit code of a crash. */
@Tag("long")
@Timeout(120)
class MainTest {
  @TempDir private Path directory;
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void getPrintsMoreThanFitsIntoTheHeap() throws Exception {
    fixture.store("k", KvValue.of("v".repeat(1_400_000)));
    List<String> words = new ArrayList<>(List.of("get", "-o", "raw", "--timeout", "1m"));
    words.addAll(Collections.nCopies(200, "k"));

    int code = run(Main.class, words);

    assertThat(Files.readString(directory.resolve("err"))).doesNotContain("kv-cli:");
    assertThat(code).isZero();
    assertThat(directory.resolve("out")).hasSize(200 * 1_400_000L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"main", "background"})
  void errorLeavesAnUnknownOutcome(String thread) throws Exception {
    assertThat(run(Crashing.class, List.of(thread))).isEqualTo(ExitCode.UNKNOWN);
    assertThat(Files.readString(directory.resolve("err")))
        .contains("internal error, please report it: java.lang.OutOfMemoryError: simulated");
  }

  /** The last line repeats a key, so a file that was read to its end is refused for that. */
  @ParameterizedTest
  @CsvSource({"128m, kv-cli load --raw", "512m, duplicate key"})
  void limitOfAFileGrowsWithTheHeap(String heap, String error) throws Exception {
    Path file = directory.resolve("entries");
    Files.write(file, IntStream.rangeClosed(0, 260_000).mapToObj(n -> n % 260_000 + " v").toList());

    int code = run(heap, Main.class, List.of("put", "--from", file.toString()));

    assertThat(code).isEqualTo(ExitCode.USAGE);
    assertThat(Files.readString(directory.resolve("err"))).contains(error);
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  private int run(Class<?> main, List<String> words) throws IOException, InterruptedException {
    return run("128m", main, words);
  }

  private int run(String heap, Class<?> main, List<String> words)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx" + heap, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(words);
    ProcessBuilder builder =
        CleanEnvironment.process(command)
            .redirectOutput(directory.resolve("out").toFile())
            .redirectError(directory.resolve("err").toFile());
    builder.environment().put("KV_ENDPOINTS", String.join(",", fixture.cluster().endpoints()));
    Process process = builder.start();
    try {
      return process.waitFor();
    } finally {
      process.destroyForcibly();
    }
  }

  /** A put during which the thread named by the argument dies. */
  static final class Crashing extends InputStream {
    private final boolean onMain;

    private Crashing(boolean onMain) {
      this.onMain = onMain;
    }

    public static void main(String[] args) {
      System.setIn(new Crashing(args[0].equals("main")));
      Main.main(new String[] {"put", "k", "-"});
    }

    @Override
    public int read() throws IOException {
      if (onMain) {
        fail();
      }
      Thread background = new Thread(Crashing::fail);
      background.start();
      try {
        background.join();
      } catch (InterruptedException interrupted) {
        throw new IOException(interrupted);
      }
      return -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return read();
    }

    private static void fail() {
      throw new OutOfMemoryError("simulated");
    }
  }
}
