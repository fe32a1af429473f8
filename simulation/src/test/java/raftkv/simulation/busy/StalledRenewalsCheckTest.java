package raftkv.simulation.busy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The product passes the check that catches two planted bugs. The parameter is the seed. */
class StalledRenewalsCheckTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void aStallNeitherMultipliesMessagesNorShortensLeases(long seed) {
    assertThat(StalledRenewalsCheck.run(seed)).isNull();
  }
}
