package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a flat protobuf message. Unlike a generated parser it keeps the position of each
 * field in the file, so that a large value can be dropped now and read again later.
 */
final class ProtoFields {
  /** Higher field numbers are skipped. */
  private static final int MAX_FIELD = 6;

  static final int VARINT = 0;
  static final int LENGTH_DELIMITED = 2;

  private final Extent message;
  private final long[] numbers = new long[MAX_FIELD + 1];
  private final @Nullable Extent[] strings = new Extent[MAX_FIELD + 1];

  ProtoFields(Extent encoded) {
    this(encoded, (value, field) -> {});
  }

  private ProtoFields(Extent encoded, ObjIntConsumer<Extent> onBytes) {
    message = encoded.load();
    ByteBuffer in = message.read();
    while (in.hasRemaining()) {
      long tag = varint(in);
      long type = tag & 7;
      Damage.unless(
          type == VARINT || type == LENGTH_DELIMITED,
          message.offset(),
          "unknown protobuf wire type");
      // Field 0 does not exist, so its slot takes the skipped ones.
      int field = tag >>> 3 <= MAX_FIELD ? (int) (tag >>> 3) : 0;
      long number = varint(in);
      if (type == VARINT) {
        numbers[field] = number;
      } else {
        Extent value = message.part(in.position(), number);
        strings[field] = value;
        onBytes.accept(value, field);
        in.position(in.position() + (int) number);
      }
    }
  }

  /** Visits the elements of a repeated field of bytes or messages. */
  static void forEach(Extent encoded, int repeated, Consumer<Extent> visitor) {
    ProtoFields _ =
        new ProtoFields(
            encoded,
            (value, field) -> {
              if (field == repeated) {
                visitor.accept(value);
              }
            });
  }

  /** An integer field; 0 if it is absent. */
  long number(int field) {
    return numbers[field];
  }

  /** A bytes field; empty if it is absent. */
  Extent bytes(int field) {
    Extent found = strings[field];
    return found == null ? message.part(0, 0) : found;
  }

  private long varint(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
      byte next = in.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw Damage.at(message.offset(), "a protobuf varint is malformed");
  }
}
