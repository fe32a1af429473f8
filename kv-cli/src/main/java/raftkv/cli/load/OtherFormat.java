package raftkv.cli.load;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.InvisibleCharacters;

/**
 * Reasons to doubt that a line to load means what it says. Each causes a warning. Four rules find
 * data that would be changed or lost, whatever its format:
 *
 * <ul>
 *   <li>{@link #INVISIBLE}: the author of the line cannot see a part of its key or value.
 *   <li>{@link #TAB_IN_VALUE}: no export has a raw tab in a value, so it separates columns.
 *   <li>{@link #BACKSLASH}: outside an export, a backslash that would be dropped may be data.
 *   <li>{@link #REPEATED_KEY}: no export repeats a key, so one of the values would be lost.
 * </ul>
 *
 * <p>The others recognize a format by the beginning of a key or value. An escape there avoids them.
 * No advice here names an option, because only the whole file shows which one fits: see {@link
 * StyleAdvice}.
 */
enum OtherFormat {
  /** Recognized by its bytes, not by a pattern. */
  CODE_PAGE(
      "text in a legacy code page, not UTF-8",
      "such values are stored as bytes; 'iconv -f WINDOWS-1252 -t UTF-8' converts them to text"),
  INVISIBLE("text with an invisible character", "it becomes part of the key or value: remove it"),
  COMMENT("a comment", "comments are not skipped: remove them first", "#|//|;"),
  JSON(
      "JSON",
      "an entry is a key, a space and a value; 'kv-cli sync' reads JSON",
      "[\\[{}\\]][^\\t]*( |$)"),
  ASSIGNMENT(
      "KEY=VALUE",
      "a space ends the key, not =; 'kv-cli sync' reads .env files",
      "(?!\\\\)(export |set )?[^ \\t=]+( =|\\t=[ \\t]|=[^ \\t]*( |$))"),
  YAML(
      "YAML",
      "separate key and value with only a space; 'kv-cli sync' reads YAML",
      "---|- |(?!\\\\)[^ \\t]+( : |:( |$))"),
  CSV("CSV", "separate key and value with a space or tab", "[^ \\t,;]+[,;][^ \\t]*( |$)"),
  QUOTES(
      "quoted text",
      "quotes become part of the key or value; write a space in a key as \\s",
      "[\"']|[^ \\t]+[ \\t](([\"']).*\\2$|\"[^\"]*$)"),
  COLUMNS(
      "columns or indented text",
      "the first space ends the key, and everything after it is the value",
      "[ \\t]|[^ \\t]+[ \\t]{2,}[^ \\t]"),
  BLANK_END(
      "text with trailing whitespace",
      "it becomes part of the value",
      "[^ \\t]+[ \\t].*[^ \\t][ \\t]+$"),
  OLD_LINE_ENDS("lines that end in a bare CR", "lines must end in LF or CRLF", "[^\\r]*\\r"),
  NO_PROPERTY(
      "a format other than KEY=VALUE",
      "the first space, = or : ends the key, and only # and ! start a comment",
      "\\s*+(;|//|[\\[{\"']|(?!(\\\\.|[^\\s=:\\\\])++\\s*[=:]))"),
  QUOTED_PROPERTY(
      "a quoted value", "the quotes become part of it", "[^=:]*[=:]\\s*([\"']).*\\1\\s*$"),
  SECTION(
      "a section of nested YAML",
      "nesting is ignored: give each key its full name; 'kv-cli sync' reads YAML",
      "[^=:]*:\\s*$"),
  PROPERTY_SUFFIX(
      "a value with a trailing comment or whitespace",
      "it becomes part of the value",
      "[^=:]*[=:]\\s*+\\S(.*\\s#\\s|(.*[^\\\\])?\\s$)"),
  TAB_IN_VALUE(
      "more than two columns, or a key with a space",
      "the first space or tab ends the key: write \\s for a space in a key, \\t for a tab in a value"),
  BACKSLASH("text with a literal backslash", "it starts an escape: write \\\\"),
  REPEATED_KEY("a key that an earlier line has too", "the later value replaces the earlier");

  /** The number of characters that are checked. */
  private static final int CHECKED_LENGTH = 1_000;

  /** A value that starts with a drive or a server is a path, whatever its escapes look like. */
  private static final Pattern WINDOWS_PATH =
      Pattern.compile("[^ \\t=]+[ \\t=]+([A-Za-z]:|\\\\\\\\[\\w.-]+)\\\\[^\\\\]");

  private static final Pattern PROPERTY_SEPARATOR = Pattern.compile("^\\s*[=:]?\\s*");

  private final String title;
  private final String help;
  private final Pattern pattern;

  /** A reason that no pattern describes. */
  OtherFormat(String title, String help) {
    this(title, help, "(?!)");
  }

  OtherFormat(String title, String help, String beginning) {
    this.title = title;
    this.help = help;
    this.pattern = Pattern.compile(beginning, Pattern.DOTALL);
  }

  /** The name of the format, after "looks like", for the line that {@link #of} has judged. */
  String title(String line, LoadEntry.Style style) {
    return this == INVISIBLE ? title + ", " + invisibleIn(line, style) : title;
  }

  /** The advice for the user. */
  String help() {
    return help;
  }

  private boolean concerns(LoadEntry.Style style) {
    return switch (this) {
      case NO_PROPERTY, QUOTED_PROPERTY, SECTION, PROPERTY_SUFFIX ->
          style == LoadEntry.Style.PROPERTIES;
      default -> style != LoadEntry.Style.PROPERTIES;
    };
  }

  /** Whether an export has such lines too, if its keys and values look like that. */
  private boolean mayBeExported() {
    return switch (this) {
      case JSON, ASSIGNMENT, YAML, CSV, QUOTES -> true;
      default -> false;
    };
  }

  /** Returns the format that a line resembles, or null. The line has no line end. */
  static @Nullable OtherFormat of(String line, LoadEntry.Style style, boolean isExport) {
    if (invisibleIn(line, style) != null) {
      return INVISIBLE;
    }
    int value = endOfKey(line, style) + 1;
    boolean isExported = isExport && line.startsWith("\t", value - 1);
    // The dots keep patterns from matching the end of the shortened line.
    String beginning =
        line.length() > CHECKED_LENGTH ? line.substring(0, CHECKED_LENGTH) + "..." : line;
    for (OtherFormat format : values()) {
      boolean applies = format.concerns(style) && !(isExported && format.mayBeExported());
      if (applies && format.pattern.matcher(beginning).lookingAt()) {
        return format;
      }
    }
    if (style == LoadEntry.Style.PROPERTIES) {
      return dropsBackslash(line, 0, style) ? BACKSLASH : null;
    }
    if (line.indexOf('\t', value) >= 0) {
      return TAB_IN_VALUE;
    }
    boolean hasEscapes = style == LoadEntry.Style.ESCAPED && !isExport;
    return hasEscapes && dropsBackslash(line, value, style) ? BACKSLASH : null;
  }

  private static @Nullable String invisibleIn(String line, LoadEntry.Style style) {
    int end = endOfKey(line, style);
    String inKey = InvisibleCharacters.inKey(line.substring(0, end));
    String value = line.substring(end);
    if (style == LoadEntry.Style.PROPERTIES) {
      value = PROPERTY_SEPARATOR.matcher(value).replaceFirst("");
    }
    return inKey == null ? InvisibleCharacters.inValue(value) : inKey;
  }

  private static int endOfKey(String line, LoadEntry.Style style) {
    boolean isProperty = style == LoadEntry.Style.PROPERTIES;
    String separators = isProperty ? " \t\f=:" : " \t";
    int at = 0;
    while (at < line.length() && separators.indexOf(line.charAt(at)) < 0) {
      at += isProperty && line.charAt(at) == '\\' ? 2 : 1;
    }
    return Math.min(at, line.length());
  }

  /**
   * Whether an escape may as well be part of a path, a name or a pattern, or belong to the value's
   * own syntax, as in a JSON string.
   *
   * @param value where the value starts
   */
  private static boolean dropsBackslash(String line, int value, LoadEntry.Style style) {
    if (WINDOWS_PATH.matcher(line).lookingAt()) {
      return true;
    }
    boolean isInString = false;
    for (int at = 0; at + 1 < line.length(); at++) {
      isInString ^= line.charAt(at) == '"';
      if (line.charAt(at) != '\\') {
        continue;
      }
      char kind = line.charAt(++at);
      // A space needs its escape only in a key, and at the ends of a value.
      boolean isNeeded = kind == 's' && (at <= value + 1 || at == line.length() - 1);
      boolean isDeliberate =
          style == LoadEntry.Style.PROPERTIES
              ? kind == 'u' || !(Character.isLetterOrDigit(kind) || kind == '.' || kind == '_')
              : isNeeded || "tnrs".indexOf(kind) < 0;
      if (!isDeliberate || (isInString && (kind == '\\' || kind == '"'))) {
        return true;
      }
    }
    return false;
  }
}
