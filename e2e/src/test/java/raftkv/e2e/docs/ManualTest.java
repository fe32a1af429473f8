package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.e2e.cluster.Installation;

/** The checks of the manual that need no node. */
final class ManualTest {
  private static Manual manual;

  @BeforeAll
  static void readTheManual() throws IOException {
    manual = Manual.read();
  }

  @Test
  void everyBlockIsAccountedFor() {
    assertThat(manual.coverage().stream().map(Manual.Coverage::block))
        .as("the blocks in " + Manual.COVERAGE)
        .containsExactlyInAnyOrderElementsOf(manual.blocks().stream().map(Block::id).toList());
  }

  @Test
  void everyBlockHasExistingTestsOrADeclaredGap() throws IOException {
    NamedCode code = new NamedCode(SourceTree.read().texts());

    assertThat(manual.coverage())
        .allMatch(line -> line.tests().stream().allMatch(code::has), "names existing tests")
        .noneMatch(line -> line.tests().isEmpty() && line.gap().isEmpty());
  }

  /** What needs a loop or a branch belongs into the product, where it is tested. */
  @Test
  void backupAndRestoreNeedLittleShell() {
    List<String> lines =
        manual.blocks().stream()
            .filter(block -> block.id().matches("backup#.*|kubernetes#(backup|restore).*"))
            .flatMap(block -> block.text().lines())
            .filter(line -> !line.matches("# .*|[A-Z_]+=(\\S*|\".*\")"))
            .toList();

    assertThat(lines)
        .hasSizeBetween(1, 15)
        .noneMatch(line -> line.matches("(.*\\s)?(for|while|until|if|case|xargs|\\|\\|)\\s.*"));
  }

  @Test
  void recipesAreShortAndParseNothing() {
    assertThat(manual.blocks())
        .filteredOn(block -> block.id().startsWith("recipes#"))
        .isNotEmpty()
        .allMatch(block -> block.text().lines().count() <= 6)
        .noneMatch(block -> block.text().matches("(?s).*\\b(jq|sed|awk)\\b.*"));
  }

  /** A reader keeps one cluster, which would take the second page's write for a faulty retry. */
  @Test
  void noTwoPagesShareAClientId() {
    Pattern id = Pattern.compile("(?:--client-id |\"client_id\": ?\")([a-z][\\w-]*)");
    Stream<String> ids =
        manual.pages().values().stream()
            .map(
                page -> page.blocks().stream().flatMap(block -> id.matcher(block.text()).results()))
            .flatMap(ofPage -> ofPage.map(found -> found.group(1)).distinct());

    assertThat(ids).contains("me", "tutorial").doesNotHaveDuplicates();
  }

  @Test
  void indexLinksToEveryPage() throws IOException {
    String index = Files.readString(Installation.home().resolve("docs/index.md"));

    assertThat(manual.pages().keySet())
        .filteredOn(page -> !page.equals("README") && !page.equals("index"))
        .allMatch(page -> index.contains("](" + page + ".md)"), "is linked");
  }

  @Test
  void everyCommandIsValid() {
    Stream<String> spans = manual.pages().values().stream().flatMap(page -> page.spans().stream());
    List<String> commands =
        Stream.concat(manual.blocks().stream().map(Block::text), spans)
            .flatMap(code -> CommandCheck.commandsIn(code).stream())
            .distinct()
            .toList();

    assertThat(commands).hasSizeGreaterThan(100).contains("kv-cli --port 9001 member remove 5");
    assertThat(commands.stream().flatMap(command -> CommandCheck.errorIn(command).stream()))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv-cli erase a",
        "kv-cli member evict 4",
        "kv-cli get a --timeout soon",
        "kv-cli member remove 4 5",
        "kv-cli get a --newest",
        "kv-server --id 1 --peer 9002",
        "kv-server repair DIR",
        "kv-server cert revoke web",
        "kv-server restore FILE --port 9001"
      })
  void invalidCommandIsFound(String command) {
    assertThat(CommandCheck.commandsIn("docker compose exec node1 " + command + "  # why"))
        .containsExactly(command);
    assertThat(CommandCheck.errorIn(command)).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"kv-client, kv-client", "testing, kv-testing", "spring, kv-spring-boot-starter"})
  void dependencyIsTheModule(String page, String module) throws IOException {
    String pom = Files.readString(Installation.home().resolve(module + "/pom.xml"));
    String beforeDependencies =
        pom.substring(0, pom.indexOf("<dependencies>"))
            .replace("${revision}", Installation.version());
    Block coordinates = manual.block(page + "#getting-started/2").only(" +<(?!scope).*");

    assertThat(coordinates.text().lines().map(String::strip))
        .hasSize(3)
        .allMatch(beforeDependencies::contains);
  }

  @ParameterizedTest
  @CsvSource({
    "fsync, monitoring",
    "p99, monitoring",
    "ca, tls",
    "ttls, api",
    "quorum, members",
    "learners, members",
    "compaction, limits",
    "rbac, users",
    "quota, limits",
    "rollback, upgrade"
  })
  void searchTermIsInAHeading(String term, String page) {
    assertThat(manual.pages().get(page).anchors())
        .anyMatch(anchor -> anchor.matches(".*\\b" + term + "\\b.*"));
  }
}
