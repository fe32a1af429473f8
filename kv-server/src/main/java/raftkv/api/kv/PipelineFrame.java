package raftkv.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.net.inbound.WireRequest;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;

/**
 * One message of a pipeline, split into its calls. They are parsed one at a time: all together
 * could take thirty times the message's size, and a malformed one would fail the others.
 *
 * @param calls the calls, up to the number that a message may have
 * @param count the number of calls
 * @param fault the error if the message cannot be split into calls, else null
 */
record PipelineFrame(List<Unparsed> calls, int count, @Nullable String fault) {

  /** A call, and the id under which it is refused if it is malformed. */
  record Unparsed(long id, ByteString bytes) {}

  /** Parses the requests of {@code Pipeline}. It never throws on malformed bytes. */
  static final MethodDescriptor.Marshaller<PipelineFrame> MARSHALLER = new Marshaller();

  private static final int CALLS =
      PipelineRequest.CALLS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int ID = PipelineCall.ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;

  private static PipelineFrame read(byte[] bytes) throws IOException {
    List<Unparsed> calls = new ArrayList<>();
    int count = 0;
    CodedInputStream input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    input.enableAliasing(true);
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      if (tag == CALLS && ++count <= StreamBudget.MAX_CALLS) {
        ByteString call = input.readBytes();
        calls.add(new Unparsed(idOf(call), call));
      } else {
        input.skipField(tag);
      }
    }
    return new PipelineFrame(calls, count, null);
  }

  /** Returns the id of a call, or 0 if it has none. */
  private static long idOf(ByteString call) throws IOException {
    long id = 0;
    CodedInputStream input = call.newCodedInput();
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      if (tag == ID) {
        id = input.readUInt64();
      } else {
        input.skipField(tag);
      }
    }
    return id;
  }

  private static final class Marshaller implements MethodDescriptor.Marshaller<PipelineFrame> {
    @Override
    public InputStream stream(PipelineFrame frame) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    public PipelineFrame parse(InputStream stream) {
      try {
        return read(WireRequest.readAll(stream));
      } catch (IOException | StatusRuntimeException undecodable) {
        return new PipelineFrame(List.of(), 0, Causes.message(undecodable));
      }
    }
  }
}
