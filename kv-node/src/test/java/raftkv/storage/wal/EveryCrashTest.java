package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.ports.Disk;
import raftkv.storage.CrashSearch;
import raftkv.storage.CrashSubject.Timing;
import raftkv.storage.ShortageDisk;
import raftkv.storage.SkippedCallDisk;

/**
 * Cuts the power at every call of a log's run. {@code raftkv.storage.EveryNodeCrashTest} does so
 * for all files of a node. {@code -Dcrashes=all} checks all cases instead of a part of them.
 */
final class EveryCrashTest {
  private static final CrashSearch.Bounds BOUNDS = CrashSearch.Bounds.asked(25);

  /** Crashes before every call of one schedule, and during few of the starts after it. */
  @Test
  void startsAfterEveryCrash() {
    assertThat(states(CrashSearch.Bounds.few(), Timing.BETWEEN_WRITES)).isGreaterThan(3_000);
  }

  @Tag("long")
  @Test
  void startsAfterEveryCrashWithExactlyWhatWasPersisted() {
    assertThat(states(BOUNDS, Timing.values())).isGreaterThan(40_000);
  }

  private static long states(CrashSearch.Bounds bounds, Timing... timings) {
    long states = 0;
    for (Timing timing : timings) {
      CrashSearch<?> search =
          new CrashSearch<>(bounds, new CrashScript(timing), UnaryOperator.identity());
      search.run();
      System.out.println("crashes of the log, " + timing + ": " + search);
      states += search.states();
    }
    return states;
  }

  /**
   * A write that a shortage has interrupted is not read as log, and does not prevent the next
   * attempt.
   */
  @Tag("long")
  @Test
  void startsAfterEveryCrashOnADiskOnWhichEachCallIsMadeTwice() {
    for (Timing timing : Timing.values()) {
      CrashSearch<?> search =
          new CrashSearch<>(BOUNDS, new CrashScript(timing), ShortageDisk.first());
      search.run();
      System.out.println("crashes of the log on a scarce disk, " + timing + ": " + search);
      assertThat(search.states()).isGreaterThan(25_000);
    }
  }

  /** Tests the search itself: it must find a missing force or repair. */
  @Tag("long")
  @ParameterizedTest
  @MethodSource("forgotten")
  void noticesWhatIsForgotten(String callBegin) {
    AssertionError noticed =
        catchThrowableOfType(AssertionError.class, () -> searchWithout(callBegin));

    assertThat(noticed).as("without '%s'", callBegin).isNotNull();
  }

  static List<String> forgotten() {
    return List.of(
        "force segment-*.wal",
        "force segment-*.wal.tmp",
        "force identity.tmp",
        "force directory",
        "zero segment-*.wal");
  }

  private static void searchWithout(String call) {
    for (Timing timing : Timing.values()) {
      UnaryOperator<Disk> forgetful = disk -> new SkippedCallDisk(disk, call);
      new CrashSearch<>(BOUNDS, new CrashScript(timing), forgetful).run();
    }
  }
}
