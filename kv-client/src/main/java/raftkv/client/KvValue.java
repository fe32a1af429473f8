package raftkv.client;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A value: text or bytes. The store preserves the type, so a text value never equals a binary one,
 * even if their bytes are the same.
 */
public sealed interface KvValue {
  /** A text value. */
  static KvValue of(String text) {
    return new Text(text);
  }

  /** Returns a binary value with a copy of the bytes. */
  static KvValue of(byte[] bytes) {
    return new Raw(ByteString.copyFrom(bytes));
  }

  /** Returns a copy of the bytes; text is encoded as UTF-8. */
  byte[] toBytes();

  /** The text. Bytes are decoded as UTF-8, with U+FFFD for malformed input. */
  String toText();

  /** A text value. */
  record Text(String text) implements KvValue {
    /** Rejects null. */
    public Text {
      Objects.requireNonNull(text, "text");
    }

    @Override
    public byte[] toBytes() {
      return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toText() {
      return text;
    }
  }

  /** A binary value. */
  record Raw(ByteString bytes) implements KvValue {
    /** Rejects null. */
    public Raw {
      Objects.requireNonNull(bytes, "bytes");
    }

    @Override
    public byte[] toBytes() {
      return bytes.toByteArray();
    }

    @Override
    public String toText() {
      return bytes.toStringUtf8();
    }
  }
}
