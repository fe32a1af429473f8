package raftkv.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.simulation.findings.EventCounts;

class OptionsTest {
  private static Options parsed(String line) {
    Options options = Options.parse(line.split(" "));
    assertThat(options).as(line).isNotNull();
    return options;
  }

  @Test
  void parsesARangeOfSeeds() {
    Options options = parsed("--seeds 7..19 --jobs 2");

    assertThat(options.fromSeed()).isEqualTo(7);
    assertThat(options.toSeed()).isEqualTo(19);
    assertThat(options.scenario()).isEqualTo(Scenario.STANDARD);
    assertThat(parsed("--seed 7" + Scenario.MEMBERS).scenario()).isEqualTo(Scenario.MEMBERS);
    assertThat(parsed("--seed 7" + Scenario.USERS).scenario()).isEqualTo(Scenario.USERS);
    assertThat(options.jobs()).isEqualTo(2);
    assertThat(options.limits()).isEqualTo(RunLimits.NONE);
  }

  /** The command that is printed for a shrunk seed must reproduce the same run. */
  @Test
  void printedLimitsCanBeParsedAgain() {
    RunLimits limits =
        RunLimits.NONE
            .withFaults(12)
            .withClients(2)
            .without(EventCounts.Kind.KILL)
            .without(EventCounts.Kind.PAUSE);

    assertThat(parsed("--seed 5" + limits).limits()).isEqualTo(limits);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "--seed",
        "--seed x",
        "--seeds 1..",
        "--jobs 0 --seed 1",
        "--recovery --members --seed 1",
        "--without WAR",
        "-v"
      })
  void invalidOptionsAreRefused(String line) {
    assertThat(Options.parse(line.split(" "))).isNull();
  }
}
