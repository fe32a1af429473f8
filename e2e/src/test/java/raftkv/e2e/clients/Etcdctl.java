package raftkv.e2e.clients;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs etcdctl on one cluster and records what it says. Warnings of its connection are left out.
 * Owned by one thread.
 */
final class Etcdctl {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** The defaults, 2 to 6 s, are too short for a busy machine. */
  private static final List<String> TIMEOUTS =
      List.of("--dial-timeout=30s", "--command-timeout=30s", "--keepalive-timeout=30s");

  private final Path program = EtcdPrograms.etcdctl();
  private final List<String> endpoints;
  private final Path directory;
  private final List<String> record = new ArrayList<>();

  /**
   * Creates a client.
   *
   * @param directory holds the output of its commands
   */
  Etcdctl(List<String> endpoints, Path directory) {
    this.endpoints = endpoints;
    this.directory = directory;
  }

  /** Runs a command and returns its output. */
  String run(String... words) {
    return runWith("", words);
  }

  /** Runs a command that reads its input, and returns its output. */
  String runWith(String input, String... words) {
    return start(input, words).awaitEnd();
  }

  /** Returns the revision of the key's last change. */
  long revisionOf(String key) {
    return Long.parseLong(found("\"mod_revision\":(\\d+)", run("get", key, "-w", "json")));
  }

  /** Grants a lease and returns its id. */
  String lease(String seconds) {
    return found("lease (\\w+) granted", run("lease", "grant", seconds));
  }

  private static String found(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    if (!matcher.find()) {
      throw new AssertionError("no " + pattern + " in " + text);
    }
    return matcher.group(1);
  }

  /** What a command has said. */
  record Result(int exitCode, String out, String err) {}

  /** Runs a command that reads its input. Keeps no record and no files of it. */
  Result call(String input, String... words) {
    return start(input, words).result();
  }

  /** Waits until there is a number of keys under a prefix. Records nothing. */
  void awaitKeys(String prefix, int count) {
    String[] words = {"get", prefix, "--prefix", "--count-only", "-w", "fields"};
    await(count + " keys under " + prefix)
        .atMost(PATIENCE)
        .until(() -> call("", words).out().contains("\"Count\" : " + count));
  }

  /** Starts a command that goes on until it is ended. */
  Running start(String... words) {
    return start("", words);
  }

  private Running start(String input, String... words) {
    List<String> command = new ArrayList<>();
    command.add(program.toString());
    command.add("--endpoints=" + String.join(",", endpoints));
    command.addAll(TIMEOUTS);
    command.addAll(List.of(words));
    try {
      Path out = Files.createTempFile(directory, "etcdctl", ".out");
      Path err = Files.createTempFile(directory, "etcdctl", ".err");
      Path in = Files.createTempFile(directory, "etcdctl", ".in");
      Files.writeString(in, input);
      ProcessBuilder builder = new ProcessBuilder(command).redirectInput(in.toFile());
      builder.redirectOutput(out.toFile()).redirectError(err.toFile());
      return new Running(String.join(" ", words), builder.start(), out, err, in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Everything that was run, with its output and exit code. */
  List<String> record() {
    return List.copyOf(record);
  }

  /** A command that may still run. */
  final class Running {
    private final String words;
    private final Process process;
    private final Path out;
    private final Path err;
    private final Path in;

    private Running(String words, Process process, Path out, Path err, Path in) {
      this.words = words;
      this.process = process;
      this.out = out;
      this.err = err;
      this.in = in;
    }

    /** Waits until the output contains a text. */
    Running awaitOutput(String text) {
      await(words + " says " + text).atMost(PATIENCE).until(() -> read(out).contains(text));
      return this;
    }

    /** Ends the command as a user does, and records its output. */
    void interrupt() {
      terminate();
      awaitEnd();
    }

    /** Waits until the command has ended, records its output and returns it. */
    String awaitEnd() {
      Result result = result();
      String errors =
          result
              .err
              .lines()
              .filter(line -> !line.startsWith("{"))
              .collect(Collectors.joining("\n"));
      record.add("$ " + words + "\n" + result.out + errors + "\nexit code " + result.exitCode);
      return result.out;
    }

    /** Whether the command has said something or has ended. */
    boolean hasSaidOrEnded(String text) {
      return !process.isAlive() || read(out).contains(text);
    }

    /** What the command has said until now. */
    String said() {
      return read(out);
    }

    /** Ends the command with a signal. */
    long pid() {
      return process.pid();
    }

    void terminate() {
      process.destroy();
    }

    /** Waits until the command has ended, and deletes its files. */
    Result result() {
      process.onExit().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
      Result result = new Result(process.exitValue(), read(out), read(err));
      try {
        Files.delete(out);
        Files.delete(err);
        Files.delete(in);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return result;
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
