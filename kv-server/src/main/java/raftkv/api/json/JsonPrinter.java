package raftkv.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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

  /** The fields of each type, by number. Bounded by the types of the APIs. */
  private static final Map<Descriptor, @Nullable Field[]> FIELDS = new ConcurrentHashMap<>();

  private final ByteBuffer wire;
  private final ArrayDeque<Frame> open = new ArrayDeque<>();

  /** The unprinted bytes of the current string or bytes value. */
  private int textBytes;

  private boolean isBase64;

  /** What printing needs to know of a field. Its descriptor would derive that for every value. */
  private static final class Field {
    final FieldDescriptor descriptor;
    final FieldDescriptor.Type type;
    final boolean isMap;
    final boolean omitsZero;
    final byte[] opening;
    final String closing;

    Field(FieldDescriptor field) {
      descriptor = field;
      type = field.getType();
      isMap = field.isMapField();
      omitsZero = !field.isRepeated() && !field.hasPresence();
      String name = field.toProto().hasJsonName() ? field.getJsonName() : field.getName();
      String bracket = isMap ? "{" : field.isRepeated() ? "[" : "";
      opening = ('"' + name + "\":" + bracket).getBytes(StandardCharsets.US_ASCII);
      closing = isMap ? "}" : field.isRepeated() ? "]" : "";
    }

    static @Nullable Field[] byNumber(Descriptor type) {
      int last = type.getFields().stream().mapToInt(FieldDescriptor::getNumber).max().orElse(0);
      @Nullable Field[] fields = new Field[last + 1];
      type.getFields().forEach(field -> fields[field.getNumber()] = new Field(field));
      return fields;
    }
  }

  /**
   * Collects small pieces, because each write to a {@link ByteBuf} has several checks. It lives for
   * one call of {@link #print}, so a response that waits for its client holds none.
   */
  private static final class Output {
    private static final int BYTES = 512;

    private final ByteBuf target;
    private final byte[] pending = new byte[BYTES];
    private int size;

    Output(ByteBuf target) {
      this.target = target;
    }

    int length() {
      return target.readableBytes() + size;
    }

    Output put(char ascii) {
      if (size == BYTES) {
        flush();
      }
      pending[size++] = (byte) ascii;
      return this;
    }

    Output put(String ascii) {
      for (int i = 0; i < ascii.length(); i++) {
        put(ascii.charAt(i));
      }
      return this;
    }

    Output put(byte[] bytes, int from, int to) {
      if (to - from > BYTES - size) {
        flush();
        target.writeBytes(bytes, from, to - from);
      } else {
        System.arraycopy(bytes, from, pending, size, to - from);
        size += to - from;
      }
      return this;
    }

    void flush() {
      target.writeBytes(pending, 0, size);
      size = 0;
    }
  }

  /** A message that is being printed. */
  private static final class Frame {
    final @Nullable Field[] fields;
    final int end;
    final boolean isMapEntry;
    @Nullable Field field;
    int packedEnd;

    Frame(Descriptor type, int end, boolean isMapEntry) {
      this.fields = FIELDS.computeIfAbsent(type, Field::byNumber);
      this.end = end;
      this.isMapEntry = isMapEntry;
    }
  }

  /** Creates a printer that reads the buffer, and prints the opening brace to {@code out}. */
  JsonPrinter(Descriptor type, ByteBuf wire, ByteBuf out) {
    this.wire = wire.nioBuffer();
    open.push(new Frame(type, this.wire.limit(), false));
    out.writeByte('{');
  }

  /** Prints until the buffer holds {@code limit} bytes. Returns whether the message is complete. */
  boolean print(ByteBuf buffer, int limit) {
    Output out = new Output(buffer);
    while (!open.isEmpty() && out.length() < limit) {
      Frame frame = open.element();
      if (textBytes > 0) {
        continueText(out);
      } else if (frame.field != null && wire.position() < frame.packedEnd) {
        number(out.put(','), frame.field, readVarint());
      } else if (wire.position() < frame.end) {
        field(out, frame);
      } else if (!open.pop().isMapEntry) {
        endField(out, frame);
        out.put('}');
      }
    }
    out.flush();
    return open.isEmpty();
  }

  private void field(Output out, Frame frame) {
    int tag = (int) readVarint();
    int number = WireFormat.getTagFieldNumber(tag);
    Field field = Check.present(frame.fields[number], "a response follows its schema");
    // The value of a number, or the length of anything else.
    long first = readVarint();
    if (frame.isMapEntry) {
      if (number != MAP_KEY) {
        out.put(':');
      } else if (field.type != FieldDescriptor.Type.STRING) {
        quoted(out, Long.toString(first));
        return;
      }
    } else if (first == 0 && field.omitsZero) {
      return;
    } else {
      beginField(out, frame, field);
    }
    switch (field.type) {
      case MESSAGE -> beginMessage(out, field, wire.position() + (int) first);
      case STRING, BYTES -> beginText(out, field, (int) first);
      default -> {
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
          frame.packedEnd = wire.position() + (int) first;
          first = readVarint();
        }
        number(out, field, first);
      }
    }
  }

  private static void beginField(Output out, Frame frame, Field field) {
    if (field.equals(frame.field)) {
      out.put(',');
      return;
    }
    if (frame.field != null) {
      endField(out, frame);
      out.put(',');
    }
    frame.field = field;
    out.put(field.opening, 0, field.opening.length);
  }

  private static void endField(Output out, Frame frame) {
    if (frame.field != null) {
      out.put(frame.field.closing);
    }
  }

  private void beginMessage(Output out, Field field, int end) {
    open.push(new Frame(field.descriptor.getMessageType(), end, field.isMap));
    if (!field.isMap) {
      out.put('{');
    }
  }

  private void beginText(Output out, Field field, int length) {
    textBytes = length;
    isBase64 = field.type == FieldDescriptor.Type.BYTES;
    continueText(out.put('"'));
  }

  private void continueText(Output out) {
    byte[] bytes = new byte[Math.min(textBytes, TEXT_STEP_BYTES)];
    wire.get(bytes);
    textBytes -= bytes.length;
    if (isBase64) {
      byte[] encoded = Base64.getEncoder().encode(bytes);
      out.put(encoded, 0, encoded.length);
    } else {
      escape(out, bytes);
    }
    if (textBytes == 0) {
      out.put('"');
    }
  }

  /** Only ASCII needs escapes, so a step may end in the middle of a UTF-8 sequence. */
  private static void escape(Output out, byte[] utf8) {
    int plain = 0;
    for (int i = 0; i < utf8.length; i++) {
      byte next = utf8[i];
      if (next == '"' || next == '\\' || (next >= 0 && next < ' ')) {
        out.put(utf8, plain, i).put('\\');
        plain = i + 1;
        switch (next) {
          case '"', '\\' -> out.put((char) next);
          case '\n' -> out.put('n');
          default -> out.put("u00").put(HexFormat.of().toHexDigits(next));
        }
      }
    }
    out.put(utf8, plain, utf8.length);
  }

  private static void number(Output out, Field field, long value) {
    switch (field.type) {
      case BOOL -> out.put(Boolean.toString(value != 0));
      case INT32, UINT32 -> out.put(Long.toString(value));
      case INT64 -> quoted(out, Long.toString(value));
      case UINT64 -> quoted(out, Long.toUnsignedString(value));
      case ENUM -> {
        EnumValueDescriptor known = field.descriptor.getEnumType().findValueByNumber((int) value);
        out.put(known == null ? Long.toString(value) : '"' + known.getName() + '"');
      }
      default ->
          throw new UnsupportedOperationException("no JSON for " + field.descriptor.getFullName());
    }
  }

  private static void quoted(Output out, String text) {
    out.put('"').put(text).put('"');
  }

  private long readVarint() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = wire.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
