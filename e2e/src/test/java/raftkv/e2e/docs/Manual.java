package raftkv.e2e.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Installation;

/**
 * The README and the user guides, with the list of what tests their examples.
 *
 * @param pages by file name, without directory and extension
 */
record Manual(Map<String, Page> pages, List<Coverage> coverage) {
  static final String COVERAGE = "e2e/src/test/resources/manual/examples.txt";

  /**
   * A line of {@link #COVERAGE}.
   *
   * @param tests the tests and scripts that cover the block
   * @param gap what they leave untested, if anything
   */
  record Coverage(String block, List<String> tests, String gap) {
    private static Coverage parse(String line) {
      String[] cells = (line + "|").split(" *\\| *", -1);
      List<String> tests = cells[1].isEmpty() ? List.of() : List.of(cells[1].split(" +"));
      return new Coverage(cells[0], tests, cells[2]);
    }
  }

  static Manual read() throws IOException {
    Path home = Installation.home();
    List<Path> files = new ArrayList<>(List.of(home.resolve("README.md")));
    try (Stream<Path> guides = Files.list(home.resolve("docs"))) {
      guides.filter(file -> file.toString().endsWith(".md")).forEach(files::add);
    }
    Map<String, Page> pages = new TreeMap<>();
    for (Path file : files) {
      String name = file.getFileName().toString().replace(".md", "");
      pages.put(name, Page.parse(name, Files.readString(file)));
    }
    List<Coverage> coverage =
        Files.readAllLines(home.resolve(COVERAGE)).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .map(Coverage::parse)
            .toList();
    return new Manual(pages, coverage);
  }

  List<Block> blocks() {
    return pages.values().stream().flatMap(page -> page.blocks().stream()).toList();
  }

  Block block(String id) {
    return blocks().stream()
        .filter(block -> block.id().equals(id))
        .findFirst()
        .orElseThrow(() -> new AssertionError("the manual has no block " + id));
  }

  /** Returns the ids of the blocks that are listed with a test. */
  List<String> coveredBy(String test) {
    return coverage.stream()
        .filter(line -> line.tests().contains(test))
        .map(Coverage::block)
        .toList();
  }
}
