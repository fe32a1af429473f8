package raftkv.simulation.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Safety rules 5.7 and 5.8 with whole clusters. */
class UpgradeCheckTest {
  @BeforeAll
  static void silenceTheNodes() {
    Configurator.setRootLevel(Level.OFF);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void levelRisesWhenAllProgramsKnowIt(long seed) {
    assertThat(UpgradeCheck.run(seed)).isNull();
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {3, 4, 5, 6, 7, 8, 9, 10})
  void levelRisesInMoreSeeds(long seed) {
    levelRisesWhenAllProgramsKnowIt(seed);
  }
}
