package raftkv.cli.common.output;

import java.util.Arrays;
import java.util.HexFormat;
import raftkv.cli.common.UsageError;
import raftkv.client.Keys;
import raftkv.export.ExportFormat;

/**
 * The escapes of {@link ExportFormat}, for strings that may contain the bytes of binary keys, and
 * their decoding.
 */
public final class Escapes {
  private Escapes() {}

  private static boolean isByte(int character) {
    return Character.isBmpCodePoint(character) && Character.isLowSurrogate((char) character);
  }

  /** Escapes only the bytes of binary keys in a message, which would be printed as '?'. */
  public static String printable(String text) {
    if (!Keys.isBinary(text)) {
      return text;
    }
    StringBuilder printable = new StringBuilder();
    text.codePoints()
        .forEach(character -> {
          if (isByte(character)) {
            ExportFormat.appendBytes(printable, Keys.toBytes(Character.toString(character)));
          } else {
            printable.appendCodePoint(character);
          }
        });
    return printable.toString();
  }

  /** Escapes a key so that it is one word, and {@link #undone} restores it. */
  public static String ofKey(String key) {
    return ExportFormat.key(Keys.toBytes(key));
  }

  /** Escapes only the hidden characters and the bytes of binary keys, for output to people. */
  public static String visible(String text) {
    return ExportFormat.visible(printable(text));
  }

  /**
   * Decodes the escapes in a part of a line.
   *
   * @throws UsageError if an escape is invalid
   */
  public static byte[] undone(byte[] line, int from, int toExclusive) {
    byte[] plain = new byte[toExclusive - from];
    int length = 0;
    int at = from;
    while (at < toExclusive) {
      if (line[at] != '\\') {
        plain[length++] = line[at++];
        continue;
      }
      int kind = at + 1 < toExclusive ? line[at + 1] : -1;
      plain[length++] = (byte) (kind == 'x' ? hexByte(line, at + 2, toExclusive) : plain(kind));
      at += kind == 'x' ? 4 : 2;
    }
    return Arrays.copyOf(plain, length);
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
              "invalid escape: use \\t \\n \\r \\s \\xHH, or \\\\ for a backslash");
    };
  }

  private static int hexByte(byte[] line, int at, int toExclusive) {
    int high = at < toExclusive ? line[at] : -1;
    int low = at + 1 < toExclusive ? line[at + 1] : -1;
    if (!HexFormat.isHexDigit(high) || !HexFormat.isHexDigit(low)) {
      throw new UsageError("\\x requires two hex digits; write a backslash as \\\\");
    }
    return HexFormat.fromHexDigit(high) << 4 | HexFormat.fromHexDigit(low);
  }
}
