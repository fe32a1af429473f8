package raftkv.server;

import java.io.File;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.command.UsageException;

/**
 * Interprets what follows the '=' in the configuration file. {@code bin/health.sh} finds the data
 * directory by the same rules.
 */
final class ConfigValue {
  private static final Pattern QUOTED = Pattern.compile("([\"'])(.*?)\\1\\h*(#.*)?");
  private static final Pattern COMMENT = Pattern.compile("(^|\\h+)#.*");
  private static final Pattern STRAY_QUOTE = Pattern.compile("^[\"'`‘’“”„]|[\"']$");

  /** Variables, comments and separators of other formats, and invisible characters. */
  private static final Pattern FOREIGN_SYNTAX =
      Pattern.compile("\\$[{(\\w]|\\h(;|//)|[;,]$|^=|^\\h|\\h$|\\p{C}");

  private ConfigValue() {}

  /** Returns the value without its quotes and its comment. */
  static String text(String written) {
    Matcher quoted = QUOTED.matcher(written);
    if (quoted.matches()) {
      return quoted.group(2);
    }
    String value = COMMENT.matcher(written).replaceFirst("");
    if (STRAY_QUOTE.matcher(value).find()) {
      throw new UsageException(
          "unbalanced quotes in " + value + ": enclose the whole value in \" or '");
    }
    return value;
  }

  /**
   * Returns a path. Any text is a valid path, so a misread one would silently start an empty store.
   * Earlier releases removed only double quotes: if that name exists, the node has its data there.
   */
  static String path(String written) {
    String literal = written.replaceFirst("^\"(.*)\"$", "$1");
    // Path.of would throw on Windows, whose paths cannot have every character.
    if (!literal.isEmpty() && new File(literal).exists()) {
      return literal;
    }
    String value = text(written);
    if (!written.startsWith("'") && FOREIGN_SYNTAX.matcher(value).find()) {
      throw new UsageException(
          "ambiguous path '"
              + value
              + "': variables are not expanded, and only # starts a comment; check for stray"
              + " characters, or use single quotes for exactly this name");
    }
    return value;
  }
}
