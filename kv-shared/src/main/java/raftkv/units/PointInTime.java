package raftkv.units;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.function.Function;

/** A point in a cluster's past: an index, a duration ago, or a timestamp. */
public sealed interface PointInTime {
  /** The state after this log index. */
  record Index(long index) implements PointInTime {}

  /** A point that time marks resolve to an index. */
  sealed interface Time extends PointInTime {
    /** Returns it in Unix milliseconds, given the current time. */
    long millis(long nowMillis);
  }

  /** A time before now. */
  record Ago(Duration duration) implements Time {
    @Override
    public long millis(long nowMillis) {
      return nowMillis - duration.toMillis();
    }
  }

  /** An absolute time. */
  record At(Instant instant) implements Time {
    @Override
    public long millis(long nowMillis) {
      return instant.toEpochMilli();
    }
  }

  /**
   * Parses 1234, 5m or 2026-12-26T14:03:00Z, or throws the exception that {@code error} makes from
   * a message. A timestamp needs a zone, because a guess could be off by hours.
   */
  static PointInTime parse(String text, Function<String, RuntimeException> error) {
    if (text.matches("[0-9]{1,18}")) {
      return new Index(Long.parseLong(text));
    }
    if (text.matches("[0-9][0-9.msdh]*[msdh]")) {
      return new Ago(Durations.parse(text, Durations.MAX_DAYS, error));
    }
    if (!text.matches("[0-9]{4}-.*")) {
      throw error.apply(
          "'"
              + text
              + "' is not an index (1234), a duration ago (5m) or a timestamp"
              + " (2026-12-26T14:03:00Z)");
    }
    try {
      // Also accepts what date(1), journalctl, PostgreSQL and Go print: spaces before the time and
      // the zone, a decimal comma, +0100 and UTC. Other names of zones, such as CST, are ambiguous.
      String iso =
          text.replaceFirst("^([0-9-]+) ", "$1T")
              .replace(',', '.')
              .replaceFirst("(?<=[-+][0-9]{4}) [A-Z]+$", "")
              .replaceFirst("(?i) ?(UTC|GMT|Z)$", "Z")
              .replaceFirst(" (?=[-+][0-9:]+$)", "")
              .replaceFirst("([-+][0-9]{2})([0-9]{2})$", "$1:$2");
      return new At(OffsetDateTime.parse(iso).toInstant());
    } catch (DateTimeParseException invalid) {
      throw error.apply(
          "invalid timestamp '"
              + text
              + "': give date, time and zone, as in 2026-12-26T14:03:00Z or"
              + " 2026-12-26T15:03:00+01:00");
    }
  }
}
