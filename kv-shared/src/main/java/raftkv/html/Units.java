package raftkv.html;

import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Formats measurements for the page, the same in every locale. */
public final class Units {
  /** Stands for a value that is unknown. */
  public static final String NONE = "–";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private Units() {}

  /** "0.4/s" or "12,480/s". */
  public static String rate(double perSecond) {
    if (Double.isNaN(perSecond)) {
      return NONE;
    }
    return (perSecond < 10 ? twoDigits(perSecond) : String.format(Locale.ROOT, "%,.0f", perSecond))
        + "/s";
  }

  /** "0.25 ms", "120 ms" or "1.5 s". Histogram buckets do not justify more digits. */
  public static String latency(double seconds) {
    if (Double.isNaN(seconds)) {
      return NONE;
    }
    return seconds < 0.995 ? twoDigits(seconds * 1_000) + " ms" : twoDigits(seconds) + " s";
  }

  private static String twoDigits(double value) {
    return BigDecimal.valueOf(value).round(new MathContext(2)).stripTrailingZeros().toPlainString();
  }

  /** "2026-03-01 14:05:09 UTC". */
  public static String time(long unixMillis) {
    return TIME.format(Instant.ofEpochMilli(unixMillis));
  }

  /** "2026-03-01", in UTC. */
  public static String date(long unixMillis) {
    return Instant.ofEpochMilli(unixMillis).atOffset(ZoneOffset.UTC).toLocalDate().toString();
  }

  /** The text with its first letter in upper case. */
  public static String capitalized(String text) {
    return text.isEmpty() ? text : Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }
}
