package raftkv.cli.common;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvValue;

/** Decodes UTF-8, and refuses files that are not text or are in another Unicode encoding. */
public final class Utf8 {
  /** The advice for text in a legacy code page. */
  public static final String CONVERT =
      "convert the file, for example with 'iconv -f WINDOWS-1252 -t UTF-8'";

  private static final String GZIP_START = "\u001f\u008b";

  /** The magic number of a backup, and the first byte of its version. */
  private static final String BACKUP_START = "RKVN\0";

  private Utf8() {}

  /** Returns the text, or null if the bytes are not UTF-8. */
  public static @Nullable String text(byte[] bytes, int from, int toExclusive) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes, from, toExclusive - from))
          .toString();
    } catch (CharacterCodingException notText) {
      return null;
    }
  }

  /** Returns a text value if the bytes are UTF-8, else a value of bytes. */
  public static KvValue value(byte[] bytes) {
    String text = text(bytes, 0, bytes.length);
    return text == null ? KvValue.of(bytes) : KvValue.of(text);
  }

  /**
   * Checks the first bytes of a file.
   *
   * @throws UsageError if the file is not text, or is UTF-16 or UTF-32
   */
  public static void checkBeginning(byte[] sample, String name) {
    String bytes = new String(sample, StandardCharsets.ISO_8859_1);
    if (bytes.startsWith(BACKUP_START)) {
      throw new UsageError(name + " is a backup: use 'kv-server restore' or 'kv-server extract'");
    }
    if (bytes.startsWith(GZIP_START)) {
      throw new UsageError(name + " is compressed with gzip: pipe it through 'gunzip -c'");
    }
    String other = otherEncoding(sample);
    if (other != null) {
      throw new UsageError(
          name + " is " + other + ": convert it with 'iconv -f " + other + " -t UTF-8'");
    }
    // A value may have any bytes, but the key or command before it is text.
    String firstWord = text(sample, 0, bytes.split("\\s", 2)[0].length());
    boolean startsAsText =
        firstWord != null && firstWord.chars().noneMatch(Character::isISOControl);
    if (!startsAsText && bytes.indexOf(0) >= 0) {
      throw new UsageError(name + " is not a text file: decompress it, or save it as plain text");
    }
  }

  private static @Nullable String otherEncoding(byte[] sample) {
    int first = sample.length < 2 ? 0 : ((sample[0] & 0xff) << 8) | (sample[1] & 0xff);
    if (first == 0xfffe || first == 0xfeff) {
      boolean wide = first == 0xfffe && sample.length >= 4 && sample[2] == 0 && sample[3] == 0;
      return wide ? "UTF-32" : "UTF-16";
    }
    if (sample.length >= 4 && first == 0 && sample[2] == (byte) 0xfe && sample[3] == (byte) 0xff) {
      return "UTF-32";
    }
    if (isUtf16(sample, 0)) {
      return "UTF-16LE";
    }
    return isUtf16(sample, 1) ? "UTF-16BE" : null;
  }

  /**
   * Detects UTF-16 without a byte-order mark by its blanks and line ends: each has a zero byte
   * beside it. In UTF-8 an ASCII character stands there. Only few letters of UTF-16 look like that,
   * such as U+4E0A.
   *
   * @param lower the position of the lower half of a character: 0 or 1
   */
  private static boolean isUtf16(byte[] sample, int lower) {
    int blanks = 0;
    int others = 0;
    for (int at = 0; at + 1 < sample.length; at += 2) {
      byte low = sample[at + lower];
      if (low == ' ' || low == '\t' || low == '\n') {
        byte high = sample[at + 1 - lower];
        blanks += high == 0 ? 1 : 0;
        others += high >= ' ' ? 1 : 0;
      }
    }
    return blanks > 0 && blanks >= others;
  }
}
