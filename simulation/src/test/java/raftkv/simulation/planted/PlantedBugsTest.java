package raftkv.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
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

    for (Bug bug : Bug.readAll(BUGS)) {
      assertThat(table).contains("| %s | %s | %s |".formatted(bug.name(), bug.words(), bug.rule()));
    }
  }

  @Tag("long")
  @Test
  void plantedBugIsDetectedAndTheProductStaysUnchanged(@TempDir Path scratch) throws IOException {
    Bug bug =
        Bug.readAll(BUGS).stream()
            .filter(each -> each.name().equals("raft-ack-not-durable"))
            .findFirst()
            .orElseThrow();

    try (BuggyProduct planted = BuggyProduct.of(bug, ROOT, scratch)) {
      assertThat(planted.run(Scenario.ofLevel(1), 1)).startsWith("durable before it is said");
    }
    assertThat(SeedRun.run(1, false, false, false, 1)).isNull();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"breaks: safety, 1", "breaks: liveness, 1", "open: no checker reads names, 0"})
  void undetectedBugFailsTheRunUnlessItIsOpen(String line, int exitCode, @TempDir Path root)
      throws Exception {
    plantHarmlessBug(root, line);

    assertThat(PlantedBugs.run(root)).isEqualTo(exitCode);
  }

  @Tag("long")
  @Test
  void lackOfMemoryDoesNotCountAsDetection(@TempDir Path scratch) throws IOException {
    Files.writeString(
        scratch.resolve("memory.bug"),
        """
        breaks: safety
        rule: none
        seeds: 1..1
        The JVM has no memory left.
        file: simulation/src/main/java/raftkv/simulation/planted/SeedRun.java
        <<<<
        RunResult result =
        ====
        if (seed == 1) { throw new OutOfMemoryError("Metaspace"); } RunResult result =
        >>>>
        """);

    try (BuggyProduct planted = BuggyProduct.of(Bug.readAll(scratch).get(0), ROOT, scratch)) {
      assertThatThrownBy(() -> planted.run(Scenario.ofLevel(1), 1))
          .hasMessage("cannot run seed 1: java.lang.OutOfMemoryError: Metaspace");
    }
  }

  @Test
  void nameThatMatchesNoBugFailsTheRun(@TempDir Path root) throws Exception {
    plantHarmlessBug(root, "breaks: safety");

    assertThat(PlantedBugs.run(root, "misspelled")).isEqualTo(2);
  }

  /** Creates a source tree whose only bug changes a class that the product does not use. */
  private static void plantHarmlessBug(Path root, String line) throws IOException {
    Files.writeString(root.resolve("Unused.java"), "class Unused { int before; }");
    Files.writeString(
        Files.createDirectories(root.resolve("simulation/bugs")).resolve("harmless.bug"),
        """
        %s
        rule: none
        seeds: 1..1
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
  void movedSeedsKeepTheirNumberAndTheBug(@TempDir Path scratch) throws IOException {
    Files.copy(BUGS.resolve("raft-ack-not-durable.bug"), scratch.resolve("copy.bug"));
    Bug before = Bug.readAll(scratch).get(0);

    before.moveSeeds(scratch, 700);

    Bug after = Bug.readAll(scratch).get(0);
    assertThat(after.seeds()).isEqualTo(new Bug.Seeds(700, 699 + before.seeds().count()));
    assertThat(after.changes()).isEqualTo(before.changes());
  }
}
