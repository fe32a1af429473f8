package raftkv.simulation.planted;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The product passes the scripts that catch planted bugs. The parameter is the seed. */
@Tag("long")
class SeedRunTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void scriptsPassWithoutABug(long seed) {
    Configurator.setRootLevel(Level.OFF);

    assertThat(SeedRun.runScripts(seed)).isNull();
  }
}
