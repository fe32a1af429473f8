package raftkv.cli;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import raftkv.cli.common.UsageError;

/** Parses durations: 5 and 5s are seconds; 500ms, 0.5s, 1m, 1h30m and 7d are valid too. */
final class DurationText implements CommandLine.ITypeConverter<Duration> {
  /** Deadlines count nanoseconds in 63 bits, which is 292 years. */
  private static final int MAX_DAYS = 3_650;

  private static final String NUMBER = "[0-9]+(?:[.][0-9]+)?";
  private static final Pattern PART = Pattern.compile("(" + NUMBER + ")(ms|s|m|h|d)");

  /** Parses the timeout of a request, which is at most a day. */
  static final class Timeout implements CommandLine.ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return atMost(1, text);
    }
  }

  @Override
  public Duration convert(String text) {
    return atMost(MAX_DAYS, text);
  }

  /** Parses a duration that is not the value of an option. */
  static Duration parse(String text) {
    try {
      return atMost(MAX_DAYS, text);
    } catch (CommandLine.TypeConversionException mistake) {
      throw new UsageError(String.valueOf(mistake.getMessage()));
    }
  }

  private static Duration atMost(int days, String text) {
    Matcher part = PART.matcher(text.matches(NUMBER) ? text + "s" : text);
    BigDecimal nanos = BigDecimal.ZERO;
    while (part.lookingAt()) {
      BigDecimal unit = BigDecimal.valueOf(unit(part.group(2)).toNanos(1));
      nanos = nanos.add(new BigDecimal(part.group(1)).multiply(unit));
      part.region(part.end(), part.regionEnd());
    }
    if (part.regionStart() < part.regionEnd() || nanos.compareTo(BigDecimal.ONE) < 0) {
      throw new CommandLine.TypeConversionException(
          "invalid duration '" + text + "': use a positive number with ms, s, m, h or d");
    }
    if (nanos.compareTo(BigDecimal.valueOf(TimeUnit.DAYS.toNanos(days))) > 0) {
      throw new CommandLine.TypeConversionException(
          "'" + text + "' is too long: the maximum is " + days + "d");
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
