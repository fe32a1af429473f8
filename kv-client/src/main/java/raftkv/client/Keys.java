package raftkv.client;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Converts between keys and their bytes. A key may consist of any bytes, and this library
 * represents every key, prefix and bound as a string, without loss:
 *
 * <pre>{@code
 * String key = Keys.of(new byte[] {'a', (byte) 0xff});
 * client.put(key, "value");
 * byte[] same = Keys.toBytes(client.get(key).entry().key());
 * }</pre>
 *
 * <p>Valid UTF-8 is ordinary text. Each other byte, 0x80 to 0xFF, is represented by the unpaired
 * surrogate U+DC80 to U+DCFF, as with Python's {@code surrogateescape}. No valid text contains
 * these. Charsets replace them with {@code ?}, so use {@link #toBytes} to store or send such a key.
 */
public final class Keys {
  private static final int ESCAPE_BASE = 0xdc00;

  private Keys() {}

  /** Returns the key that consists of these bytes. */
  public static String of(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer key = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, key, true).isError()) {
      key.put((char) (ESCAPE_BASE + Byte.toUnsignedInt(in.get())));
    }
    return key.flip().toString();
  }

  /** Returns the bytes of a key, as the nodes store and sort them. */
  public static byte[] toBytes(String key) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(key.length());
    int textStart = 0;
    for (int at = 0; at < key.length(); at++) {
      if (isEscape(key, at)) {
        bytes.writeBytes(key.substring(textStart, at).getBytes(StandardCharsets.UTF_8));
        bytes.write(key.charAt(at) - ESCAPE_BASE);
        textStart = at + 1;
      }
    }
    bytes.writeBytes(key.substring(textStart).getBytes(StandardCharsets.UTF_8));
    return bytes.toByteArray();
  }

  /** Whether the key contains bytes that are not UTF-8. */
  public static boolean isBinary(String key) {
    for (int at = 0; at < key.length(); at++) {
      if (isEscape(key, at)) {
        return true;
      }
    }
    return false;
  }

  /** Rejects a string that is no key. Encoding it would give {@code ?}, and so another key. */
  static void check(String key) {
    Objects.requireNonNull(key, "key");
    for (int at = 0; at < key.length(); at++) {
      if (Character.isSurrogate(key.charAt(at)) && !isEscape(key, at) && !isPaired(key, at)) {
        throw new IllegalArgumentException(
            "the key has half of a surrogate pair at index " + at + ", which is not valid text");
      }
    }
  }

  private static boolean isPaired(String key, int at) {
    return Character.isSupplementaryCodePoint(key.codePointAt(at))
        || Character.isSupplementaryCodePoint(key.codePointBefore(at + 1));
  }

  private static boolean isEscape(String key, int at) {
    char one = key.charAt(at);
    return one >= ESCAPE_BASE + 0x80
        && one <= ESCAPE_BASE + 0xff
        && (at == 0 || !Character.isHighSurrogate(key.charAt(at - 1)));
  }
}
