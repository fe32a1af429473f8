package raftkv.cli;

import java.time.Duration;
import picocli.CommandLine;
import raftkv.cli.common.UsageError;
import raftkv.units.Durations;

/** Converts options and arguments to {@linkplain Durations durations}. */
final class DurationText implements CommandLine.ITypeConverter<Duration> {
  /** Parses the timeout of a request, which is at most a day. */
  static final class Timeout implements CommandLine.ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Durations.parse(text, 1, CommandLine.TypeConversionException::new);
    }
  }

  @Override
  public Duration convert(String text) {
    return Durations.parse(text, Durations.MAX_DAYS, CommandLine.TypeConversionException::new);
  }

  /** Parses a duration that is not the value of an option. */
  static Duration parse(String text) {
    return Durations.parse(text, Durations.MAX_DAYS, UsageError::new);
  }
}
