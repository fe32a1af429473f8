package raftkv.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ShrinkerTest {
  /** A run with limits is repeatable, and has fewer faults. */
  @Tag("long")
  @Test
  void runWithLimitsIsRepeatableAndHasFewerFaults() {
    Configurator.setRootLevel(Level.OFF);
    RunLimits limits = RunLimits.NONE.withFaults(3).withClients(1);

    RunResult first = new SimWorld(42, Scenario.STANDARD, limits, null).run();
    RunResult second = new SimWorld(42, Scenario.STANDARD, limits, null).run();

    assertThat(first.failure()).isNull();
    assertThat(first.faults()).isEqualTo(3);
    assertThat(second.traceHash()).isEqualTo(first.traceHash());
  }
}
