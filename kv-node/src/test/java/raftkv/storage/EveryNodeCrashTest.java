package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.ports.Disk;
import raftkv.storage.CrashSubject.Timing;
import raftkv.storage.NodeScenario.Mistake;

/**
 * Cuts the power at every call of a run that writes identity, log and snapshots. After each cut,
 * the state at the last promised entry can be restored exactly. {@code -Dcrashes=all} checks all
 * cases instead of a part of them.
 */
final class EveryNodeCrashTest {
  private static final CrashSearch.Bounds BOUNDS = CrashSearch.Bounds.asked(12);

  /** Crashes before every call of one schedule, and during few of the starts after it. */
  @Tag("long")
  @Test
  void restoresWhatWasPromisedAfterEveryCrash() {
    assertThat(states(CrashSearch.Bounds.few(), Timing.BETWEEN_WRITES)).isGreaterThan(5_000);
  }

  @Tag("long")
  @Test
  void restoresExactlyWhatWasPromisedAfterEveryCrash() {
    assertThat(states(BOUNDS, Timing.values())).isGreaterThan(80_000);
  }

  private static long states(CrashSearch.Bounds bounds, Timing... timings) {
    long states = 0;
    for (Timing timing : timings) {
      CrashSearch<?> search =
          new CrashSearch<>(
              bounds, new NodeScenario(timing, Mistake.NONE), UnaryOperator.identity());
      search.run();
      System.out.println("crashes of a whole node, " + timing + ": " + search);
      states += search.states();
    }
    return states;
  }

  /** Tests the search itself: it must find a missing force. */
  @Tag("long")
  @ParameterizedTest
  @MethodSource("forgotten")
  void noticesWhatIsForgotten(String call) {
    AssertionError noticed =
        catchThrowableOfType(
            AssertionError.class,
            () -> search(Mistake.NONE, disk -> new SkippedCallDisk(disk, call)));

    assertThat(noticed).as("without '%s'", call).isNotNull();
  }

  static List<String> forgotten() {
    return List.of(
        "force snapshot-*.saved.tmp",
        "force snapshot-*.received.tmp",
        "name snapshot-*.snap",
        "force identity.tmp",
        "name identity");
  }

  /** Tests the search itself: it must find a node that deletes its log too early. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource(value = Mistake.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void noticesALogThatGoesTooEarly(Mistake mistake) {
    AssertionError noticed =
        catchThrowableOfType(AssertionError.class, () -> search(mistake, UnaryOperator.identity()));

    assertThat(noticed).as("%s", mistake).isNotNull();
  }

  private static void search(Mistake mistake, UnaryOperator<Disk> between) {
    for (Timing timing : Timing.values()) {
      new CrashSearch<>(BOUNDS, new NodeScenario(timing, mistake), between).run();
    }
  }
}
