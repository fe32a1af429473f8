package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.machine.Launcher;
import raftkv.cli.CleanEnvironment;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** Node names that resolvers accept but URIs do not, in the options of servers and clients. */
@Tag("long")
class AddressesIT {
  private static final Duration LIMIT = Duration.ofSeconds(40);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Integer> ports = Installation.freePorts(2);
  private final List<Process> nodes = new ArrayList<>();
  private Map<String, String> names = Map.of();

  /** Writes a hosts file, which Java then uses instead of DNS. */
  @BeforeEach
  void nameTheNodes() throws IOException {
    Path hosts = directory.resolve("hosts");
    Files.writeString(hosts, "127.0.0.1 kv_node1\n127.0.0.1 kv.2\n127.0.0.1 localhost\n");
    names =
        Map.of(
            "KV_JAVA_OPTS",
            "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + hosts,
            "KV_HEAP",
            "128m");
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Process node : nodes) {
      node.destroy();
    }
    for (Process node : nodes) {
      node.waitFor();
    }
  }

  @Test
  void nodesAndClientsFindEachOtherByAnyName() throws IOException {
    String one = "kv_node1:" + ports.get(0);
    String two = "kv.2:" + ports.get(1);
    start(1, "1=" + one + ", 2=http://" + two + ",");
    start(2, "1=" + one + ",2=" + two);

    assertThat(cli("--endpoints", one, "status", "--wait", "healthy", "--timeout", "30").exitCode())
        .isZero();
    assertThat(cli("--endpoints", one + "," + two, "put", "k", "@hosts").exitCode()).isZero();
    assertThat(cli("--endpoints", "http://" + two, "get", "k").out()).isEqualTo("@hosts\n");
  }

  @Test
  void invalidAddressGivesOneLineMessage() {
    for (String mistake : List.of("https://a:1", "a b:1", "a", "a:0")) {
      Program ended = cli("--endpoints", mistake, "get", "k");

      assertThat(ended.exitCode()).as("%s", ended).isEqualTo(2);
      assertThat(ended.err()).startsWith("kv-cli: '" + mistake + "' ").doesNotContain("\tat ");
    }
  }

  private void start(int id, String peers) throws IOException {
    Path data = directory.resolve("node" + id);
    nodes.add(
        Launcher.node(Installation.launcher("kv-server"), id, ports.get(id - 1), data)
            .withoutVariables(CleanEnvironment.SETTINGS_PREFIX)
            .with("--peers", peers)
            .environment(names)
            .start(directory.resolve("out" + id)));
  }

  private Program cli(String... words) {
    List<String> command = new ArrayList<>();
    command.add(Installation.launcher("kv-cli").toString());
    command.addAll(List.of(words));
    return Program.run(directory, names, LIMIT, command);
  }
}
