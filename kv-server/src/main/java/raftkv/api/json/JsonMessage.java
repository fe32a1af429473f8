package raftkv.api.json;

import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Content;

/**
 * One response as a line of JSON. It stays in wire format, whose size the outbound budget has
 * reserved, and is printed as the client reads. It must be measured before it is sent. A small
 * unary response keeps the text from then, since a connection has only one of those.
 */
final class JsonMessage implements Content {

  private static final int MEASURE_STEP_BYTES = 4 << 10;

  /** Room for the field names of a typical response, besides its values. */
  private static final int NAMES_BYTES = 256;

  private final Descriptor type;
  private final ByteBuf wire;
  private final boolean inStream;
  private final String prefix;
  private final String suffix;
  private @Nullable JsonPrinter printer;
  private @Nullable ByteBuf printed;
  private long length;

  /** Takes ownership of the buffer. A message of a stream is wrapped as a "result". */
  JsonMessage(Descriptor type, ByteBuf wire, boolean inStream) {
    this.type = type;
    this.wire = wire;
    this.inStream = inStream;
    this.prefix = inStream ? "{\"result\":" : "";
    this.suffix = inStream ? "}\n" : "\n";
  }

  int wireBytes() {
    return wire.readableBytes();
  }

  /** Prints the message to learn its length. Runs on any thread. */
  void measure() {
    ByteBuf scratch = Unpooled.buffer(NAMES_BYTES + 2 * Math.min(wireBytes(), MEASURE_STEP_BYTES));
    try {
      JsonPrinter trial = new JsonPrinter(type, wire, scratch);
      boolean done = trial.print(scratch, MEASURE_STEP_BYTES);
      length = (long) prefix.length() + scratch.readableBytes() + suffix.length();
      if (done && !inStream) {
        printed = scratch.retain();
      }
      while (!done) {
        done = trial.print(scratch.clear(), MEASURE_STEP_BYTES);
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
    if (printed != null) {
      out.writeBytes(printed).writeCharSequence(suffix, StandardCharsets.US_ASCII);
      return true;
    }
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
    if (printed != null) {
      printed.release();
    }
  }
}
