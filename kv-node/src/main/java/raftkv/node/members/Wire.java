package raftkv.node.members;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * The fields of {@link MemberCodec}'s messages. Numbers are big-endian, a text has a two-byte
 * length, a list a one-byte length, and an enum constant travels by name.
 */
final class Wire {
  /** The first byte of every message. */
  private static final int FORMAT = 1;

  /** Longer texts are truncated. Any valid address fits. */
  static final int MAX_TEXT_BYTES = 1_024;

  private Wire() {}

  static Bytes write(Consumer<Writer> fields) {
    Writer writer = new Writer().oneByte(FORMAT);
    fields.accept(writer);
    return Bytes.wrap(writer.out.toByteArray());
  }

  /** Returns null if the message is malformed or has an unknown format. */
  static <T> @Nullable T read(Bytes message, Function<Reader, T> fields) {
    Reader reader = new Reader(message);
    try {
      require(reader.oneByte() == FORMAT);
      T value = fields.apply(reader);
      return reader.in.hasRemaining() ? null : value;
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Makes {@link #read} fail unless the condition holds. */
  static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("malformed membership message");
    }
  }

  static final class Writer {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    Writer oneByte(int value) {
      out.write(value);
      return this;
    }

    Writer flag(boolean value) {
      return oneByte(value ? 1 : 0);
    }

    Writer node(NodeId node) {
      return oneByte(node.value());
    }

    Writer number(long value) {
      out.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
      return this;
    }

    Writer text(String text) {
      return text(text, MAX_TEXT_BYTES);
    }

    Writer text(String text, int maxBytes) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      int length = Math.min(bytes.length, maxBytes);
      oneByte(length >> Byte.SIZE).oneByte(length).out.write(bytes, 0, length);
      return this;
    }

    <T> Writer list(Collection<T> items, Consumer<T> item) {
      oneByte(items.size());
      items.forEach(item);
      return this;
    }
  }

  static final class Reader {
    private final ByteBuffer in;

    private Reader(Bytes message) {
      in = ByteBuffer.wrap(message.array(), message.offset(), message.length());
    }

    int oneByte() {
      require(in.hasRemaining());
      return in.get() & 0xff;
    }

    boolean flag() {
      return oneByte() != 0;
    }

    NodeId node() {
      int value = oneByte();
      require(value > 0);
      return new NodeId(value);
    }

    long number() {
      require(in.remaining() >= Long.BYTES);
      return in.getLong();
    }

    String text() {
      int length = oneByte() << Byte.SIZE | oneByte();
      require(length <= Math.min(in.remaining(), MAX_TEXT_BYTES));
      byte[] bytes = new byte[length];
      in.get(bytes);
      return new String(bytes, StandardCharsets.UTF_8);
    }

    <T> List<T> list(Supplier<T> item) {
      List<T> items = new ArrayList<>();
      for (int left = oneByte(); left > 0; left--) {
        items.add(item.get());
      }
      return List.copyOf(items);
    }
  }
}
