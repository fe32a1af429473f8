package raftkv.cli.common.input;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvValue;

/** Decodes UTF-8. */
public final class Utf8 {
  /** The message for input that cannot be decoded, or has a NUL. */
  public static final String NOT_TEXT = "it is not UTF-8 text: decompress or convert it";

  private Utf8() {}

  /** Returns the text, or null if the bytes are not UTF-8. */
  public static @Nullable String text(byte[] bytes, int from, int toExclusive) {
    String text = new String(bytes, from, toExclusive - from, StandardCharsets.UTF_8);
    // Malformed bytes become U+FFFD, which the text may also have itself.
    if (text.indexOf('\ufffd') < 0) {
      return text;
    }
    byte[] again = text.getBytes(StandardCharsets.UTF_8);
    return Arrays.equals(again, 0, again.length, bytes, from, toExclusive) ? text : null;
  }

  /** Returns a text value if the bytes are UTF-8, else a value of bytes. */
  public static KvValue value(byte[] bytes) {
    String text = text(bytes, 0, bytes.length);
    return text == null ? KvValue.of(bytes) : KvValue.of(text);
  }
}
