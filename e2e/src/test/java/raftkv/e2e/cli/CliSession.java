package raftkv.e2e.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import raftkv.cli.Cli;
import raftkv.cli.common.output.Terminal;
import raftkv.e2e.cluster.Program;

/** Runs {@code kv-cli} in this process, which saves starting a JVM for each command. */
public record CliSession(Map<String, String> environment) {
  public static CliSession at(List<String> endpoints) {
    return new CliSession(Map.of("KV_ENDPOINTS", String.join(",", endpoints), "KV_TIMEOUT", "30s"));
  }

  CliSession with(String variable, Object value) {
    Map<String, String> more = new HashMap<>(environment);
    more.put(variable, value.toString());
    return new CliSession(more);
  }

  public CliSession as(String user, String password) {
    return with("KV_USER", user).with("KV_PASSWORD", password);
  }

  /** Runs a command, whose arguments are separated by spaces, whatever its outcome. */
  public Program attempt(String command) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            InputStream.nullInputStream(),
            environment,
            () -> false);
    int code = new Cli(terminal).run(command.split(" ", -1));
    return new Program(code, out.toString(UTF_8), err.toString(UTF_8), 0);
  }

  /** Runs a command that must succeed, and returns its output. */
  public String run(String command) {
    Program program = attempt(command);
    assertThat(program.exitCode()).as("%s: %s", command, program.err()).isZero();
    return program.out();
  }

  /** Runs a command that must exit with this code, and returns its error output. */
  public String fail(int exitCode, String command) {
    Program program = attempt(command);
    assertThat(program.exitCode()).as("%s: %s", command, program.err()).isEqualTo(exitCode);
    return program.err();
  }

  /** Creates a user with one role. */
  void addUser(String user, String password, String role) {
    with("KV_NEW_PASSWORD", password).run("user add " + user);
    run("user grant-role " + user + " " + role);
  }
}
