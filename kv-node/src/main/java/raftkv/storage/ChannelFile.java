package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import raftkv.ports.DiskFile;

/**
 * A file, over a channel. {@code force(false)} is fdatasync: it forces the contents, and only the
 * metadata that reading them needs. A preallocated file needs none, which makes this the cheapest
 * force.
 *
 * <p>An interrupt of the calling thread, even one before the call, closes the channel (safety rule
 * 8.5). The node never interrupts the threads that use this class. If it happens anyway, the call
 * fails like any failed write, and the node ends.
 */
final class ChannelFile implements DiskFile {
  /** pwrite, which needs no seek. Returns the number of bytes written. */
  interface PositionalWrite {
    int at(ByteBuffer source, long position) throws IOException;
  }

  /**
   * Java reads into a heap buffer through a direct buffer of the same size, which each thread
   * keeps; this limits that size.
   */
  private static final int MAX_READ_BYTES = 256 << 10;

  private final FileChannel channel;

  ChannelFile(FileChannel channel) {
    this.channel = channel;
  }

  @Override
  public void write(ByteBuffer[] buffers, long offset) throws IOException {
    writeFully(channel::write, buffers, offset);
  }

  /** Writes all buffers: one call may write only a part. */
  static void writeFully(PositionalWrite write, ByteBuffer[] buffers, long offset)
      throws IOException {
    long position = offset;
    for (ByteBuffer buffer : buffers) {
      while (buffer.hasRemaining()) {
        int count = write.at(buffer, position);
        if (count == 0) {
          throw new IOException("short write: no bytes were written");
        }
        position += count;
      }
    }
  }

  @Override
  public int read(ByteBuffer target, long offset) throws IOException {
    return readFully(channel, target, offset);
  }

  /** Reads until the buffer is full or the file ends. */
  static int readFully(FileChannel channel, ByteBuffer target, long offset) throws IOException {
    int begin = target.position();
    int limit = target.limit();
    int count = 0;
    while (count >= 0 && target.position() < limit) {
      target.limit(Math.min(limit, target.position() + MAX_READ_BYTES));
      count = channel.read(target, offset + target.position() - begin);
    }
    target.limit(limit);
    return target.position() - begin;
  }

  @Override
  public void force() throws IOException {
    channel.force(false);
  }

  @Override
  public long sizeBytes() throws IOException {
    return channel.size();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
