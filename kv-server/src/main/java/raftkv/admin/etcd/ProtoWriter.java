package raftkv.admin.etcd;

import java.io.ByteArrayOutputStream;

/**
 * Encodes a protobuf message. Unlike a generated encoder it can leave out the contents of the last
 * field, so that a large value can be written later.
 */
final class ProtoWriter {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** Writes an integer field, unless it has the default value 0. */
  ProtoWriter number(int field, long value) {
    if (value != 0) {
      varint(field << 3 | ProtoFields.VARINT);
      varint(value);
    }
    return this;
  }

  /** Writes a field of bytes, a string or a message. */
  ProtoWriter bytes(int field, byte[] value) {
    lengthOf(field, value.length);
    out.writeBytes(value);
    return this;
  }

  /** Begins a field of bytes, whose contents must follow the encoded message. */
  ProtoWriter lengthOf(int field, int length) {
    varint(field << 3 | ProtoFields.LENGTH_DELIMITED);
    varint(length);
    return this;
  }

  byte[] toArray() {
    return out.toByteArray();
  }

  private void varint(long value) {
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      out.write((int) rest | 0x80);
    }
    out.write((int) rest);
  }
}
