package raftkv.units;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PointInTimeTest {
  private static PointInTime parse(String text) {
    return PointInTime.parse(text, IllegalArgumentException::new);
  }

  @Test
  void aBareNumberIsAnIndexAndADurationNeedsAUnit() {
    assertThat(parse("300")).isEqualTo(new PointInTime.Index(300));
    assertThat(parse("300s")).isEqualTo(new PointInTime.Ago(Duration.ofMinutes(5)));
    assertThat(((PointInTime.Time) parse("1h30m")).millis(6_000_000)).isEqualTo(600_000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-26T14:03:00Z",
        "2026-12-26T14:03Z",
        "2026-12-26T15:03:00.000+01:00",
        "2026-12-26 15:03:00+01",
        "2026-12-26 09:03:00 -0500",
        "2026-12-26 14:03:00 UTC",
        "2026-12-26 14:03 utc",
        "2026-12-26 14:03:00 GMT",
        "2026-12-26 14:03:00 Z",
        "2026-12-26 14:03:00 +00:00",
        "2026-12-26T15:03:00 +01:00",
        "2026-12-26T15:03:00,000000000+01:00",
        "2026-12-26 15:03:00 +0100 CET"
      })
  void aTimestampMayHaveAnyZone(String text) {
    assertThat(parse(text)).isEqualTo(new PointInTime.At(Instant.parse("2026-12-26T14:03:00Z")));
  }

  @ParameterizedTest
  @CsvSource({
    "'', is not an index",
    "-5, is not an index",
    "1.5, is not an index",
    "99999999999999999999, is not an index",
    "yesterday, is not an index",
    "0s, invalid duration",
    "9999d, too long",
    "2026-12-26, 'date, time and zone'",
    "2026-12-26T14:03:00, 'date, time and zone'",
    "2026-12-26 14:03:00 CST, 'date, time and zone'",
    "2026-12-26 UTC, 'date, time and zone'",
    "2026-02-30T14:03:00Z, invalid timestamp"
  })
  void anythingElseIsRejected(String text, String message) {
    assertThatThrownBy(() -> parse(text)).hasMessageContaining(message);
  }
}
