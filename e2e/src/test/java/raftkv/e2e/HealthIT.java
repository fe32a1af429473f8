package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;

/** Tests {@code kv-server health}, which reports the health of a node without starting Java. */
@DisabledOnOs(
    value = OS.WINDOWS,
    disabledReason = "kv-server health is a script for sh, which Windows lacks")
class HealthIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Points to a Java that does not exist, so that a launcher that needs Java fails. */
  private static final Map<String, String> NO_JAVA = Map.of("JAVA_HOME", "/nowhere");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Tag("long")
  @Test
  void reportsWhetherTheNodeServes() {
    try (Cluster cluster = Cluster.started(directory, Cluster.PATIENT_ELECTIONS)) {
      NodeProcess node = cluster.node(1);
      awaitHealth(node, 0, "serving");

      cluster.without(node).forEach(NodeProcess::kill);
      awaitHealth(node, 1, "not serving: no");

      cluster.without(node).forEach(NodeProcess::start);
      awaitHealth(node, 0, "serving");

      node.pause();
      awaitHealth(node, 1, "has been silent for ");
      assertThat(health(node).err()).containsPattern("silent for ([5-9]|\\d{2,}) s");
      node.resume();
      awaitHealth(node, 0, "serving");

      node.terminate();
      node.exitCode();
      assertThat(health(node).err()).contains("not serving: stopping");
    }
  }

  @Test
  void directoryWithoutNodeGivesOneLineMessage() {
    Program missing = health("--data-dir", directory.toString());
    Program nothing = health();

    assertThat(missing.exitCode()).isEqualTo(1);
    assertThat(missing.lastErrorLine()).contains("no node has started in " + directory);
    assertThat(nothing.exitCode()).isEqualTo(2);
    assertThat(nothing.lastErrorLine()).contains("--data-dir");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "data-dir = r1 # on the SSD, r1",
        "data-dir='d #1' # quoted,   d #1",
        "data-dir = \"d1\",          d1",
        "data-dir = old # in use,    old # in use",
        "data-dir = # the default,   data/node7"
      })
  void findsTheDirectoryInTheConfigurationFile(String line, String expected) throws IOException {
    Files.createDirectory(directory.resolve("old # in use"));
    Files.writeString(directory.resolve("conf"), "\ufeff" + line + "\r\n#id = 1\r\nid = 7");

    assertThat(health("--config", "conf").lastErrorLine())
        .contains("(" + expected + "/health is missing)");
  }

  private void awaitHealth(NodeProcess node, int code, String words) {
    await(words)
        .atMost(LIMIT)
        .untilAsserted(() -> {
          Program said = health(node);
          assertThat(said.out() + said.err()).contains(words);
          assertThat(said.exitCode()).isEqualTo(code);
        });
  }

  private Program health(NodeProcess node) {
    return health("--data-dir", node.dataDirectory().toString());
  }

  private Program health(String... options) {
    List<String> command = new ArrayList<>();
    command.add(Installation.launcher("kv-server").toString());
    command.add("health");
    command.addAll(List.of(options));
    return Program.run(directory, NO_JAVA, LIMIT, command);
  }
}
