package raftkv.simulation.busy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The product passes the check that catches a planted bug. The parameter is the seed. */
class RestartedFollowerCheckTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void aResponseToAnEarlierRunRenewsNothing(long seed) {
    assertThat(RestartedFollowerCheck.run(seed)).isNull();
  }
}
