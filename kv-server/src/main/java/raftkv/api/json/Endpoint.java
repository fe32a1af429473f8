package raftkv.api.json;

import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.Drainable;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufOutputStream;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * The method behind a path.
 *
 * @param schema null if this node does not have the method
 * @param isNative see {@link Routes.Route}
 */
record Endpoint<Q, A>(
    ServerMethodDefinition<Q, A> method,
    Descriptors.@Nullable MethodDescriptor schema,
    boolean isNative) {

  static <Q, A> Endpoint<Q, A> of(ServerMethodDefinition<Q, A> method, boolean isNative) {
    Object source = method.getMethodDescriptor().getSchemaDescriptor();
    return new Endpoint<>(
        method,
        source instanceof ProtoMethodDescriptorSupplier proto ? proto.getMethodDescriptor() : null,
        isNative);
  }

  /** The requests in a body, in wire format. Runs on any thread. */
  List<byte[]> parse(ByteBuffer body) throws MalformedRequest {
    return schema == null
        ? List.of()
        : new RequestParser(schema.getInputType(), schema.isClientStreaming(), isNative)
            .parse(body);
  }

  boolean streamsResponses() {
    return schema != null && schema.isServerStreaming();
  }

  /** Serializes a response at once: its values are readable only during the handler's send. */
  JsonMessage serialize(A response, ByteBufAllocator allocator) {
    Descriptor type = Check.present(schema, "an unknown method has no responses").getOutputType();
    ByteBuf wire = Unpooled.EMPTY_BUFFER;
    try (InputStream source = method.getMethodDescriptor().streamResponse(response)) {
      wire = allocator.ioBuffer(source.available());
      ((Drainable) source).drainTo(new ByteBufOutputStream(wire));
      return new JsonMessage(type, wire.retain(), streamsResponses());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    } finally {
      wire.release();
    }
  }
}
