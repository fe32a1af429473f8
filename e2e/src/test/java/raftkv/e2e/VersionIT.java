package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

/** Everything that names the product's version agrees with the parent pom. */
class VersionIT {
  private final Path home = Installation.home();

  @ParameterizedTest
  @ValueSource(strings = {"kv-server", "kv-cli"})
  void programPrintsIt(String name) throws IOException {
    List<String> command = List.of(Installation.launcher(name).toString(), "--version");

    Program program = Program.run(home, Map.of(), Waiting.PATIENCE, command);

    assertThat(program.out().split("\\s", -1)).startsWith(name, Installation.version());
    if (Files.exists(home.resolve(".git"))) {
      assertThat(program.out()).containsPattern(" \\(commit [0-9a-f]{8,}(-dirty)?[,)]");
    } else {
      assertThat(program.out()).doesNotContain("commit");
    }
  }

  /** The poms are those that {@code mvn install} publishes for users of kv-client. */
  @ParameterizedTest
  @CsvSource({
    "dist/helm/raftkv/Chart.yaml,        (?m)^version: (.+)",
    "dist/helm/raftkv/Chart.yaml,        appVersion: \"(.+)\"",
    "docs/kubernetes.md,                 docker build -t \\S+:(\\S+)",
    "docs/kubernetes.md,                 docker push \\S+:(\\S+)",
    "CHANGELOG.md,                       (?m)^## (\\S+)",
    "target/installed-pom.xml,           <version>(.+)</version>",
    "proto/target/installed-pom.xml,     <version>(.+)</version>",
    "kv-client/target/installed-pom.xml, <version>(.+)</version>"
  })
  void fileRepeatsIt(String file, String pattern) throws IOException {
    String text = Files.readString(home.resolve(file));

    assertThat(Pattern.compile(pattern).matcher(text).results().map(found -> found.group(1)))
        .first()
        .isEqualTo(Installation.version());
  }
}
