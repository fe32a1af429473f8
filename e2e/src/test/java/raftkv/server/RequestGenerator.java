package raftkv.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Makes requests from the descriptor of their type: usual ones, and ones that a faulty client might
 * send. The seed decides everything.
 */
final class RequestGenerator {
  private static final int MIB = 1 << 20;
  private static final int MOST_LARGE_VALUES = 3;
  private static final String[] USUAL = {"a", "b", "c", "a/b", "a/c", "7"};
  private static final String[] ODD = {
    "",
    "\0",
    "a\0",
    " ",
    "\n{} %s\r",
    "\uFEFF",
    "\uFFFF",
    "\uD83D\uDE00",
    "AAAA",
    "é".repeat(512),
    "é".repeat(513),
    "x".repeat(64),
    "x".repeat(65),
    "x".repeat(1_024),
    "x".repeat(1_025),
    "x".repeat(1_026)
  };
  private static final byte[][] NOT_TEXT = {{-1}, {-1, -1}, {0}, {'a', -1}, {-64, -128}, {0, 0}};
  private static final byte[] UNKNOWN_FIELD = {(byte) 0xf8, 0x7f, 1};
  private static final int[] LEVELS = {2, 5, 20, 33, 48, 51, 300};
  private static final long[] LIMITS = {
    -1,
    Long.MIN_VALUE,
    Long.MAX_VALUE,
    Long.MAX_VALUE - 1,
    Integer.MIN_VALUE,
    Integer.MAX_VALUE,
    1L << 32,
    Long.MAX_VALUE / 1_000,
    Long.MAX_VALUE / 1_000_000 + 1,
    128,
    1_000,
    1_001,
    10_000,
    10_001
  };

  private static final Map<Descriptor, List<FieldDescriptor>> WAYS = new ConcurrentHashMap<>();

  private final Random random;

  /** About the newest log index, so that some numbers are real indexes. */
  private final long index;

  /** How likely an optional field is set, in percent. */
  private final int density;

  /** On average, one of this number of values is odd. */
  private final int odd;

  /** How many more messages the request may contain. */
  private int messages = 3_000;

  /** How many more values of a megabyte the request may contain. */
  private int largeValues = MOST_LARGE_VALUES;

  RequestGenerator(long seed, long index) {
    this.random = new Random(seed);
    this.index = index;
    this.density = 5 + random.nextInt(90);
    this.odd = new int[] {4, 20, 1_000}[random.nextInt(3)];
  }

  /** Returns the bytes of a request. A few of them cannot be parsed. */
  byte[] next(Descriptor type) {
    byte[] bytes = message(type, 0).toByteArray();
    if (bytes.length == 0 || !oneIn(50)) {
      return bytes;
    }
    byte[] second = oneIn(2) ? UNKNOWN_FIELD : message(type, 0).toByteArray();
    return switch (random.nextInt(3)) {
      case 0 -> Arrays.copyOf(bytes, random.nextInt(bytes.length));
      case 1 -> {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        yield bytes;
      }
      // The parser merges the two: members of a oneof replace each other.
      default -> ByteString.copyFrom(bytes).concat(ByteString.copyFrom(second)).toByteArray();
    };
  }

  private boolean oneIn(int number) {
    return random.nextInt(number) == 0;
  }

  private boolean isSet(int depth) {
    return random.nextInt(100) < density / (1 + depth / 3);
  }

  private DynamicMessage message(Descriptor type, int depth) {
    messages--;
    if (oneIn(40) && !wayToItself(type).isEmpty()) {
      return nested(type, LEVELS[random.nextInt(LEVELS.length)]);
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      boolean isKey = field.getName().equals("key") && !oneIn(odd);
      if (field.getRealContainingOneof() == null && (isKey || isSet(depth))) {
        set(message, field, depth);
      }
    }
    for (OneofDescriptor oneof : type.getRealOneofs()) {
      if (!oneIn(10)) {
        set(message, oneof.getField(random.nextInt(oneof.getFieldCount())), depth);
      }
    }
    return message.build();
  }

  private void set(DynamicMessage.Builder message, FieldDescriptor field, int depth) {
    if (!field.isRepeated()) {
      message.setField(field, value(field, depth));
      return;
    }
    int most = oneIn(50) ? 140 : oneIn(500) ? 2_100 : 3;
    for (int i = random.nextInt(most); i >= 0 && messages > 0; i--) {
      message.addRepeatedField(field, value(field, depth));
    }
  }

  private Object value(FieldDescriptor field, int depth) {
    return switch (field.getType()) {
      case MESSAGE -> message(field.getMessageType(), depth + 1);
      case ENUM -> constant(field.getEnumType());
      case BOOL -> random.nextBoolean();
      case STRING -> text();
      case BYTES -> bytes();
      case INT64, UINT64 -> number();
      case INT32, UINT32 -> (int) number();
      default -> throw new IllegalStateException("no request has a field like " + field);
    };
  }

  private Object constant(EnumDescriptor type) {
    int number = oneIn(odd) ? (int) number() : random.nextInt(type.getValues().size());
    return type.findValueByNumberCreatingIfUnknown(number);
  }

  private long number() {
    if (oneIn(odd)) {
      return LIMITS[random.nextInt(LIMITS.length)];
    }
    return switch (random.nextInt(8)) {
      case 0 -> Math.max(0, index - random.nextInt(100));
      case 1 -> random.nextLong(index + 2);
      default -> random.nextInt(5);
    };
  }

  private String text() {
    if (!oneIn(odd)) {
      return USUAL[random.nextInt(USUAL.length)];
    }
    // If there is one, others are likely: together they are larger than a request may be.
    if (largeValues > 0 && oneIn(largeValues == MOST_LARGE_VALUES ? 40 : 3)) {
      largeValues--;
      return "v".repeat(MIB + random.nextInt(2));
    }
    return ODD[random.nextInt(ODD.length)];
  }

  private ByteString bytes() {
    return oneIn(odd)
        ? ByteString.copyFrom(NOT_TEXT[random.nextInt(NOT_TEXT.length)])
        : ByteString.copyFrom(text(), StandardCharsets.UTF_8);
  }

  /** Returns a message that contains itself, as a transaction does, some levels deep. */
  private DynamicMessage nested(Descriptor type, int levels) {
    List<FieldDescriptor> way = wayToItself(type);
    DynamicMessage inner = DynamicMessage.getDefaultInstance(type);
    for (int level = 1; level < levels; level++) {
      for (int i = way.size() - 1; i >= 0; i--) {
        FieldDescriptor field = way.get(i);
        Object value = field.isRepeated() ? List.of(inner) : inner;
        inner = DynamicMessage.newBuilder(field.getContainingType()).setField(field, value).build();
      }
    }
    return inner;
  }

  /** The fields that lead from a type to itself; empty if none do. */
  private static List<FieldDescriptor> wayToItself(Descriptor type) {
    return WAYS.computeIfAbsent(type, itself -> way(itself, itself, new HashSet<>()));
  }

  private static List<FieldDescriptor> way(Descriptor from, Descriptor to, Set<Descriptor> seen) {
    for (FieldDescriptor field : from.getFields()) {
      if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
        continue;
      }
      Descriptor next = field.getMessageType();
      List<FieldDescriptor> rest =
          next.equals(to) || !seen.add(next) ? List.of() : way(next, to, seen);
      if (next.equals(to) || !rest.isEmpty()) {
        return Stream.concat(Stream.of(field), rest.stream()).toList();
      }
    }
    return List.of();
  }
}
