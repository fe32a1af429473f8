package raftkv.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.simulation.Scenario;

/**
 * Checks that all planted bugs fit the sources, and that the simulator detects one of them. {@code
 * simulation/plant} runs them all.
 */
class PlantedBugsTest {
  /** Tests run in the module's directory. */
  private static final Path ROOT = Path.of("..");

  private static final Path BUGS = Path.of("bugs");

  @BeforeAll
  static void silenceTheNodes() {
    Configurator.setRootLevel(Level.OFF);
  }

  @Test
  void everyBugFitsTheSources() throws IOException {
    List<Bug> bugs = Bug.readAll(BUGS);

    assertThat(bugs).hasSizeGreaterThan(40);
    for (Bug bug : bugs) {
      assertThat(BuggyProduct.sources(bug, ROOT)).as(bug.name()).isNotEmpty();
    }
  }

  @Test
  void theListMatchesTheBugFiles() throws IOException {
    String table = Files.readString(ROOT.resolve("simulation/bugs/README.md"));

    assertThat(table)
        .as("run simulation/plant --table")
        .isEqualToNormalizingNewlines(BugTable.update(table, Bug.readAll(BUGS)));
  }

  @Tag("long")
  @Test
  void everyBugCompilesAndNamesWhatCatchesIt(@TempDir Path scratch) throws Exception {
    try (NamedTestRunner tests = new NamedTestRunner()) {
      for (Bug bug : Bug.readAll(BUGS)) {
        assertThat(BuggyProduct.compile(bug, ROOT, scratch.resolve(bug.name())))
            .isNotEmptyDirectory();
        List<?> catchers = bug.isRare() ? tests.find(bug.test()) : bug.checkers();
        assertThat(catchers).as(bug.name()).isNotEmpty();
      }
    }
  }

  @Tag("long")
  @Test
  void plantedBugIsDetectedAndTheProductStaysUnchanged() throws Exception {
    assertThat(PlantedBugs.run(ROOT, "raft-ack-not-durable", "--max-seeds", "20")).isZero();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"breaks: safety, 1", "breaks: liveness, 1", "test: NamesTest#checks, 0"})
  void undetectedBugFailsTheRunUnlessItNamesATest(String line, int exitCode, @TempDir Path root)
      throws Exception {
    plantHarmlessBug(root, line);

    assertThat(PlantedBugs.run(root, "--max-seeds", "1")).isEqualTo(exitCode);
  }

  @Tag("long")
  @Test
  void lackOfMemoryDoesNotCountAsDetection(@TempDir Path scratch) throws IOException {
    Files.writeString(
        scratch.resolve("memory.bug"),
        """
        breaks: safety
        rule: none
        The JVM has no memory left.
        file: simulation/src/main/java/raftkv/simulation/planted/SeedRun.java
        <<<<
        RunResult result =
        ====
        if (seed == 1) { throw new OutOfMemoryError("Metaspace"); } RunResult result =
        >>>>
        """);

    try (BuggyProduct planted = BuggyProduct.of(Bug.readAll(scratch).get(0), ROOT, scratch)) {
      assertThatThrownBy(() -> planted.run(Scenario.STANDARD, 1))
          .hasMessage("cannot run seed 1: java.lang.OutOfMemoryError: Metaspace");
    }
  }

  @Test
  void nameThatMatchesNoBugFailsTheRun(@TempDir Path root) throws Exception {
    plantHarmlessBug(root, "breaks: safety");

    assertThat(PlantedBugs.run(root, "misspelled")).isEqualTo(2);
  }

  /**
   * Creates a source tree whose only bug changes a class that the product does not use. Seeds of
   * the recovery scenario are the shortest.
   */
  private static void plantHarmlessBug(Path root, String line) throws IOException {
    Files.writeString(root.resolve("Unused.java"), "class Unused { int before; }");
    Files.writeString(
        Files.createDirectories(root.resolve("simulation/bugs")).resolve("harmless.bug"),
        """
        %s
        rule: none
        recovery: true
        A field has another name.
        file: Unused.java
        <<<<
        before
        ====
        after
        >>>>
        """
            .formatted(line));
  }

  @Test
  void errorNamesTheBugThatDoesNotFitTheSources() {
    Bug.Change change = new Bug.Change(Path.of("A.java"), "gone", "");

    assertThatThrownBy(() -> change.applyTo("class A {}", "some-bug"))
        .hasMessage("some-bug: must occur exactly once in A.java: gone");
    assertThatThrownBy(() -> change.applyTo("gone, gone", "some-bug"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void bugCannotNameSeeds() {
    assertThatThrownBy(() -> bug("a", "seeds: 1..9")).hasMessageContaining("unknown field");
  }

  @Test
  void searchEndsAtItsLimit() {
    LongFunction<@Nullable String> withBug = seed -> seed % 10 == 0 ? "elections: two" : null;

    BugResult caught = BugResult.search(bug("a"), 11, 10, withBug, seed -> null);

    assertThat(caught.lastSeed()).isEqualTo(20);
    assertThat(caught.checker()).isEqualTo("elections");
    assertThat(BugResult.search(bug("a"), 11, 9, withBug, seed -> null).isCaught()).isFalse();
  }

  @Test
  void seedThatAlsoFailsWithoutTheBugCatchesNothing() {
    assertThatThrownBy(() -> BugResult.search(bug("a"), 3, 1, seed -> "with", seed -> "without"))
        .hasMessageContaining("seed 3")
        .hasMessageEndingWith("fails without a: without");
  }

  private static Bug bug(String name, String... fields) {
    List<String> lines = new ArrayList<>(List.of(fields));
    lines.addAll(List.of("rule: none", "A mistake.", "<<<<", "before", "====", "after", ">>>>"));
    return new BugParser(name, lines).parse(name);
  }
}
