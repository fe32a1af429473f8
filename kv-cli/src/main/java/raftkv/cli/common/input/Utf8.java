package raftkv.cli.common.input;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvValue;

/** Decodes UTF-8. */
public final class Utf8 {
  /** The message for input that cannot be decoded, or has a NUL. */
  public static final String NOT_TEXT = "it is not UTF-8 text: decompress or convert it";

  private Utf8() {}

  /** Returns the text, or null if the bytes are not UTF-8. */
  public static @Nullable String text(byte[] bytes, int from, int toExclusive) {
    // Unlike the JDK's strict decoder, this needs no buffer of twice the size.
    ByteString view = UnsafeByteOperations.unsafeWrap(bytes, from, toExclusive - from);
    return view.isValidUtf8() ? view.toStringUtf8() : null;
  }

  /** Returns a text value if the bytes are UTF-8, else a value of bytes. */
  public static KvValue value(byte[] bytes) {
    String text = text(bytes, 0, bytes.length);
    return text == null ? KvValue.of(bytes) : KvValue.of(text);
  }
}
