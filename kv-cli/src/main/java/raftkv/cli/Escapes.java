package raftkv.cli;

import java.io.ByteArrayOutputStream;
import raftkv.cli.common.UsageError;
import raftkv.client.Keys;

/**
 * Escapes characters that would break a line or control a terminal: {@code \t \n \r \s} (space)
 * {@code \\} and {@code \xHH} for any byte.
 */
final class Escapes {
  private static final int BYTE_ORDER_MARK = 0xfeff;

  private Escapes() {}

  /**
   * Whether the character is a control character, another line end, a mark without a width, or
   * reorders text, or stands for a byte of a binary key.
   */
  static boolean isHidden(int character) {
    return Character.isISOControl(character)
        || character == BYTE_ORDER_MARK
        || isByte(character)
        || (character >= 0x2028 && character <= 0x202e)
        || (character >= 0x2066 && character <= 0x2069);
  }

  private static boolean isByte(int character) {
    return Character.isBmpCodePoint(character) && Character.isLowSurrogate((char) character);
  }

  /** Escapes only the bytes of binary keys in a message, which would be printed as '?'. */
  static String printable(String text) {
    if (!Keys.isBinary(text)) {
      return text;
    }
    StringBuilder printable = new StringBuilder();
    text.codePoints()
        .forEach(
            character -> {
              if (isByte(character)) {
                append(printable, character);
              } else {
                printable.appendCodePoint(character);
              }
            });
    return printable.toString();
  }

  /** Escapes text so that {@link #undone} restores it. */
  static String ofText(String text) {
    return visible(text.replace("\\", "\\\\"));
  }

  /** Escapes a key so that it is one word, and {@link #undone} restores it. */
  static String ofKey(String key) {
    return ofText(key).replace(" ", "\\s");
  }

  /** Escapes only the hidden characters, for output to people. */
  static String visible(String text) {
    if (text.codePoints().noneMatch(Escapes::isHidden)) {
      return text;
    }
    StringBuilder visible = new StringBuilder(text.length() + 16);
    text.codePoints().forEach(character -> appendVisible(visible, character));
    return visible.toString();
  }

  /** Escapes bytes that are not text. Printable ASCII characters stay, except for backslashes. */
  static String ofBytes(byte[] bytes) {
    StringBuilder written = new StringBuilder(2 * bytes.length);
    for (byte one : bytes) {
      if (one == '\\') {
        append(written, one);
      } else if (one >= ' ' && one < 0x7f) {
        written.append((char) one);
      } else {
        appendByte(written, one);
      }
    }
    return written.toString();
  }

  static void appendVisible(StringBuilder to, int character) {
    if (isHidden(character)) {
      append(to, character);
    } else {
      to.appendCodePoint(character);
    }
  }

  /** Escapes the character in any case. */
  static void append(StringBuilder to, int character) {
    switch (character) {
      case '\t' -> to.append("\\t");
      case '\n' -> to.append("\\n");
      case '\r' -> to.append("\\r");
      case ' ' -> to.append("\\s");
      case '\\' -> to.append("\\\\");
      default -> {
        for (byte one : Keys.toBytes(Character.toString(character))) {
          appendByte(to, one);
        }
      }
    }
  }

  static void appendByte(StringBuilder to, byte one) {
    to.append("\\x")
        .append(Character.forDigit(one >> 4 & 0xf, 16))
        .append(Character.forDigit(one & 0xf, 16));
  }

  /**
   * Decodes the escapes in a part of a line.
   *
   * @throws UsageError if an escape is invalid
   */
  static byte[] undone(byte[] line, int from, int toExclusive) {
    ByteArrayOutputStream plain = new ByteArrayOutputStream(toExclusive - from);
    int at = from;
    while (at < toExclusive) {
      if (line[at] != '\\') {
        plain.write(line[at++]);
        continue;
      }
      int kind = at + 1 < toExclusive ? line[at + 1] : -1;
      plain.write(kind == 'x' ? hexByte(line, at + 2, toExclusive) : plain(kind));
      at += kind == 'x' ? 4 : 2;
    }
    return plain.toByteArray();
  }

  private static int plain(int kind) {
    return switch (kind) {
      case 't' -> '\t';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 's' -> ' ';
      case '\\' -> '\\';
      default ->
          throw new UsageError(
              "invalid escape: use \\t \\n \\r \\s \\xHH or \\\\, or --raw to disable escapes");
    };
  }

  private static int hexByte(byte[] line, int at, int toExclusive) {
    int high = at < toExclusive ? Character.digit(line[at], 16) : -1;
    int low = at + 1 < toExclusive ? Character.digit(line[at + 1], 16) : -1;
    if (high < 0 || low < 0) {
      throw new UsageError("\\x requires two hex digits; --raw disables escapes");
    }
    return high << 4 | low;
  }
}
