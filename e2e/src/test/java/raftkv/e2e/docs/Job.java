package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/** A shell script that has been started, and the files with its output. */
record Job(String script, Process process, Path out, Path err) {
  /** Long enough for a busy machine. */
  static final Duration PATIENCE = Duration.ofSeconds(90);

  /** Waits for the script to succeed, and returns its standard output. */
  String awaitSuccess() {
    awaitUntil("exits", () -> !process.isAlive());
    assertThat(process.exitValue()).as("exit code of %s", this).isZero();
    return read(out);
  }

  /** Waits until the script has printed a text, and returns its standard output so far. */
  String awaitOutput(String text) {
    awaitUntil("prints " + text, () -> !process.isAlive() || output().contains(text));
    assertThat(output()).as(script).contains(text);
    return read(out);
  }

  /** Waits until the node that the script runs is serving. */
  void awaitReady() {
    awaitOutput(" ready: ");
  }

  /** The processes of the commands that the script is running. */
  List<ProcessHandle> commands() {
    // Bash replaces itself with its last command if it can.
    List<ProcessHandle> children = process.children().toList();
    return children.isEmpty() ? List.of(process.toHandle()) : children;
  }

  /** Sends SIGTERM to the command that the script is running, and waits until it has exited. */
  void stop() {
    commands().forEach(ProcessHandle::destroy);
    awaitUntil("stops", () -> !process.isAlive());
  }

  /** Kills the script and everything that it started. */
  void kill() {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      descendants.forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  private void awaitUntil(String what, Callable<Boolean> condition) {
    await(script + " " + what + "; see " + out.getParent())
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(50))
        .until(condition);
  }

  /** The standard error so far. */
  String errors() {
    return read(err);
  }

  /** The standard output and the standard error so far. */
  String output() {
    return read(out) + read(err);
  }

  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return script + "\n" + output();
  }
}
