package raftkv.api.etcd;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.net.inbound.DeferrableResponse;
import raftkv.raft.Bytes;
import raftkv.service.Draft;
import raftkv.state.model.KvEntry;

/**
 * A protobuf message that is serialized straight from the store's entries into gRPC's buffers. A
 * generated message would need several objects per key, and computes its size in an {@code int}.
 *
 * @param size the number of bytes that the writer writes
 * @param isSelfContained whether any thread can run the writer, at any later time
 */
record WireMessage(long size, boolean isSelfContained, Writer writer) {
  /** What does not fit goes straight to gRPC, so a small buffer saves a copy of large values. */
  private static final int BUFFER_BYTES = 512;

  /** Writes the fields of a message. */
  interface Writer {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  static WireMessage of(MessageLite message) {
    return new WireMessage(message.getSerializedSize(), true, message::writeTo);
  }

  /** The message with the fields of all parts. */
  static WireMessage concat(List<WireMessage> parts) {
    long size = 0;
    boolean isSelfContained = true;
    for (WireMessage part : parts) {
      size += part.size;
      isSelfContained &= part.isSelfContained;
    }
    return new WireMessage(
        size,
        isSelfContained,
        out -> {
          for (WireMessage part : parts) {
            part.writer.writeTo(out);
          }
        });
  }

  /** The message with one field per item. Each is encoded twice: for its size, and to write it. */
  static <T> WireMessage repeated(int number, List<T> items, Function<T, WireMessage> encode) {
    long size = 0;
    for (T item : items) {
      size += fieldSize(number, encode.apply(item).size);
    }
    return new WireMessage(
        size,
        false,
        out -> {
          for (T item : items) {
            encode.apply(item).asField(number).writer.writeTo(out);
          }
        });
  }

  /** This message as a response that reads the values of these entries when it is serialized. */
  Draft<WireMessage> reading(List<KvEntry> entries) {
    return new Draft<>(entries, size, () -> this);
  }

  /** Serializes a message that is known to be small. */
  Bytes toBytes() {
    byte[] bytes = new byte[Math.toIntExact(size)];
    try {
      writer.writeTo(CodedOutputStream.newInstance(bytes));
    } catch (IOException wrongSize) {
      throw new UncheckedIOException(wrongSize);
    }
    return Bytes.wrap(bytes);
  }

  /** The message that has this one as its only field. */
  WireMessage asField(int number) {
    return new WireMessage(
        fieldSize(number, size),
        isSelfContained,
        out -> {
          beginField(out, number, size);
          writer.writeTo(out);
        });
  }

  /** The size of a length-delimited field with its tag and length. */
  static long fieldSize(int number, long length) {
    return CodedOutputStream.computeTagSize(number)
        + CodedOutputStream.computeUInt64SizeNoTag(length)
        + length;
  }

  static void beginField(CodedOutputStream out, int number, long length) throws IOException {
    out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt64NoTag(length);
  }

  /** Defines a generated method again, with such messages as its responses. */
  static <Q> ServerMethodDefinition<Q, WireMessage> method(
      MethodDescriptor<Q, ?> generated, ServerCallHandler<Q, WireMessage> handler) {
    return ServerMethodDefinition.create(
        generated.toBuilder(generated.getRequestMarshaller(), new Marshaller()).build(), handler);
  }

  private static final class Marshaller implements MethodDescriptor.Marshaller<WireMessage> {
    @Override
    public InputStream stream(WireMessage message) {
      return new Source(message);
    }

    @Override
    public WireMessage parse(InputStream stream) {
      throw new IllegalStateException("a server parses no responses");
    }
  }

  /** Netty's transport drains it. Any other reader gets a copy. */
  private static final class Source extends InputStream
      implements Drainable, KnownLength, DeferrableResponse {
    private final WireMessage message;
    private @Nullable InputStream rest;

    Source(WireMessage message) {
      this.message = message;
    }

    @Override
    public boolean isSelfContained() {
      return message.isSelfContained;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      if (rest != null) {
        return (int) rest.transferTo(target);
      }
      int size = available();
      CodedOutputStream out = CodedOutputStream.newInstance(target, Math.min(size, BUFFER_BYTES));
      message.writer.writeTo(out);
      out.flush();
      rest = InputStream.nullInputStream();
      return size;
    }

    @Override
    public int available() throws IOException {
      return rest == null ? Math.toIntExact(message.size) : rest.available();
    }

    @Override
    public int read() throws IOException {
      return copy().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return copy().read(into, offset, length);
    }

    private InputStream copy() throws IOException {
      if (rest == null) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(available());
        drainTo(bytes);
        rest = new ByteArrayInputStream(bytes.toByteArray());
      }
      return rest;
    }
  }
}
