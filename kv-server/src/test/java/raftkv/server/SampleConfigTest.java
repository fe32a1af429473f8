package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.state.model.KvLimits;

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
    // The cluster's flags replace the sample's port and directory.
    try (LocalCluster cluster = new LocalCluster(directory, 1)) {
      cluster.start(1, "--config", SAMPLE.toString());

      cluster.awaitServing();

      assertThat(cluster.failures).isEmpty();
    }
  }

  private static List<String> options() {
    return OptionParser.model().getCommandSpec().options().stream()
        .filter(option -> !OptionSources.isForHelp(option))
        .map(OptionSources::name)
        .filter(name -> !name.equals(ConfigFile.OPTION))
        .toList();
  }

  private static ServerConfig parse(Path file) {
    String[] arguments = {"--config", file.toString()};
    return ((OptionParser.Serve) OptionParser.parse(arguments, Map.of(), "test")).config();
  }
}
