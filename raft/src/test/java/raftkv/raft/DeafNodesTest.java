package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Some nodes send messages but receive none. The others, a majority, must soon have a leader,
 * however often the deaf nodes ask them for votes. {@code -Drandom.seed=N} as in {@link
 * RandomClusterTest}.
 */
class DeafNodesTest {
  /**
   * The two seconds for which a deaf leader goes on, and eight of the longest election timeouts.
   */
  private static final long SERVES_WITHIN_MILLIS = 2_000 + 2_400;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMajorityThatHearsEachOtherServes(boolean onlyTheLeaderIsDeaf) {
    serves(onlyTheLeaderIsDeaf, 2);
  }

  @Tag("long")
  @Tag("release")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMajorityThatHearsEachOtherServesInHundredsOfRuns(boolean onlyTheLeaderIsDeaf) {
    serves(onlyTheLeaderIsDeaf, 300);
  }

  private static void serves(boolean onlyTheLeaderIsDeaf, int runs) {
    long first = Long.getLong("random.seed", 1);
    for (long seed = first; seed < first + runs; seed++) {
      assertThat(new DeafRun(seed).standstillMillis(onlyTheLeaderIsDeaf))
          .as("seed %d", seed)
          .isLessThan(SERVES_WITHIN_MILLIS);
    }
  }
}
