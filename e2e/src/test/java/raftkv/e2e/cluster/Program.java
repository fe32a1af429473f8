package raftkv.e2e.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import raftkv.cli.CleanEnvironment;

/**
 * The result of a program that has ended.
 *
 * @param exitCode the exit code
 * @param out standard output
 * @param err standard error
 * @param elapsedMillis from start to end
 */
public record Program(int exitCode, String out, String err, long elapsedMillis) {
  /**
   * Runs a command in a directory and waits until it ends. Kills it after the time limit and fails.
   */
  public static Program run(
      Path directory, Map<String, String> environment, Duration limit, List<String> command) {
    try {
      Path out = Files.createTempFile("kv-e2e", ".out");
      Path err = Files.createTempFile("kv-e2e", ".err");
      try {
        ProcessBuilder builder = CleanEnvironment.process(command).directory(directory.toFile());
        builder.redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.redirectInput(ProcessBuilder.Redirect.DISCARD.file());
        builder.environment().putAll(environment);
        long start = System.nanoTime();
        Process process = builder.start();
        int code = waitFor(process, limit, command, out);
        long elapsed = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        return new Program(code, read(out), read(err), elapsed);
      } finally {
        discard(out.toFile());
        discard(err.toFile());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the last line of standard error, where a program says why it ended. */
  public String lastErrorLine() {
    List<String> lines = err.lines().filter(line -> !line.isBlank()).toList();
    return lines.isEmpty() ? "" : lines.getLast();
  }

  private static int waitFor(Process process, Duration limit, List<String> command, Path out)
      throws IOException {
    try {
      if (process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        return process.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    process.destroyForcibly();
    throw new AssertionError(
        "still running after " + limit + ": " + String.join(" ", command) + "\n" + read(out));
  }

  /** Windows cannot delete a file while a child of the program still has it open. */
  private static void discard(File file) {
    if (!file.delete()) {
      file.deleteOnExit();
    }
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.UTF_8);
  }
}
