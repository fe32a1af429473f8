package raftkv.api.json;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import java.io.ByteArrayOutputStream;
import java.io.CharArrayReader;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;

/** Converts the JSON objects of a request body to protobuf's wire format. Thread-safe. */
final class RequestParser {

  static final int MAX_NESTING = 128;
  static final int MAX_REQUESTS = 1_024;

  /** The lengths are bounded, because converting 1e999999999 would take minutes. */
  private static final Pattern NUMBER =
      Pattern.compile("-?[0-9]{1,64}(\\.[0-9]{1,64})?([eE][+-]?[0-9]{1,3})?");

  private static final String GSON_ADVICE =
      "Use JsonReader.setStrictness(Strictness.LENIENT) to accept malformed JSON";

  private final Descriptor type;
  private final boolean streaming;
  private final boolean rejectsUnknownFields;

  /** Creates the parser; with {@code streaming}, a body may have any number of requests. */
  RequestParser(Descriptor type, boolean streaming, boolean rejectsUnknownFields) {
    this.type = type;
    this.streaming = streaming;
    this.rejectsUnknownFields = rejectsUnknownFields;
  }

  List<byte[]> parse(ByteBuffer body) throws MalformedRequest {
    CharBuffer text;
    try {
      text = StandardCharsets.UTF_8.newDecoder().decode(body);
    } catch (CharacterCodingException invalid) {
      throw new MalformedRequest("the request body is not valid UTF-8");
    }
    int max = streaming ? MAX_REQUESTS : 1;
    List<byte[]> requests = new ArrayList<>();
    while (skipWhitespace(text)) {
      if (requests.size() == max) {
        throw new MalformedRequest("too many JSON values in the body: the limit is " + max);
      }
      int start = text.position();
      skipObject(text);
      requests.add(request(new CharArrayReader(text.array(), start, text.position() - start)));
    }
    return requests.isEmpty() && !streaming ? List.of(new byte[0]) : requests;
  }

  /** Also skips byte-order marks, as RFC 8259 allows. Returns whether anything else follows. */
  private static boolean skipWhitespace(CharBuffer text) {
    while (text.hasRemaining() && " \t\r\n\ufeff".indexOf(text.charAt(0)) >= 0) {
      text.get();
    }
    return text.hasRemaining();
  }

  /** Finds where an object ends, because a strict {@link JsonReader} reads only one. */
  private static void skipObject(CharBuffer text) throws MalformedRequest {
    if (text.get() != '{') {
      throw new MalformedRequest("malformed JSON: expected an object, such as {\"key\":\"a\"}");
    }
    char[] chars = text.array();
    int end = text.limit();
    int at = text.position();
    boolean inString = false;
    for (int depth = 1; depth > 0 && at < end; at++) {
      char next = chars[at];
      if (next == '"') {
        inString = !inString;
      } else if (inString && next < ' ') {
        // Gson overlooks it in a value that is skipped.
        throw new MalformedRequest("malformed JSON: unescaped control character in a string");
      } else if (inString && next == '\\' && at + 1 < end) {
        at++;
      } else if (!inString && next == '{') {
        depth++;
      } else if (!inString && next == '}') {
        depth--;
      }
    }
    text.position(at);
  }

  private byte[] request(CharArrayReader text) throws MalformedRequest {
    JsonReader json = new JsonReader(text);
    json.setStrictness(Strictness.STRICT);
    json.setNestingLimit(MAX_NESTING);
    try {
      return message(json, type);
    } catch (IOException | IllegalStateException malformed) {
      // Gson's further lines, and its advice, are for programmers who use it.
      String reason = Causes.message(malformed).lines().findFirst().orElse("");
      throw new MalformedRequest("malformed JSON: " + reason.replace(GSON_ADVICE, "syntax error"));
    }
  }

  private byte[] message(JsonReader json, Descriptor message) throws IOException, MalformedRequest {
    ByteArrayOutputStream wire = new ByteArrayOutputStream();
    Set<Descriptors.GenericDescriptor> seen = new HashSet<>();
    json.beginObject();
    while (json.hasNext()) {
      String name = json.nextName();
      FieldDescriptor field = fieldNamed(message, name);
      if (field == null && rejectsUnknownFields) {
        throw new MalformedRequest(message.getName() + " has no field '" + name + "'");
      } else if (field != null && !seen.add(field)) {
        throw new MalformedRequest("duplicate field '" + name + "'");
      } else if (field == null || json.peek() == JsonToken.NULL) {
        json.skipValue();
      } else {
        OneofDescriptor oneof = field.getContainingOneof();
        if (oneof != null && !seen.add(oneof)) {
          throw new MalformedRequest(
              "'" + name + "' cannot be combined with another field of its oneof");
        }
        field(json, field, wire);
      }
    }
    json.endObject();
    return wire.toByteArray();
  }

  private static @Nullable FieldDescriptor fieldNamed(Descriptor message, String name) {
    for (FieldDescriptor field : message.getFields()) {
      if (field.getName().equals(name) || field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private void field(JsonReader json, FieldDescriptor field, ByteArrayOutputStream wire)
      throws IOException, MalformedRequest {
    if (!field.isRepeated()) {
      value(json, field, wire);
      return;
    }
    json.beginArray();
    while (json.hasNext()) {
      value(json, field, wire);
    }
    json.endArray();
  }

  private void value(JsonReader json, FieldDescriptor field, ByteArrayOutputStream wire)
      throws IOException, MalformedRequest {
    try {
      switch (field.getType()) {
        case MESSAGE -> writeBytes(wire, field, message(json, field.getMessageType()));
        case STRING -> writeBytes(wire, field, utf8(string(json)));
        case BYTES -> writeBytes(wire, field, base64(string(json)));
        case BOOL -> writeNumber(wire, field, json.nextBoolean() ? 1 : 0);
        case ENUM -> writeNumber(wire, field, enumNumber(json.nextString(), field));
        case INT32 -> writeNumber(wire, field, Integer.parseInt(digits(json.nextString())));
        case UINT32 ->
            writeNumber(
                wire,
                field,
                Integer.toUnsignedLong(Integer.parseUnsignedInt(digits(json.nextString()))));
        case INT64 -> writeNumber(wire, field, Long.parseLong(digits(json.nextString())));
        case UINT64 -> writeNumber(wire, field, Long.parseUnsignedLong(digits(json.nextString())));
        default -> throw new UnsupportedOperationException("no JSON for " + field.getFullName());
      }
    } catch (IllegalArgumentException | ArithmeticException | CharacterCodingException invalid) {
      throw new MalformedRequest("'" + field.getName() + "' must be " + expected(field));
    }
  }

  private static String expected(FieldDescriptor field) {
    return switch (field.getType()) {
      case STRING -> "a string of valid Unicode";
      case BYTES -> "a string in base64";
      case ENUM -> "one of " + field.getEnumType().getValues();
      default -> "an integer of type " + field.getType().name().toLowerCase(Locale.ROOT);
    };
  }

  /** Gson would convert a number. */
  private static String string(JsonReader json) throws IOException {
    if (json.peek() != JsonToken.STRING) {
      throw new IllegalArgumentException("not a string");
    }
    return json.nextString();
  }

  /**
   * The plain digits of an integer, which may be written as 30.0 or 3e1, quoted or not. A double
   * would lose bits of a lease id.
   */
  private static String digits(String text) {
    if (!NUMBER.matcher(text).matches()) {
      throw new IllegalArgumentException("not a number");
    }
    return new BigDecimal(text).toBigIntegerExact().toString();
  }

  private static int enumNumber(String text, FieldDescriptor field) {
    EnumValueDescriptor named = field.getEnumType().findValueByName(text);
    return named == null ? Integer.parseInt(digits(text)) : named.getNumber();
  }

  /** {@link String#getBytes} would replace an unpaired surrogate, and so change a key. */
  private static byte[] utf8(String text) throws CharacterCodingException {
    // The encoder's fast path needs an array.
    CharBuffer chars = CharBuffer.wrap(text.toCharArray());
    ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(chars);
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(copy);
    return copy;
  }

  /** Ignores line breaks, which base64(1) and Ruby's and Perl's encoders add. */
  private static byte[] base64(String text) {
    boolean urlSafe = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
    String joined = text.replace("\n", "").replace("\r", "");
    return (urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(joined);
  }

  private static void writeNumber(ByteArrayOutputStream wire, FieldDescriptor field, long value) {
    writeVarint(wire, ((long) field.getNumber() << 3) | WireFormat.WIRETYPE_VARINT);
    writeVarint(wire, value);
  }

  private static void writeBytes(ByteArrayOutputStream wire, FieldDescriptor field, byte[] value) {
    writeVarint(wire, ((long) field.getNumber() << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED);
    writeVarint(wire, value.length);
    wire.writeBytes(value);
  }

  private static void writeVarint(ByteArrayOutputStream wire, long value) {
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      wire.write((int) (rest & 0x7F) | 0x80);
    }
    wire.write((int) rest);
  }
}
