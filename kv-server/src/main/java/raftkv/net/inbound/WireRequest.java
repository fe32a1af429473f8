package raftkv.net.inbound;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A request's bytes. For a stream of unknown length, protobuf would allocate 4 KiB per request. */
public final class WireRequest extends ByteArrayInputStream implements KnownLength {
  public WireRequest(byte[] bytes) {
    super(bytes);
  }

  /** Reads a message that gRPC has received, without an extra copy unless it is compressed. */
  public static byte[] readAll(InputStream message) throws IOException {
    if (!(message instanceof KnownLength)) {
      return message.readAllBytes();
    }
    byte[] bytes = new byte[message.available()];
    message.readNBytes(bytes, 0, bytes.length);
    return bytes;
  }
}
