package raftkv.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * Prints a message in protobuf's wire format as JSON, in steps that produce a few KiB at most. The
 * message is one of ours: it follows its schema, and the items of a repeated field are adjacent.
 */
final class JsonPrinter {

  /** A multiple of three, so that base64 pads only the last piece of a value. */
  private static final int TEXT_STEP_BYTES = 3 << 10;

  private static final int MAP_KEY = 1;

  private final ByteBuf wire;
  private final ArrayDeque<Frame> open = new ArrayDeque<>();

  /** The unprinted bytes of the current string or bytes value. */
  private int textBytes;

  private boolean isBase64;

  /** A message that is being printed. */
  private static final class Frame {
    final Descriptor type;
    final int end;
    final boolean isMapEntry;
    @Nullable FieldDescriptor field;
    int packedEnd;

    Frame(Descriptor type, int end, boolean isMapEntry) {
      this.type = type;
      this.end = end;
      this.isMapEntry = isMapEntry;
    }
  }

  /** Creates a printer that consumes the buffer, and prints the opening brace to {@code out}. */
  JsonPrinter(Descriptor type, ByteBuf wire, ByteBuf out) {
    this.wire = wire;
    open.push(new Frame(type, wire.writerIndex(), false));
    out.writeByte('{');
  }

  /**
   * Prints until {@code out} holds {@code limit} bytes. Returns whether the message is complete.
   */
  boolean print(ByteBuf out, int limit) {
    while (!open.isEmpty() && out.readableBytes() < limit) {
      Frame frame = open.element();
      if (textBytes > 0) {
        continueText(out);
      } else if (frame.field != null && wire.readerIndex() < frame.packedEnd) {
        number(out.writeByte(','), frame.field, readVarint());
      } else if (wire.readerIndex() < frame.end) {
        field(out, frame);
      } else if (!open.pop().isMapEntry) {
        endField(out, frame);
        out.writeByte('}');
      }
    }
    return open.isEmpty();
  }

  private void field(ByteBuf out, Frame frame) {
    int tag = (int) readVarint();
    FieldDescriptor field =
        Check.present(
            frame.type.findFieldByNumber(WireFormat.getTagFieldNumber(tag)),
            "a response follows its schema");
    // The value of a number, or the length of anything else.
    long first = readVarint();
    if (frame.isMapEntry) {
      if (field.getNumber() != MAP_KEY) {
        out.writeByte(':');
      } else if (field.getType() != FieldDescriptor.Type.STRING) {
        quoted(out, Long.toString(first));
        return;
      }
    } else if (first == 0 && !field.isRepeated() && !field.hasPresence()) {
      return;
    } else {
      beginField(out, frame, field);
    }
    switch (field.getType()) {
      case MESSAGE -> beginMessage(out, field, wire.readerIndex() + (int) first);
      case STRING, BYTES -> beginText(out, field, (int) first);
      default -> {
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          frame.packedEnd = wire.readerIndex() + (int) first;
          first = readVarint();
        }
        number(out, field, first);
      }
    }
  }

  private static void beginField(ByteBuf out, Frame frame, FieldDescriptor field) {
    if (field.equals(frame.field)) {
      out.writeByte(',');
      return;
    }
    if (frame.field != null) {
      endField(out, frame);
      out.writeByte(',');
    }
    frame.field = field;
    quoted(out, field.toProto().hasJsonName() ? field.getJsonName() : field.getName());
    out.writeByte(':');
    if (field.isRepeated()) {
      out.writeByte(field.isMapField() ? '{' : '[');
    }
  }

  private static void endField(ByteBuf out, Frame frame) {
    if (frame.field != null && frame.field.isRepeated()) {
      out.writeByte(frame.field.isMapField() ? '}' : ']');
    }
  }

  private void beginMessage(ByteBuf out, FieldDescriptor field, int end) {
    open.push(new Frame(field.getMessageType(), end, field.isMapField()));
    if (!field.isMapField()) {
      out.writeByte('{');
    }
  }

  private void beginText(ByteBuf out, FieldDescriptor field, int length) {
    textBytes = length;
    isBase64 = field.getType() == FieldDescriptor.Type.BYTES;
    continueText(out.writeByte('"'));
  }

  private void continueText(ByteBuf out) {
    byte[] bytes = new byte[Math.min(textBytes, TEXT_STEP_BYTES)];
    wire.readBytes(bytes);
    textBytes -= bytes.length;
    if (isBase64) {
      out.writeBytes(Base64.getEncoder().encode(bytes));
    } else {
      escape(out, bytes);
    }
    if (textBytes == 0) {
      out.writeByte('"');
    }
  }

  /** Only ASCII needs escapes, so a step may end in the middle of a UTF-8 sequence. */
  private static void escape(ByteBuf out, byte[] utf8) {
    int plain = 0;
    for (int i = 0; i < utf8.length; i++) {
      byte next = utf8[i];
      if (next == '"' || next == '\\' || (next >= 0 && next < ' ')) {
        out.writeBytes(utf8, plain, i - plain).writeByte('\\');
        plain = i + 1;
        switch (next) {
          case '"', '\\' -> out.writeByte(next);
          case '\n' -> out.writeByte('n');
          default -> ascii(out, "u00" + HexFormat.of().toHexDigits(next));
        }
      }
    }
    out.writeBytes(utf8, plain, utf8.length - plain);
  }

  private static void number(ByteBuf out, FieldDescriptor field, long value) {
    switch (field.getType()) {
      case BOOL -> ascii(out, Boolean.toString(value != 0));
      case INT32, UINT32 -> ascii(out, Long.toString(value));
      case INT64 -> quoted(out, Long.toString(value));
      case UINT64 -> quoted(out, Long.toUnsignedString(value));
      case ENUM -> {
        EnumValueDescriptor known = field.getEnumType().findValueByNumber((int) value);
        ascii(out, known == null ? Long.toString(value) : '"' + known.getName() + '"');
      }
      default -> throw new UnsupportedOperationException("no JSON for " + field.getFullName());
    }
  }

  private static void quoted(ByteBuf out, String text) {
    ascii(out.writeByte('"'), text);
    out.writeByte('"');
  }

  private static void ascii(ByteBuf out, String text) {
    out.writeCharSequence(text, StandardCharsets.US_ASCII);
  }

  private long readVarint() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = wire.readByte();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
