package raftkv.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

/** Plants the bugs that name a test: {@code .ci/release rare-bugs}. */
class RareBugsRun {
  static Stream<Named<Bug>> rareBugs() throws IOException {
    return Bug.readAll(Path.of("bugs")).stream()
        .filter(Bug::isRare)
        .map(bug -> Named.of(bug.name(), bug));
  }

  @ParameterizedTest
  @MethodSource("rareBugs")
  @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void namedTestFailsOnlyWithTheBug(Bug bug, @TempDir Path scratch) throws Exception {
    try (var correct = new NamedTestRunner();
        var buggy = new NamedTestRunner(BuggyProduct.compile(bug, Path.of(".."), scratch))) {
      assertThat(correct.run(bug.test()).getFailures())
          .as("%s without %s", bug.test(), bug.name())
          .extracting(Failure::getException)
          .isEmpty();
      assertThat(buggy.run(bug.test()).getFailures())
          .as("%s with %s", bug.test(), bug.name())
          .extracting(Failure::getException)
          .isNotEmpty()
          .noneMatch(BuggyProduct::isFaultOfTheRun);
    }
  }
}
