package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.net.NodeMemory;
import raftkv.net.TestPorts;
import raftkv.node.contract.NodeFailure;
import raftkv.state.model.KvLimits;
import raftkv.storage.wal.WalConfig;

/** The packages' sample configuration and the manual's table follow the options. */
class SampleConfigTest {
  private static final Path SAMPLE = Path.of("../dist/kv-server.conf");
  private static final Pattern SETTING = Pattern.compile("(?m)^#?([a-z-]+) = ");

  @TempDir Path directory;

  @Test
  void sampleHasEveryOptionOnce() throws IOException {
    assertThat(SETTING.matcher(Files.readString(SAMPLE)).results().map(found -> found.group(1)))
        .as("the options in " + SAMPLE)
        .containsExactlyInAnyOrderElementsOf(options());
  }

  @Test
  void manualHasEveryOption() throws IOException {
    String manual = Files.readString(Path.of("../docs/configuration.md"));

    assertThat(options()).allMatch(name -> manual.contains("`--" + name + "`"));
  }

  @Test
  void commentedValuesAreTheDefaultsUnlessTheyAreExamples() throws IOException {
    String withDefaults =
        Stream.of(Files.readString(SAMPLE).split("\n\n"))
            .filter(paragraph -> !paragraph.contains("Example:"))
            .map(paragraph -> paragraph.replaceAll("(?m)^#(?=[a-z])", ""))
            .collect(Collectors.joining("\n"));

    ServerConfig enabled = parse(Files.writeString(directory.resolve("all.conf"), withDefaults));

    assertThat(enabled)
        .usingRecursiveComparison()
        .ignoringFields("sessions")
        .isEqualTo(parse(SAMPLE));
    assertThat(ClusterSettings.limitsOfNewCluster(enabled.sessions())).isEqualTo(KvLimits.DEFAULTS);
  }

  @Test
  void sampleStartsANode() {
    ServerConfig config =
        parse("--config=" + SAMPLE, "--port=" + TestPorts.next(), "--data-dir=" + directory);
    List<NodeFailure> failures = new CopyOnWriteArrayList<>();
    Server.Dependencies dependencies =
        new Server.Dependencies(
            "test", 1, failures::add, () -> 0, NodeMemory.ofThisProcess(), WalConfig.DEFAULT);

    Server server = Server.start(config, dependencies, () -> {}, () -> {});
    try {
      Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> isServing(server));
    } finally {
      assertThat(server.stop()).isNull();
    }

    assertThat(failures).isEmpty();
  }

  private static boolean isServing(Server server) {
    CompletableFuture<Boolean> serving = new CompletableFuture<>();
    server.requests().status(status -> serving.complete(status.isReady()));
    return serving.join();
  }

  private static List<String> options() {
    return OptionParser.model().getCommandSpec().options().stream()
        .filter(option -> !OptionSources.isForHelp(option))
        .map(OptionSources::name)
        .filter(name -> !name.equals(ConfigFile.OPTION))
        .toList();
  }

  private static ServerConfig parse(Path file) {
    return parse("--config", file.toString());
  }

  private static ServerConfig parse(String... arguments) {
    return ((OptionParser.Serve) OptionParser.parse(arguments, Map.of(), "test")).config();
  }
}
