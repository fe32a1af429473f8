package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;

/** The parts of {@code watch --on-change} that need no process; see also {@code OnChangeIT}. */
@Timeout(30)
class ChangeTriggerTest {
  @Test
  void pausesDoubleUpToAMinute() {
    Stream<Duration> pauses = Stream.iterate(Duration.ZERO, ChangeTrigger::pauseAfter);

    assertThat(pauses.limit(9).map(Duration::toSeconds))
        .containsExactly(0L, 1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
  }

  @Test
  void optionOfAnUnquotedCommandIsNamedInTheError() {
    try (CallFixture fixture = new CallFixture()) {
      assertThat(fixture.call("watch", "app/", "--on-change", "reload", "-e").err())
          .contains("unknown option '-e'");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"true --exec true", "true --from 1", "true --limit 1", ""})
  void optionsForEventsAndAnEmptyCommandAreRefused(String rest) {
    try (CallFixture fixture = new CallFixture()) {
      Call call = fixture.call(("watch app/ --on-change " + rest).split(" ", -1));

      assertThat(call.code()).isEqualTo(ExitCode.USAGE);
      assertThat(call.err()).startsWith("kv-cli: --on-change ");
    }
  }
}
