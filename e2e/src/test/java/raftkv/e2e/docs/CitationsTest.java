package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that everything that comments and pages cite exists. */
final class CitationsTest {
  /** This test contains wrong citations on purpose. */
  private static final Path PLANTED =
      Path.of("e2e/src/test/java/raftkv/e2e/docs/CitationFinderTest.java");

  private static final Pattern SECTION_LINK = Pattern.compile("\\]\\(([^):#\\s]*)(#[^)\\s]+)\\)");

  private static SourceTree tree;

  @BeforeAll
  static void readTheTree() throws IOException {
    tree = SourceTree.read();
  }

  @Test
  void everyCitationCanBeLookedUp() throws IOException {
    CitationFinder finder = new CitationFinder(tree.rules(), tree.decisions(), tree::has);
    List<String> findings = new ArrayList<>();

    tree.texts()
        .forEach((file, text) -> {
          if (!file.equals(PLANTED)) {
            finder.findIn(file, text).forEach(finding -> findings.add(file + ":" + finding));
          }
        });

    assertThat(findings).isEmpty();
  }

  @Test
  void everyLinkToASectionFindsItsHeading() {
    Set<String> sections = new HashSet<>();
    Set<String> linked = new HashSet<>();

    tree.texts()
        .forEach((file, text) -> {
          if (file.toString().endsWith(".md")) {
            Page.parse("", text).anchors().forEach(name -> sections.add(file + "#" + name));
            SECTION_LINK.matcher(text).results().forEach(link -> linked.add(target(file, link)));
          }
        });

    assertThat(linked).hasSizeGreaterThan(50).allMatch(sections::contains, "exists");
  }

  private static String target(Path file, MatchResult link) {
    Path page = link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1)).normalize();
    return page + link.group(2);
  }

  // Goal: the tests above read all kinds of files, so that they cannot miss their citations.
  @Test
  void allKindsOfFilesAreRead() throws IOException {
    assertThat(tree.texts().keySet())
        .contains(
            PLANTED,
            SourceTree.SAFETY_RULES,
            Path.of("README.md"),
            Path.of("bin/kv-server"),
            Path.of("e2e/lib/cluster.sh"),
            Path.of("proto/raft/v1/raft_peer.proto"),
            Path.of("raft/src/main/java/raftkv/raft/RaftNode.java"),
            Path.of("raft/src/test/resources/scripts/figure_8.txt"),
            Path.of("simulation/bugs/raft-vote-twice.bug"));
    assertThat(tree.rules()).containsAll(Set.of("1.1", "4.10", "8.7"));
    assertThat(tree.decisions()).contains(1, 43);
  }

  @Test
  void everyNameInTheSafetyRulesExists() {
    NamedCode code = new NamedCode(tree.texts());

    assertThat(NamedCode.namesIn(tree.text(SourceTree.SAFETY_RULES)))
        .hasSizeGreaterThan(200)
        .allMatch(code::has, "exists");
  }
}
