package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** How {@code kv-cli} writes to terminals, pipes and outputs that fail. */
@Tag("long")
class OutputIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Path FULL = Path.of("/dev/full");
  private static final Path SCRIPT = Path.of("/usr/bin/script");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void controlCharactersAreEscapedOnTerminalsOnly() {
    assumeThat(SCRIPT).exists();
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitLeader();
      try (KvClient client = cluster.connect()) {
        client.put("k", "a\u001b[2Jb");
      }

      Program terminal = shell(cluster, onTerminal("'$0' get k"));
      Program pipe = shell(cluster, "KV_STDOUT_TTY=1 \"$0\" get k | cat");

      assertThat(terminal.out()).contains("a\\x1b[2Jb").doesNotContain("\u001b");
      assertThat(pipe.out()).isEqualTo("a\u001b[2Jb\n");
    }
  }

  @Test
  void helpHasNoColorCodesOnTerminals() {
    assumeThat(SCRIPT).exists();

    Program terminal = shell(Map.of("TERM", "xterm"), onTerminal("'$0' put --help"));

    assertThat(terminal.out()).contains("--ttl").doesNotContain("\u001b", "\\x1b");
  }

  /** Serial consoles report no size. */
  @ParameterizedTest
  @CsvSource({"0, 0", "0, 132", "50, 0"})
  void shellShowsItsPromptOnTerminalsWithoutSizeAndLeavesThemSo(int rows, int columns) {
    assumeThat(SCRIPT).exists();
    String commands = "stty rows " + rows + " cols " + columns + "; '$0' shell; stty size";

    Program terminal = shell(Map.of("TERM", "xterm"), "echo exit | " + onTerminal(commands));

    assertThat(terminal.out()).contains("kv> ").endsWith(rows + " " + columns + "\r\n");
  }

  /** The user waits for the hint, and then presses Ctrl-D until the shell ends. */
  @ParameterizedTest
  @CsvSource({"put k \"open, ignored until Ctrl-C> ", "txn, Ctrl-C cancels it"})
  void shellThatTakesQuitForInputSaysHowToLeave(String command, String hint) {
    assumeThat(SCRIPT).exists();
    String user =
        """
        until grep -qs 'kv> ' screen; do sleep 0.05; done; printf '%s\\nquit\\n' "$COMMAND"
        until grep -q "$HINT" screen; do sleep 0.05; done
        while printf '\\4'; do sleep 0.1; done
        """;

    Program terminal =
        shell(
            Map.of("TERM", "xterm", "COMMAND", command, "HINT", hint),
            "{ " + user + "} | " + onTerminal("'$0' shell") + " >screen; cat screen");

    assertThat(terminal.out()).contains(hint);
  }

  @Test
  void failedOutputGivesOneLineMessageAndExitCode() {
    assumeThat(FULL).exists();
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitLeader();
      try (KvClient client = cluster.connect()) {
        client.put("k", "v".repeat(100_000));
      }

      Program disk = shell(cluster, "\"$0\" list > " + FULL);
      Program reader = shell(cluster, "{ \"$0\" list; echo $? >&2; } | head -c 1");

      assertThat(disk.exitCode()).isEqualTo(3);
      assertThat(disk.err()).isEqualTo("kv-cli: could not write all of the output\n");
      assertThat(reader.out()).isEqualTo("k");
      assertThat(reader.err())
          .as("a reader that closes the pipe early is no failure")
          .isEqualTo("0\n");
    }
  }

  /** Uses {@code script}, which runs commands in a new terminal of size 0. */
  private static String onTerminal(String commands) {
    return SCRIPT + " -q -e -c \"" + commands + "\" /dev/null";
  }

  private Program shell(Cluster cluster, String script) {
    return shell(Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints())), script);
  }

  private Program shell(Map<String, String> environment, String script) {
    String launcher = Installation.launcher("kv-cli").toString();
    return Program.run(directory, environment, LIMIT, List.of("sh", "-c", script, launcher));
  }
}
