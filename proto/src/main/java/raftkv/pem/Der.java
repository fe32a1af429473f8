package raftkv.pem;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** One element of ASN.1's DER encoding: a tag, a length, and that many bytes of content. */
final class Der {
  static final int OCTET_STRING = 0x04;
  static final int OBJECT_IDENTIFIER = 0x06;
  static final int SEQUENCE = 0x30;

  /** Set in the first byte of a length if its other bits count the bytes that follow. */
  private static final int LONG_FORM = 0x80;

  /** Enough for any file that {@link Pem} accepts. */
  private static final int MAX_LENGTH_BYTES = 3;

  private final int tag;
  private final ByteBuffer content;

  private Der(int tag, ByteBuffer content) {
    this.tag = tag;
    this.content = content;
  }

  /**
   * Reads the first element, and ignores the bytes after it.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static Der parse(byte[] encoded) {
    return next(ByteBuffer.wrap(encoded));
  }

  int tag() {
    return tag;
  }

  /**
   * The elements in this one's content.
   *
   * @throws IllegalArgumentException if one is malformed
   */
  List<Der> children() {
    List<Der> children = new ArrayList<>();
    ByteBuffer rest = content.duplicate();
    while (rest.hasRemaining()) {
      children.add(next(rest));
    }
    return children;
  }

  private static Der next(ByteBuffer input) {
    int tag = nextByte(input);
    int length = nextByte(input);
    if (length >= LONG_FORM) {
      int lengthBytes = length - LONG_FORM;
      require(lengthBytes >= 1 && lengthBytes <= MAX_LENGTH_BYTES);
      length = 0;
      for (int i = 0; i < lengthBytes; i++) {
        length = (length << Byte.SIZE) | nextByte(input);
      }
    }
    require(length <= input.remaining());
    Der element = new Der(tag, input.slice(input.position(), length));
    input.position(input.position() + length);
    return element;
  }

  private static int nextByte(ByteBuffer input) {
    require(input.hasRemaining());
    return Byte.toUnsignedInt(input.get());
  }

  private static void require(boolean isWellFormed) {
    if (!isWellFormed) {
      throw new IllegalArgumentException("malformed DER");
    }
  }

  byte[] content() {
    byte[] bytes = new byte[content.remaining()];
    content.duplicate().get(bytes);
    return bytes;
  }

  /** This element with its tag and length. */
  byte[] encoded() {
    return encode(tag, content());
  }

  /** Encodes an element whose content is the concatenation of the parts. */
  static byte[] encode(int tag, byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length < LONG_FORM) {
      out.write(length);
    } else {
      int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
      out.write(LONG_FORM + lengthBytes);
      for (int i = lengthBytes - 1; i >= 0; i--) {
        out.write(length >>> (i * Byte.SIZE));
      }
    }
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }
}
