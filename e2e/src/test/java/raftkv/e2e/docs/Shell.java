package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Installation;

/**
 * Runs examples with bash, which stops at the first failed command or unset variable. The test's
 * directory is the working and home directory, and its {@code bin} the whole {@code PATH}, so an
 * example cannot start a program that the test did not install there.
 */
final class Shell implements AutoCloseable {
  /** For the launchers, and for the tests' own commands. */
  private static final List<String> BASICS =
      List.of("bash", "sh", "env", "echo", "readlink", "nproc", "mkdir", "mv", "sleep");

  private static final Map<String, String> SETTINGS =
      Map.of(
          "KV_HEAP", "192m",
          "KV_JAVA_OPTS", "-XX:TieredStopAtLevel=1",
          "KV_ELECTION_TIMEOUT_MIN_MS", "1000",
          "KV_ELECTION_TIMEOUT_MAX_MS", "2000",
          "KV_TIMEOUT", "60s",
          "ETCDCTL_DIAL_TIMEOUT", "60s",
          "ETCDCTL_COMMAND_TIMEOUT", "60s");

  private static final String EXIT_CODE = "$ echo $?\n";

  /** The numbers that differ between runs: log indexes and lease ids. */
  private static final Pattern VARYING =
      Pattern.compile("(?<=index |--at |--from |--to )\\d+|\\d{10,}");

  /** A command within a message. The message's own "kv-cli: " does not match. */
  private static final Pattern ADVICE = Pattern.compile("kv-cli [^'\n]+");

  private final Path directory;
  private final Addresses addresses;
  private final Map<String, String> variables = new HashMap<>(SETTINGS);
  private final Map<String, String> actualNumbers = new HashMap<>();
  private final List<Path> installed = new ArrayList<>();
  private final List<Job> jobs = new ArrayList<>();

  Shell(Path directory, Addresses addresses) throws IOException {
    this.directory = directory;
    this.addresses = addresses;
    Files.createDirectory(directory.resolve("bin"));
    Files.createDirectory(directory.resolve("output"));
    Files.writeString(directory.resolve(".curlrc"), "fail-with-body\nsilent\nshow-error\n");
    export("HOME", directory.toString());
    export("PATH", directory.resolve("bin").toString());
    export("JAVA_HOME", System.getProperty("java.home"));
    install(Installation.launcher("kv-server"));
    install(Installation.launcher("kv-cli"));
    install(BASICS.toArray(new String[0]));
  }

  void install(Path program) throws IOException {
    Path link = directory.resolve("bin").resolve(program.getFileName());
    installed.add(Files.createSymbolicLink(link, program));
  }

  /** Makes programs of this machine available. Skips the test if one is missing. */
  void install(String... names) throws IOException {
    for (String name : names) {
      install(
          Stream.of(System.getenv("PATH").split(":"))
              .map(folder -> Path.of(folder, name).toAbsolutePath())
              .filter(Files::isExecutable)
              .findFirst()
              .orElseGet(() -> abort(name + " is not on the PATH")));
    }
  }

  void export(String name, String value) {
    variables.put(name, value);
  }

  /** Saves an example as an executable script. */
  void save(String name, Block example) throws IOException {
    Path file = directory.resolve(name);
    Files.writeString(file, "#!/bin/sh -eu\n" + addresses.confine(example));
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  /** Runs an example to its end, and returns its standard output. */
  String run(Block example) throws IOException {
    return start(example).awaitSuccess();
  }

  /** Runs the test's own commands, which may use the manual's addresses. */
  String run(String script) throws IOException {
    return start(script).awaitSuccess();
  }

  /** Starts an example whose last command keeps running. */
  Job start(Block example) throws IOException {
    return launch(addresses.confine(example));
  }

  Job start(String script) throws IOException {
    return launch(addresses.rewrite(script));
  }

  /**
   * Runs each {@code $ command} of a console session, and expects the lines that follow it. Lines
   * that begin with {@code kv-cli: } are expected on standard error. A command may fail only if
   * {@code echo $?} follows it.
   */
  void replay(Block session) throws IOException {
    StringBuilder exports = new StringBuilder();
    String text = addresses.confine(session).substring("$ ".length());
    for (String step : text.split("\n\\$ (?!echo \\$\\?\n)", -1)) {
      String[] parts = (step + "\n").split("\n", 2);
      if (parts[0].startsWith("export ")) {
        exports.append(parts[0]).append('\n');
      } else if (parts[1].contains(EXIT_CODE)) {
        expect(exports + parts[0] + " || echo $?", parts[1].replace(EXIT_CODE, ""));
      } else {
        expect(exports + parts[0], parts[1]);
      }
    }
  }

  /** Returns the commands that kv-cli has suggested so far. */
  List<String> advice() {
    return jobs.stream()
        .filter(job -> !job.script().startsWith("kv-server"))
        .flatMap(job -> ADVICE.matcher(job.errors()).results())
        .map(MatchResult::group)
        .toList();
  }

  private void expect(String documented, String shown) throws IOException {
    String command =
        VARYING
            .matcher(documented)
            .replaceAll(found -> actualNumbers.getOrDefault(found.group(), found.group()));
    Job job = launch(command);

    compare(command, job.awaitSuccess(), shown.replaceAll("(?m)^kv-cli: .*\n", ""));
    for (String message : shown.lines().filter(line -> line.startsWith("kv-cli: ")).toList()) {
      // A slow run may print further messages.
      Stream<String> same =
          asWithDefaults(job.errors())
              .lines()
              .filter(line -> blurred(line).equals(blurred(message)));
      compare(command, same.findFirst().orElse(job.errors()), message);
    }
  }

  /** KV_ENDPOINTS stands in for the reader's default endpoints, which messages do not name. */
  private String asWithDefaults(String messages) {
    String endpoints = String.join(",", addresses.founders());
    return messages.replace(" --endpoints " + endpoints, "").replace(" on " + endpoints, "");
  }

  /** Compares output, and remembers its numbers for later commands, as a reader would. */
  private void compare(String command, String actual, String shown) {
    assertThat(blurred(actual)).as(command).isEqualTo(blurred(shown));
    Matcher printed = VARYING.matcher(actual);
    for (Matcher documented = VARYING.matcher(shown); documented.find() && printed.find(); ) {
      actualNumbers.put(documented.group(), printed.group());
    }
  }

  private static String blurred(String output) {
    return VARYING.matcher(output).replaceAll("…");
  }

  private Job launch(String script) throws IOException {
    Path out = directory.resolve("output").resolve(jobs.size() + ".out");
    Path err = out.resolveSibling(jobs.size() + ".err");
    String bash = directory.resolve("bin/bash").toString();
    ProcessBuilder builder = new ProcessBuilder(bash, "--norc", "-euo", "pipefail", "-c", script);
    builder.directory(directory.toFile()).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().clear();
    builder.environment().putAll(variables);
    // Without these, both programs would use their default ports.
    builder.environment().put("KV_ENDPOINTS", String.join(",", addresses.founders()));
    builder.environment().put("ETCDCTL_ENDPOINTS", addresses.founders().get(0));
    Job job = new Job(script, builder.start(), out, err);
    jobs.add(job);
    job.process().getOutputStream().close();
    return job;
  }

  @Override
  public void close() throws IOException {
    jobs.forEach(Job::kill);
    // JUnit would warn about each link that leaves a temporary directory.
    for (Path link : installed) {
      Files.delete(link);
    }
  }
}
