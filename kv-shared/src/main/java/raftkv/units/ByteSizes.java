package raftkv.units;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses sizes: 64MiB, 64Mi and 64m are powers of 1,024; 64MB is a power of 1,000. */
public final class ByteSizes {
  private static final String PREFIXES = "kmgt";
  private static final Pattern SIZE =
      Pattern.compile("([-+]?[0-9]+(?:[.][0-9]{1,2})?) ?(?:b?|([kmgt])(i?b?))");

  private ByteSizes() {}

  /** Parses a size, or throws the exception that {@code error} makes from a message. */
  public static long parse(String text, Function<String, RuntimeException> error) {
    Matcher size = SIZE.matcher(text.toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      throw error.apply(invalid(text));
    }
    int power = size.group(2) == null ? 0 : PREFIXES.indexOf(size.group(2)) + 1;
    BigDecimal unit = BigDecimal.valueOf("b".equals(size.group(3)) ? 1_000 : 1_024).pow(power);
    try {
      return new BigDecimal(size.group(1)).multiply(unit).toBigInteger().longValueExact();
    } catch (ArithmeticException tooLarge) {
      throw error.apply(invalid(text));
    }
  }

  private static String invalid(String text) {
    return "'" + text + "' is not a size: use bytes, or a unit such as KiB, MiB, GiB or MB";
  }

  /** Formats a size, such as 1.5 MiB. */
  public static String format(long bytes) {
    int power =
        Math.min(PREFIXES.length(), (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10);
    return power == 0
        ? bytes + " B"
        : String.format(
            Locale.ROOT, "%.1f %CiB", bytes / Math.pow(1_024, power), PREFIXES.charAt(power - 1));
  }
}
