package raftkv.cli.load;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.input.InvisibleCharacters;
import raftkv.cli.load.LoadEntry.Style;

/**
 * Reasons to doubt that a line means what it says. Such a line is refused.
 *
 * <p>Most recognize another format by the beginning of a key or value, so an escape there avoids
 * them. Some do not apply to a file that declares its format: an export by its marks, and
 * properties by the file's name.
 */
enum OtherFormat {
  COMMENT("a comment: remove it", "#|//|;"),
  JSON("JSON: read the file with 'kv-cli sync'", "[\\[{}\\]][^\\t]*( |$)"),
  ASSIGNMENT(
      "KEY=VALUE: read the file with 'kv-cli sync', or 'load --format properties'",
      "(?!\\\\)(export |set )?[^ \\t=]+( =|\\t=[ \\t]|=[^ \\t]*( |$))"),
  YAML("YAML: read the file with 'kv-cli sync'", "---|- |(?!\\\\)[^ \\t]+( : |:( |$))"),
  CSV("CSV: separate key and value with a tab", "[^ \\t,;]+[,;][^ \\t]*( |$)"),
  QUOTES(
      "quoted text: remove the quotes, and write a space in a key as \\s",
      "[\"']|[^ \\t]+[ \\t](([\"']).*\\2$|\"[^\"]*$)"),
  COLUMNS(
      "columns or indented text: leave only one space or tab, after the key",
      "[ \\t]|[^ \\t]+[ \\t]{2,}[^ \\t]"),
  BLANK_END(
      "text with trailing whitespace: remove it, or write \\s", "[^ \\t]+[ \\t].*[^ \\t][ \\t]+$"),
  OLD_LINE_ENDS("lines that end in a bare CR: save the file with LF or CRLF", ""),
  TAB_IN_VALUE(
      "more than two columns, or a key with a space: write \\s for a space in a key, and \\t for a"
          + " tab in a value",
      ""),
  /** A value that starts with a drive or a server is a path, whatever its escapes look like. */
  WINDOWS_PATH(
      "a Windows path, whose backslashes would be read as escapes: write \\\\, or use --raw",
      "[^ \\t]++[ \\t]([A-Za-z]:|\\\\\\\\[\\w.-]++)\\\\[^\\\\]"),
  /**
   * An escape that may as well be part of a name or a pattern, or belong to the value's own syntax,
   * as in a JSON string. A line with a tab after its key may be from a filtered export.
   */
  BACKSLASH(
      "text with a literal backslash, which would be read as an escape: write \\\\ or use --raw,"
          + " or put a tab after the key if it is an escape",
      // A space needs its escape only in a key, and at the ends of a value.
      "(?=[^ \\t]*+ )([^ \\\\]|\\\\[^tnr])*+( (\\\\s)?)?+"
          + "([^\\\\\"]|\\\\[\\\\x]|\"([^\\\\\"]|\\\\x)*+(\"|$))*+(?!(\\\\s)?$)"),
  /** As list prints it. A JSON string has no real tab or line end that an export would escape. */
  JSON_ESCAPE("JSON with escapes of its own: use --raw", "[^ \\t]++\\t[{\\[]"),

  /**
   * These may have a line that passes for a property. The last is OpenSSL's "Salted__" in Base64.
   */
  OPAQUE(
      "a web page or an encrypted file: check what produced it",
      "(?i:<!doctype|<html|<\\?xml)|-----BEGIN |U2FsdGVkX1"),
  NO_PROPERTY(
      "a format other than properties: write KEY=VALUE, and start a comment with #",
      ";|//|[\\[{\"']|- |---\\s*$|(export|set)\\s++[^\\s=:]"),
  SECTION(
      "nested YAML: use 'kv-cli sync --format yaml', or write KEY= for an empty value",
      "[^=:]*+:\\s*+$"),
  /** Java drops it without a message. */
  PROPERTY_BACKSLASH(
      "text with a literal backslash: write \\\\", "([^\\\\]|\\\\[^\\w.]|\\\\[tnrfu])*+\\\\"),
  PROPERTY_PATH(
      "a Windows path: write each backslash as \\\\",
      "[^=:]*+[=:]\\s*+([A-Za-z]\\\\?:|\\\\\\\\[\\w.-]++)\\\\[^\\\\u#!=: \"']"),
  PROPERTY_BLANK_END(
      "a value with trailing whitespace: remove it, or put a backslash before the last space",
      "(\\\\.|[^=:\\\\])*+[=:]\\s*+.*[^\\\\]\\s$"),
  NO_SEPARATOR(
      "a format other than properties: write KEY=VALUE", "(?!(\\\\.|[^\\s=:\\\\])++\\s*+[=:])"),
  QUOTED_PROPERTY(
      "a quoted value: remove the quotes, or put a backslash before the first to keep them",
      "(\\\\.|[^=:\\\\])*+[=:]\\s*+([\"']).*\\2\\s*$"),
  PROPERTY_COMMENT(
      "a value with a trailing comment: move it to a line of its own, or write \\#",
      "(\\\\.|[^=:\\\\])*+[=:]\\s*+.*\\s#\\s");

  /** Of a longer value, the patterns that backtrack see only so many characters at either end. */
  private static final int CHECKED_LENGTH = 1_000;

  private static final String NO_RAW_ESCAPES = " (escapes require 'load' without --raw)";

  private static final Pattern PLAIN_BEGINNING =
      Pattern.compile("(?!export |set )/?\\w[\\w./:@-]*+(?<!:)[ \\t][\\w{\\[/]");

  private static final Pattern PROPERTY_SEPARATOR = Pattern.compile("^\\s*[=:]?\\s*");

  private final String description;
  private final Pattern pattern;

  /** A line has the format if it begins like this, and meets what {@link #matches} adds. */
  OtherFormat(String description, String beginning) {
    this.description = description;
    this.pattern = Pattern.compile(beginning, Pattern.DOTALL);
  }

  private boolean concerns(Style style, boolean isDeclared) {
    return switch (this) {
      case COMMENT, COLUMNS, BLANK_END, OLD_LINE_ENDS, TAB_IN_VALUE -> style != Style.PROPERTIES;
      case JSON, ASSIGNMENT, YAML, CSV, QUOTES -> style != Style.PROPERTIES && !isDeclared;
      case WINDOWS_PATH, BACKSLASH, JSON_ESCAPE -> style == Style.ESCAPED && !isDeclared;
      case OPAQUE, NO_PROPERTY, SECTION, PROPERTY_BACKSLASH, PROPERTY_PATH, PROPERTY_BLANK_END ->
          style == Style.PROPERTIES;
      case NO_SEPARATOR, QUOTED_PROPERTY, PROPERTY_COMMENT ->
          style == Style.PROPERTIES && !isDeclared;
    };
  }

  /**
   * A pattern takes ten times as long as a loop for each character. So none walks through the value
   * of an exported line: a search replaces it, or rules it out first.
   *
   * @param ends the line without the middle of a long value
   */
  private boolean matches(String line, String ends, int endOfKey) {
    return switch (this) {
      case OLD_LINE_ENDS -> line.indexOf('\r') >= 0;
      case TAB_IN_VALUE -> line.indexOf('\t', endOfKey + 1) >= 0;
      case JSON_ESCAPE -> begins(line) && hasEscapeInString(line, endOfKey);
      case BLANK_END -> !line.isEmpty() && line.charAt(line.length() - 1) <= ' ' && begins(ends);
      case BACKSLASH, PROPERTY_BACKSLASH -> line.indexOf('\\') >= 0 && begins(line);
      case NO_SEPARATOR -> begins(line);
      default -> begins(ends);
    };
  }

  private boolean begins(String text) {
    return pattern.matcher(text).lookingAt();
  }

  /** Whether a JSON string has \t, \n or \r, or is cut off after a backslash. */
  private static boolean hasEscapeInString(String line, int from) {
    boolean isInString = false;
    for (int at = from; at < line.length(); at++) {
      char next = line.charAt(at);
      isInString ^= next == '"';
      boolean isEscape = isInString && next == '\\';
      if (isEscape && (++at == line.length() || "tnr".indexOf(line.charAt(at)) >= 0)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns what is doubtful about a line, and the remedy; null if nothing is. It never quotes the
   * line, which may hold a secret.
   *
   * @param line without its line end
   * @param isDeclared whether the file declares its format
   */
  static @Nullable String doubtAbout(String line, Style style, boolean isDeclared) {
    return style != Style.PROPERTIES && isPlain(line) ? null : examine(line, style, isDeclared);
  }

  /** Whether a line of properties begins with KEY= or KEY:, and is no markup. */
  static boolean isAssignment(String line) {
    return !line.startsWith("<") && !NO_SEPARATOR.begins(line);
  }

  /** A quick test for the usual lines, in which {@link #examine} would find nothing. */
  static boolean isPlain(String line) {
    char last = line.isEmpty() ? ' ' : line.charAt(line.length() - 1);
    int end = endOfKey(line, Style.RAW);
    boolean isJson = line.startsWith("{", end + 1) || line.startsWith("[", end + 1);
    boolean allowsEscapes = line.startsWith("\t", end) && !line.startsWith(":", end + 2) && !isJson;
    return last > ' '
        && last < 0x7f
        && PLAIN_BEGINNING.matcher(line).lookingAt()
        && (allowsEscapes || line.indexOf('\\') < 0)
        && line.indexOf('\r') < 0
        && line.indexOf(0x1b) < 0
        && line.indexOf('\t', end + 1) < 0;
  }

  static @Nullable String examine(String line, Style style, boolean isDeclared) {
    int end = endOfKey(line, style);
    String invisible = invisibleIn(line.substring(0, end), line.substring(end), style);
    if (invisible != null) {
      return "it has an invisible character, " + invisible + ": remove it";
    }
    // A line without a tab after its key was added to the export by hand.
    boolean isTrusted = isDeclared && (style == Style.PROPERTIES || line.startsWith("\t", end));
    String ends =
        line.length() > end + 2 * CHECKED_LENGTH
            ? line.substring(0, end + CHECKED_LENGTH)
                + "..."
                + line.substring(line.length() - CHECKED_LENGTH)
            : line;
    for (OtherFormat format : values()) {
      if (format.concerns(style, isTrusted) && format.matches(line, ends, end)) {
        boolean needsEscapes = style == Style.RAW && format.description.contains("\\");
        return "it looks like " + format.description + (needsEscapes ? NO_RAW_ESCAPES : "");
      }
    }
    return null;
  }

  private static @Nullable String invisibleIn(String key, String rest, Style style) {
    String inKey = InvisibleCharacters.inKey(key);
    String value =
        style == Style.PROPERTIES ? PROPERTY_SEPARATOR.matcher(rest).replaceFirst("") : rest;
    return inKey == null ? InvisibleCharacters.inValue(value) : inKey;
  }

  private static int endOfKey(String line, Style style) {
    boolean isProperty = style == Style.PROPERTIES;
    String separators = isProperty ? " \t\f=:" : " \t";
    int at = 0;
    while (at < line.length() && separators.indexOf(line.charAt(at)) < 0) {
      at += isProperty && line.charAt(at) == '\\' ? 2 : 1;
    }
    return Math.min(at, line.length());
  }
}
