package raftkv.net.inbound;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/** A request's bytes. For a stream of unknown length, protobuf would allocate 4 KiB per request. */
public final class WireRequest extends ByteArrayInputStream implements KnownLength {
  public WireRequest(byte[] bytes) {
    super(bytes);
  }
}
