package raftkv.cli.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.load.LoadEntry.Style;

/**
 * Finds the option that reads a file correctly, after an error or a warning. An option is advised
 * only if it reads every line of the file without a warning, and no line has a second reading.
 */
final class StyleAdvice {
  /** In a .env file, quotes, $, a backslash and a trailing comment mean something else. */
  private static final Pattern PLAIN_PROPERTY = Pattern.compile("[^=]+=[^\"'`$\\\\]*");

  private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s[#;]");

  private StyleAdvice() {}

  /** Returns the advice, or null if no other style is sure to fit. */
  static @Nullable String about(LoadFile file, Style used) throws IOException {
    if (used != Style.PROPERTIES && fits(file, Style.PROPERTIES)) {
      return "every line is a plain KEY=VALUE: use --format properties";
    }
    if (used == Style.ESCAPED && fits(file, Style.RAW)) {
      return "if no backslash in the file is an escape, use --raw";
    }
    return null;
  }

  private static boolean fits(LoadFile file, Style style) throws IOException {
    FormatWarnings warnings = new FormatWarnings();
    boolean isDifferent = false;
    try (LoadFile.Lines lines = file.lines(style)) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        String line = lines.written();
        boolean dependsOnStyle = style == Style.PROPERTIES || line.indexOf('\\') >= 0;
        warnings.add(lines, entry);
        if (!warnings.messages().isEmpty() || (dependsOnStyle && hasSecondReading(line, style))) {
          return false;
        }
        isDifferent |= dependsOnStyle;
      }
    } catch (UsageError malformed) {
      return false;
    }
    return isDifferent;
  }

  private static boolean hasSecondReading(String line, Style style) {
    if (style == Style.PROPERTIES) {
      return !PLAIN_PROPERTY.matcher(line).matches() || TRAILING_COMMENT.matcher(line).find();
    }
    byte[] bytes = line.getBytes(StandardCharsets.UTF_8);
    try {
      LoadEntry.parse(bytes, bytes.length, Style.ESCAPED, LoadEntry.Limits.NONE);
    } catch (UsageError invalidEscape) {
      return false;
    }
    return OtherFormat.of(line, Style.ESCAPED, false) == null;
  }
}
