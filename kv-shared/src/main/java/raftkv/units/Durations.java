package raftkv.units;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations: 5 and 5s are seconds; 500ms, 0.5s, 1m, 1h30m and 7d are valid too. */
public final class Durations {
  /** Deadlines count nanoseconds in 63 bits, which is 292 years. */
  public static final int MAX_DAYS = 3_650;

  private static final String NUMBER = "[0-9]+(?:[.][0-9]+)?";
  private static final Pattern PART = Pattern.compile("(" + NUMBER + ")(ms|s|m|h|d)");

  private Durations() {}

  /**
   * Parses a positive duration, or throws the exception that {@code error} makes from a message.
   */
  public static Duration parse(String text, int maxDays, Function<String, RuntimeException> error) {
    Matcher part = PART.matcher(text.matches(NUMBER) ? text + "s" : text);
    BigDecimal nanos = BigDecimal.ZERO;
    while (part.lookingAt()) {
      BigDecimal unit = BigDecimal.valueOf(unit(part.group(2)).toNanos(1));
      nanos = nanos.add(new BigDecimal(part.group(1)).multiply(unit));
      part.region(part.end(), part.regionEnd());
    }
    if (part.regionStart() < part.regionEnd() || nanos.compareTo(BigDecimal.ONE) < 0) {
      throw error.apply(
          "invalid duration '" + text + "': use a positive number with ms, s, m, h or d");
    }
    if (nanos.compareTo(BigDecimal.valueOf(TimeUnit.DAYS.toNanos(maxDays))) > 0) {
      throw error.apply("'" + text + "' is too long: the maximum is " + maxDays + "d");
    }
    return Duration.ofNanos(nanos.longValue());
  }

  private static TimeUnit unit(String suffix) {
    return switch (suffix) {
      case "ms" -> TimeUnit.MILLISECONDS;
      case "m" -> TimeUnit.MINUTES;
      case "h" -> TimeUnit.HOURS;
      case "d" -> TimeUnit.DAYS;
      default -> TimeUnit.SECONDS;
    };
  }
}
