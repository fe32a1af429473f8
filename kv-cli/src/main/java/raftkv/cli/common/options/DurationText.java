package raftkv.cli.common.options;

import java.time.Duration;
import picocli.CommandLine;
import raftkv.cli.common.UsageError;
import raftkv.units.Durations;

/** Converts options and arguments to {@linkplain Durations durations}. */
public final class DurationText implements CommandLine.ITypeConverter<Duration> {
  /** Parses the timeout of a request, which is at most a day. */
  public static final class Timeout implements CommandLine.ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Durations.parse(text, 1, CommandLine.TypeConversionException::new);
    }
  }

  /** Parses a time to wait, which may be zero. */
  public static final class Wait implements CommandLine.ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      boolean isZero = text.matches("0+(\\.0+)?(ms|s|m|h|d)?");
      return isZero ? Duration.ZERO : new DurationText().convert(text);
    }
  }

  @Override
  public Duration convert(String text) {
    return Durations.parse(text, Durations.MAX_DAYS, CommandLine.TypeConversionException::new);
  }

  /** Parses a duration that is not the value of an option. */
  public static Duration parse(String text) {
    return Durations.parse(text, Durations.MAX_DAYS, UsageError::new);
  }
}
