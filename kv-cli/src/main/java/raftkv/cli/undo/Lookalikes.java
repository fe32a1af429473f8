package raftkv.cli.undo;

import java.text.Normalizer;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import raftkv.client.Keys;
import raftkv.export.ExportFormat;

/** Texts that differ although a reader cannot see it, and escapes that make it visible. */
public final class Lookalikes {
  private static final Pattern GRAPHEME = Pattern.compile("\\X");

  private Lookalikes() {}

  /** Whether they differ only in invisible characters, Unicode composition or escaping. */
  public static boolean are(String one, String other) {
    return outline(one).equals(outline(other))
        || outline(withBlanksEscaped(one)).equals(outline(withBlanksEscaped(other)));
  }

  private static String outline(String text) {
    StringBuilder outline = new StringBuilder();
    Normalizer.normalize(text, Normalizer.Form.NFKC)
        .codePoints()
        // An accent without its letter is easy to miss.
        .dropWhile(c -> isBlank(c) || Character.getType(c) == Character.NON_SPACING_MARK)
        .filter(c -> !isBlank(c))
        .forEach(outline::appendCodePoint);
    return outline.toString();
  }

  /** Whether the character is white space, has no shape, or stands for a byte that is not UTF-8. */
  public static boolean isBlank(int c) {
    if (c < 0x7f) {
      return c <= ' ';
    }
    int type = Character.getType(c);
    return ExportFormat.isInvisible(c)
        || type == Character.FORMAT
        || type == Character.SURROGATE
        // Variation selectors.
        || (c >= 0xfe00 && c <= 0xfe0f)
        || (c >= 0xe0100 && c <= 0xe01ef);
  }

  /** Escapes white space and invisible characters, except for the plain space. */
  public static String withBlanksEscaped(String text) {
    return escape(text, c -> c != ' ' && isBlank(c));
  }

  /** Escapes letters that are not in Unicode's form NFC, and so look like the one that is. */
  public static String withUncomposedEscaped(String text) {
    if (isComposed(text)) {
      return text;
    }
    return GRAPHEME
        .matcher(text)
        .replaceAll(found -> {
          String letter = found.group();
          return Matcher.quoteReplacement(
              isComposed(letter) ? letter : escape(letter, c -> c > '~'));
        });
  }

  private static boolean isComposed(String text) {
    return Normalizer.isNormalized(text, Normalizer.Form.NFC);
  }

  /** Escapes all but visible ASCII, so that different texts never look the same. */
  public static String spelledOut(String text) {
    return escape(text, c -> c <= ' ' || c > '~' || c == '\\');
  }

  /** Escapes the chosen characters, as {@code kv-cli export} does. */
  public static String escape(String text, IntPredicate isEscaped) {
    StringBuilder escaped = new StringBuilder(text.length());
    text.codePoints()
        .forEach(c -> {
          if (!isEscaped.test(c)) {
            escaped.appendCodePoint(c);
          } else if (c == '\\' || c == ' ') {
            escaped.append(c == ' ' ? "\\s" : "\\\\");
          } else if (ExportFormat.isHidden(c)) {
            ExportFormat.appendVisible(escaped, c);
          } else {
            ExportFormat.appendBytes(escaped, Keys.toBytes(Character.toString(c)));
          }
        });
    return escaped.toString();
  }
}
