package raftkv.server;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/** Parses sizes: 64MiB, 64Mi and 64m are powers of 1,024; 64MB is a power of 1,000. */
final class ByteSize implements CommandLine.ITypeConverter<Long> {
  private static final String PREFIXES = "kmgt";
  private static final Pattern SIZE =
      Pattern.compile("([-+]?[0-9]+(?:[.][0-9]{1,2})?) ?(?:b?|([kmgt])(i?b?))");

  @Override
  public Long convert(String text) {
    Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      throw invalid(text);
    }
    int power = size.group(2) == null ? 0 : PREFIXES.indexOf(size.group(2)) + 1;
    BigDecimal unit = BigDecimal.valueOf("b".equals(size.group(3)) ? 1_000 : 1_024).pow(power);
    try {
      return new BigDecimal(size.group(1)).multiply(unit).toBigInteger().longValueExact();
    } catch (ArithmeticException tooLarge) {
      throw invalid(text);
    }
  }

  private static CommandLine.TypeConversionException invalid(String text) {
    return new CommandLine.TypeConversionException(
        "'" + text + "' is not a size: use bytes, or a unit such as KiB, MiB, GiB or MB");
  }
}
