package raftkv.export;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/**
 * Writes an export: {@link #BEGIN}, a line with key, tab and value for each entry, and {@link
 * #END}. Characters that would break a line or control a terminal are escaped: {@code \t \n \r \s}
 * (space) {@code \\} and {@code \xHH} for any byte.
 */
public final class ExportFormat {
  public static final String BEGIN = "\\{export}";

  /** Written only on success, so that a reader detects an incomplete export. */
  public static final String END = "\\{end}";

  /** Follows {@link #BEGIN}. The export has all keys with the prefix on this line. */
  public static final String PREFIX = "\\{prefix}";

  /** The key on this line had a lease. Its entry follows, unless it is left out. */
  public static final String LEASED = "\\{leased}";

  /** Marks a value of bytes that would otherwise be read as text. */
  public static final String BYTES = "\\{bytes}";

  /** How each byte is written: up to four characters from the lowest bits on, and their number. */
  private static final long[] ESCAPES = escapes();

  private static final int BYTE_ORDER_MARK = 0xfeff;
  private static final int ZERO_WIDTH_SPACE = 0x200b;

  /** Letters, marks and symbols that fonts draw as nothing or as a space. */
  private static final String FILLERS = "\u034f\u115f\u1160\u17b4\u17b5\u2800\u3164\uffa0";

  /** The characters from here on complete an emoji, such as a regional flag. */
  private static final int FIRST_TAG = 0xe0020;

  private ExportFormat() {}

  /** The line of a {@link #PREFIX} or {@link #LEASED} mark. */
  public static String mark(String mark, byte[] key) {
    return mark + key(key);
  }

  /** Escapes a key so that it is one word. */
  public static String key(byte[] key) {
    if (isPlain(key, '!')) {
      return new String(key, StandardCharsets.US_ASCII);
    }
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(key);
    CharBuffer text = CharBuffer.allocate(key.length);
    StringBuilder written = new StringBuilder(key.length);
    while (decoder.decode(in, text, true).isError()) {
      written.append(ofText(text.flip().toString()));
      text.clear();
      appendByte(written, in.get());
    }
    written.append(ofText(text.flip().toString()));
    StringBuilder word = new StringBuilder(written.length());
    written.codePoints().forEach(one -> append(word, one, isGap(one)));
    return withVisibleEnds(word.toString());
  }

  /** Escapes a value, including spaces and invisible characters at its ends. */
  public static String value(byte[] value, boolean isText) {
    String written =
        isPlain(value, ' ') ? new String(value, StandardCharsets.US_ASCII) : ofAny(value);
    return withVisibleEnds(isText ? written : BYTES + written);
  }

  /** Whether all bytes are printable ASCII from {@code lowest} on, and none is a backslash. */
  private static boolean isPlain(byte[] bytes, char lowest) {
    for (byte one : bytes) {
      if (one < lowest || one == '\\' || one == 0x7f) {
        return false;
      }
    }
    return true;
  }

  private static String ofAny(byte[] value) {
    try {
      return ofText(StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(value)).toString());
    } catch (CharacterCodingException notText) {
      return ofBytes(value);
    }
  }

  /**
   * Editors add and remove such characters, so a reader must be able to tell that they are meant.
   */
  private static String withVisibleEnds(String text) {
    if (text.isEmpty()) {
      return text;
    }
    int first = text.codePointAt(0);
    int last = text.codePointBefore(text.length());
    if (!isInvisible(first) && !isInvisible(last)) {
      return text;
    }
    int from = Character.charCount(first);
    int to = text.length() - Character.charCount(last);
    StringBuilder written = new StringBuilder(text.length() + 16);
    append(written, first, isInvisible(first));
    if (from <= to) {
      append(written.append(text, from, to), last, isInvisible(last));
    }
    return written.toString();
  }

  private static void append(StringBuilder to, int character, boolean escapes) {
    if (!escapes) {
      to.appendCodePoint(character);
    } else if (character == ' ') {
      to.append("\\s");
    } else {
      appendBytes(to, Character.toString(character).getBytes(StandardCharsets.UTF_8));
    }
  }

  private static String ofText(String text) {
    return visible(text.replace("\\", "\\\\"));
  }

  /** Escapes the hidden characters, none of which has surrogates. */
  public static String visible(String text) {
    StringBuilder written = new StringBuilder();
    int plain = 0;
    for (int at = 0; at < text.length(); at++) {
      if (isHidden(text.charAt(at))) {
        appendVisible(written.append(text.substring(plain, at)), text.charAt(at));
        plain = at + 1;
      }
    }
    return written.append(text.substring(plain)).toString();
  }

  /** Escapes bytes that are not text. Printable ASCII characters stay, except for backslashes. */
  public static String ofBytes(byte[] bytes) {
    // No branch depends on the data, because half of them would be mispredicted.
    byte[] written = new byte[4 * bytes.length];
    int length = 0;
    for (byte one : bytes) {
      long escape = ESCAPES[one & 0xff];
      written[length] = (byte) escape;
      written[length + 1] = (byte) (escape >> 8);
      written[length + 2] = (byte) (escape >> 16);
      written[length + 3] = (byte) (escape >> 24);
      length += (int) (escape >> 32);
    }
    return new String(written, 0, length, StandardCharsets.ISO_8859_1);
  }

  private static long[] escapes() {
    long[] escapes = new long[256];
    for (int one = 0; one < escapes.length; one++) {
      long digits = Character.forDigit(one >> 4, 16) | Character.forDigit(one & 0xf, 16) << 8;
      escapes[one] =
          one >= ' ' && one < 0x7f ? 1L << 32 | one : 4L << 32 | digits << 16 | 'x' << 8 | '\\';
    }
    escapes['\\'] = 2L << 32 | '\\' << 8 | '\\';
    return escapes;
  }

  /**
   * Whether the character is a control character, another line end, a mark without a width, or
   * reorders text.
   */
  public static boolean isHidden(int character) {
    return Character.isISOControl(character)
        || character == BYTE_ORDER_MARK
        || (character >= 0x2028 && character <= 0x202e)
        || (character >= 0x2066 && character <= 0x2069);
  }

  /** Whether the character is white space or has no shape. An export escapes it at either end. */
  public static boolean isInvisible(int character) {
    return isGap(character)
        || (Character.getType(character) == Character.FORMAT && character < FIRST_TAG)
        || FILLERS.indexOf(character) >= 0;
  }

  /** Whether the character is a control character or a space. An export escapes it in a key. */
  public static boolean isGap(int character) {
    return Character.isISOControl(character)
        || Character.isSpaceChar(character)
        || character == ZERO_WIDTH_SPACE;
  }

  /** Appends the character, escaped if it is hidden. */
  public static void appendVisible(StringBuilder to, int character) {
    if (!isHidden(character)) {
      to.appendCodePoint(character);
      return;
    }
    switch (character) {
      case '\t' -> to.append("\\t");
      case '\n' -> to.append("\\n");
      case '\r' -> to.append("\\r");
      default -> appendBytes(to, Character.toString(character).getBytes(StandardCharsets.UTF_8));
    }
  }

  public static void appendBytes(StringBuilder to, byte[] bytes) {
    for (byte one : bytes) {
      appendByte(to, one);
    }
  }

  public static void appendByte(StringBuilder to, byte one) {
    to.append("\\x")
        .append(Character.forDigit(one >> 4 & 0xf, 16))
        .append(Character.forDigit(one & 0xf, 16));
  }
}
