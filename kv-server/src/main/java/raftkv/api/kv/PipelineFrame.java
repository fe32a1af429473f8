package raftkv.api.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;

/**
 * One message of a pipeline. Its calls are parsed one by one if necessary, so that only a malformed
 * call is refused.
 *
 * @param calls the calls that were parsed
 * @param unreadable the malformed calls
 * @param fault the error if the message cannot be split into calls, else null
 */
record PipelineFrame(
    List<PipelineCall> calls, List<Unreadable> unreadable, @Nullable String fault) {

  /** A malformed call: its id, and the parser's error. */
  record Unreadable(long id, String fault) {}

  /** Parses the requests of {@code Pipeline}. It never throws on malformed bytes. */
  static final MethodDescriptor.Marshaller<PipelineFrame> MARSHALLER = new Marshaller();

  private static final int CALLS =
      PipelineRequest.CALLS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  private static final int ID = PipelineCall.ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;

  static PipelineFrame read(byte[] bytes) {
    try {
      return new PipelineFrame(PipelineRequest.parseFrom(bytes).getCallsList(), List.of(), null);
    } catch (InvalidProtocolBufferException malformed) {
      return readCallByCall(bytes);
    }
  }

  private static PipelineFrame readCallByCall(byte[] bytes) {
    List<PipelineCall> calls = new ArrayList<>();
    List<Unreadable> unreadable = new ArrayList<>();
    try {
      CodedInputStream input = CodedInputStream.newInstance(bytes);
      for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
        if (tag != CALLS) {
          input.skipField(tag);
          continue;
        }
        ByteString call = input.readBytes();
        try {
          calls.add(PipelineCall.parseFrom(call));
        } catch (InvalidProtocolBufferException malformed) {
          unreadable.add(new Unreadable(idOf(call), String.valueOf(malformed.getMessage())));
        }
      }
      return new PipelineFrame(calls, unreadable, null);
    } catch (IOException malformed) {
      return new PipelineFrame(List.of(), List.of(), String.valueOf(malformed.getMessage()));
    }
  }

  /** Returns the id of a malformed call, or 0 if it has none. */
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
        return read(
            stream instanceof KnownLength
                ? stream.readNBytes(stream.available())
                : stream.readAllBytes());
      } catch (IOException | StatusRuntimeException undecodable) {
        return new PipelineFrame(List.of(), List.of(), Causes.message(undecodable));
      }
    }
  }
}
