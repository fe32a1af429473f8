package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.values.ValueUnavailable;

/** Cuts the power before every disk call of a {@link ValueScenario}, and reads all values back. */
final class EveryValueCrashTest {
  private static final CrashSearch.Bounds BOUNDS = new CrashSearch.Bounds(4, 400, 50, 20);

  @Test
  void theScenarioAdoptsRelocatesAndDeletesFiles() {
    MemoryDisk disk = new MemoryDisk();
    new ValueScenario().live(disk);

    assertThat(disk.trace())
        .anyMatch(call -> call.matches("rename segment-.* values-.*"))
        .anyMatch(call -> call.matches("delete values-.*[02468]\\.dat"))
        .as("migration and transfer create one file each")
        .filteredOn(call -> call.startsWith("create values-"))
        .hasSizeGreaterThan(2);
  }

  @Tag("long")
  @Test
  void everyAcknowledgedValueSurvives() {
    CrashSearch<?> search =
        new CrashSearch<>(BOUNDS, new ValueScenario(), UnaryOperator.identity());
    search.run();

    System.out.println("crashes with values on disk: " + search);
    assertThat(search.states()).isGreaterThan(2_000);
  }

  @Tag("long")
  @Test
  void theSearchNoticesAValueFileWithoutFsync() {
    CrashSearch<?> search =
        new CrashSearch<>(
            BOUNDS, new ValueScenario(), disk -> new SkippedCallDisk(disk, "force values-*.dat"));

    assertThatThrownBy(search::run).isInstanceOf(ValueUnavailable.class);
  }
}
