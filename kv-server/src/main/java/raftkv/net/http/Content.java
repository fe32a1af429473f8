package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/** Bytes of a response, which can be produced piece by piece as the client reads them. */
public interface Content {

  /** The total number of bytes. */
  long length();

  /**
   * Appends the next bytes, and stops soon after the buffer holds {@code limit} bytes.
   *
   * @return whether everything is written
   */
  boolean writeTo(ByteBuf out, int limit);

  /** Frees the memory behind it. Called once, whether or not it was written. */
  default void release() {}

  /** A short text in UTF-8. */
  static Content of(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return new Content() {
      @Override
      public long length() {
        return bytes.length;
      }

      @Override
      public boolean writeTo(ByteBuf out, int limit) {
        out.writeBytes(bytes);
        return true;
      }
    };
  }
}
