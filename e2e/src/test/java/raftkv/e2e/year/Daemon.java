package raftkv.e2e.year;

import static raftkv.e2e.year.Deployment.PATIENCE;
import static raftkv.e2e.year.Deployment.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import raftkv.bench.machine.Launcher;

/** A program that runs beside the cluster, with its output in a file. */
final class Daemon implements AutoCloseable {
  private static final int QUOTED_LINES = 15;

  private final Path output;
  private final Process process;

  Daemon(Launcher launcher, Path output) throws IOException {
    this.output = output;
    this.process = launcher.start(output);
  }

  long pid() {
    return process.pid();
  }

  boolean isRunning() {
    return process.isAlive();
  }

  List<String> lines() throws IOException {
    return Files.readAllLines(output);
  }

  /** How many lines of the output contain the text. */
  long count(String text) throws IOException {
    return lines().stream().filter(line -> line.contains(text)).count();
  }

  void awaitLine(String line) throws IOException {
    await("prints '" + line + "'", () -> lines().contains(line));
  }

  /** Fails with the end of the output, and at once if the program exits. */
  void await(String claim, Callable<Boolean> condition) throws IOException {
    try {
      eventually(claim)
          .until(() -> {
            boolean wasRunning = process.isAlive();
            boolean holds = condition.call();
            if (!holds && !wasRunning) {
              throw failure("it has exited with code " + process.exitValue());
            }
            return holds;
          });
    } catch (ConditionTimeoutException late) {
      throw failure("it never " + claim);
    }
  }

  private AssertionError failure(String what) throws IOException {
    List<String> all = lines();
    List<String> last = all.subList(Math.max(0, all.size() - QUOTED_LINES), all.size());
    return new AssertionError(output + ": " + what + "\n" + String.join("\n", last));
  }

  /** Sends SIGTERM. If that does not end the program, kills it and its children. */
  @Override
  public void close() {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroy();
    process.onExit().completeOnTimeout(process, PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
    process.destroyForcibly().onExit().join();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}
