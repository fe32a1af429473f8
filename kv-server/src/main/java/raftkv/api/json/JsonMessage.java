package raftkv.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Content;

/**
 * One response as a line of JSON. It stays in wire format, whose size the outbound budget has
 * reserved, and is printed as the client reads. It must be measured before it is sent.
 */
final class JsonMessage implements Content {

  private static final int MEASURE_STEP_BYTES = 4 << 10;

  private final Descriptor type;
  private final ByteBuf wire;
  private final String prefix;
  private final String suffix;
  private @Nullable JsonPrinter printer;
  private long length;

  /** Takes ownership of the buffer. A message of a stream is wrapped as a "result". */
  JsonMessage(Descriptor type, ByteBuf wire, boolean inStream) {
    this.type = type;
    this.wire = wire;
    this.prefix = inStream ? "{\"result\":" : "";
    this.suffix = inStream ? "}\n" : "\n";
  }

  int wireBytes() {
    return wire.readableBytes();
  }

  /** Prints the message once, only to learn its length. Runs on any thread. */
  void measure() {
    ByteBuf scratch = Unpooled.buffer();
    try {
      JsonPrinter trial = new JsonPrinter(type, wire.duplicate(), scratch);
      length = (long) prefix.length() + suffix.length();
      for (boolean done = false; !done; scratch.clear()) {
        done = trial.print(scratch, MEASURE_STEP_BYTES);
        length += scratch.readableBytes();
      }
    } finally {
      scratch.release();
    }
  }

  @Override
  public long length() {
    return length;
  }

  @Override
  public boolean writeTo(ByteBuf out, int limit) {
    if (printer == null) {
      out.writeCharSequence(prefix, StandardCharsets.US_ASCII);
      printer = new JsonPrinter(type, wire, out);
    }
    boolean done = printer.print(out, limit);
    if (done) {
      out.writeCharSequence(suffix, StandardCharsets.US_ASCII);
    }
    return done;
  }

  @Override
  public void release() {
    wire.release();
  }
}
