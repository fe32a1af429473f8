package raftkv.ports;

import java.io.IOException;
import java.nio.ByteBuffer;
import raftkv.errors.Shortage;

/** An open file of a {@link Disk}, used by one thread at a time. */
public interface DiskFile extends AutoCloseable {
  /**
   * Writes the remaining bytes of all buffers, one buffer after the other, beginning at the offset.
   * Extends the file if necessary. The bytes are durable only after {@link #force}. A failed call
   * may have written a part of them; it may be repeated if the cause was a {@link Shortage}.
   */
  void write(ByteBuffer[] buffers, long offset) throws IOException;

  /**
   * Reads from the offset until the buffer is full or the file ends.
   *
   * @return the number of bytes read; 0 at or after the end of the file
   */
  int read(ByteBuffer target, long offset) throws IOException;

  /**
   * Makes the contents and the size durable, but not the name. After a failed force the file must
   * not be used any more.
   */
  void force() throws IOException;

  long sizeBytes() throws IOException;

  /** Closes the file without a force. */
  @Override
  void close() throws IOException;
}
