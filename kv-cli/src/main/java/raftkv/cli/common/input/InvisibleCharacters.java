package raftkv.cli.common.input;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.export.ExportFormat;

/**
 * Finds characters that become part of a key or value although the author of the line cannot see
 * them, as after copying from a web page or a terminal. Every command that reads text asks here.
 *
 * <p>Both take the text as it was written, so an escape is never found: it is deliberate. An export
 * escapes everything that is found here.
 */
public final class InvisibleCharacters {
  private static final int ESCAPE = 0x1b;

  /** A color code ends in a letter, which a terminal does not show either. */
  private static final Pattern COLOR_CODE = Pattern.compile("\u001b(\\[[0-9;?]*|\\(?)[A-Za-z]");

  private InvisibleCharacters() {}

  /** Returns the name of one at either end of a key, or of a space inside it; null if none. */
  public static @Nullable String inKey(String key) {
    String atEnd = inValue(key);
    if (atEnd != null) {
      return atEnd;
    }
    return key.codePoints()
        .filter(one -> ExportFormat.isGap(one) && !isPlain(one))
        .mapToObj(InvisibleCharacters::name)
        .findFirst()
        .orElse(null);
  }

  /** Returns the name of one at either end of a value, or null if there is none. */
  public static @Nullable String inValue(String value) {
    int from = 0;
    int to = value.length();
    while (from < to && isPlain(value.charAt(from))) {
      from++;
    }
    while (from < to && isPlain(value.charAt(to - 1))) {
      to--;
    }
    if (from == to) {
      return null;
    }
    int escape = value.lastIndexOf(ESCAPE);
    if (escape >= 0 && COLOR_CODE.matcher(value).region(escape, to).matches()) {
      return name(ESCAPE);
    }
    int first = value.codePointAt(from);
    int suspect = ExportFormat.isInvisible(first) ? first : value.codePointBefore(to);
    return ExportFormat.isInvisible(suspect) ? name(suspect) : null;
  }

  /** Each format has its own rules for these. */
  private static boolean isPlain(int character) {
    return character == ' ' || character == '\t' || character == '\r';
  }

  private static String name(int character) {
    String name = String.format(Locale.ROOT, "U+%04X %s", character, Character.getName(character));
    return character == ESCAPE ? name + ", as in a color code" : name;
  }
}
