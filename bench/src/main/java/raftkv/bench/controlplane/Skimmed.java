package raftkv.bench.controlplane;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import raftkv.proto.etcd.Event;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/** The totals of a watch response, parsed without copying its values out of the network buffers. */
final class Skimmed {
  static final MethodDescriptor<WatchRequest, Skimmed> WATCH = watchMethod();

  /** Holds the fields between two values. The parser skips what lies beyond its buffer. */
  private static final int BUFFER_BYTES = 128;

  int entries;

  /** Includes previous values. */
  long valueBytes;

  long revisionSum;
  long firstRevision;
  long lastRevision;
  boolean ascending = true;
  boolean canceled;

  private final CodedInputStream in;

  private interface FieldReader {
    void read(Skimmed response, int tag) throws IOException;
  }

  private Skimmed(InputStream stream) {
    in = CodedInputStream.newInstance(stream, BUFFER_BYTES);
  }

  private static MethodDescriptor<WatchRequest, Skimmed> watchMethod() {
    MethodDescriptor<WatchRequest, WatchResponse> method = WatchGrpc.getWatchMethod();
    MethodDescriptor.Marshaller<Skimmed> responses =
        new MethodDescriptor.Marshaller<>() {
          @Override
          public InputStream stream(Skimmed response) {
            throw new UnsupportedOperationException("a client sends no responses");
          }

          @Override
          public Skimmed parse(InputStream stream) {
            try {
              Skimmed response = new Skimmed(stream);
              response.readFields(Skimmed::watchField);
              return response;
            } catch (IOException malformed) {
              throw new UncheckedIOException(malformed);
            }
          }
        };
    return method.toBuilder(method.getRequestMarshaller(), responses).build();
  }

  private void readFields(FieldReader reader) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      reader.read(this, tag);
    }
  }

  private void readMessage(FieldReader reader) throws IOException {
    int outer = in.pushLimit(in.readRawVarint32());
    readFields(reader);
    in.popLimit(outer);
  }

  private void watchField(int tag) throws IOException {
    switch (WireFormat.getTagFieldNumber(tag)) {
      case WatchResponse.EVENTS_FIELD_NUMBER -> readMessage(Skimmed::eventField);
      case WatchResponse.CANCELED_FIELD_NUMBER -> canceled = in.readBool();
      default -> in.skipField(tag);
    }
  }

  private void eventField(int tag) throws IOException {
    switch (WireFormat.getTagFieldNumber(tag)) {
      case Event.KV_FIELD_NUMBER -> readMessage(Skimmed::entryField);
      case Event.PREV_KV_FIELD_NUMBER -> readMessage(Skimmed::valueField);
      default -> in.skipField(tag);
    }
  }

  private void entryField(int tag) throws IOException {
    if (WireFormat.getTagFieldNumber(tag) != KeyValue.MOD_REVISION_FIELD_NUMBER) {
      valueField(tag);
      return;
    }
    long revision = in.readInt64();
    if (entries++ == 0) {
      firstRevision = revision;
    }
    ascending &= revision > lastRevision;
    lastRevision = revision;
    revisionSum += revision;
  }

  private void valueField(int tag) throws IOException {
    if (WireFormat.getTagFieldNumber(tag) == KeyValue.VALUE_FIELD_NUMBER) {
      int length = in.readRawVarint32();
      in.skipRawBytes(length);
      valueBytes += length;
    } else {
      in.skipField(tag);
    }
  }
}
