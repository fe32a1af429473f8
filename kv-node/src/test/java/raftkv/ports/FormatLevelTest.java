package raftkv.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FormatLevelTest {
  @ParameterizedTest
  @CsvSource({
    "1, BASIC",
    "2, HISTORY",
    "3, ON_DISK",
    "4, LARGE_TXNS",
    "5, MARGINS",
    "6, OFFERS",
    "7, EVICTED_IDS",
    "8, HEX_IDS"
  })
  void releasedLevelsKeepTheirNumbers(int number, FormatLevel level) {
    assertThat(level.number()).isEqualTo(number);
    assertThat(FormatLevel.of(number)).isEqualTo(level);
  }

  @Test
  void aNewerLevelHasAllCapabilitiesAndAnUnknownOneHasNone() {
    assertThat(FormatLevel.of(FormatLevel.NEWEST.number() + 1)).isEqualTo(FormatLevel.NEWEST);
    assertThat(FormatLevel.of(Integer.MAX_VALUE)).isEqualTo(FormatLevel.NEWEST);
    assertThat(FormatLevel.of(0)).isEqualTo(FormatLevel.BASIC);
    assertThat(FormatLevel.of(-1)).isEqualTo(FormatLevel.BASIC);
  }
}
