package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskFile;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;

/**
 * Reads the files of one directory with direct I/O, which bypasses the page cache. Thread-safe.
 *
 * <p>A file system may reject direct I/O when a file is opened, or only when it is read. That must
 * not look like damage. So until one direct read has succeeded, a failure is checked by an ordinary
 * read: if that works, direct I/O is unavailable, and all later reads are ordinary ones.
 */
final class DirectReads {
  private static final int BUFFER_BYTES = 256 << 10;

  /** A multiple of the sector size of common devices. */
  private static final int MIN_BLOCK_BYTES = 4 << 10;

  /** With larger blocks, a scrub of small values would read far more than its budget. */
  private static final int MAX_BLOCK_BYTES = 64 << 10;

  /** Opens a file for direct reads. */
  interface Opener {
    FileChannel open(Path file) throws IOException;
  }

  private final Path directory;
  private final Opener opener;
  private volatile @Nullable String whyUnavailable;

  // Guarded by this. All reads share one buffer, because only a collection frees direct memory.
  private @Nullable ByteBuffer buffer;
  private int blockBytes;
  private boolean hasWorked;

  DirectReads(Path directory) {
    this(directory, file -> FileChannel.open(file, StandardOpenOption.READ, directOption()));
  }

  DirectReads(Path directory, Opener opener) {
    this.directory = directory;
    this.opener = opener;
  }

  /** Why reads use the page cache after all; null unless an attempt has shown that. */
  @Nullable String whyUnavailable() {
    return whyUnavailable;
  }

  /** Opens a file for reading only. */
  synchronized DiskFile open(Path file) throws IOException {
    if (whyUnavailable != null) {
      return openCached(file);
    }
    try {
      if (!hasWorked) {
        try (FileChannel trial = opener.open(file)) {
          read(trial, ByteBuffer.allocate(1), 0);
        }
        hasWorked = true;
      }
      return new DirectFile(opener.open(file));
    } catch (UnsupportedOperationException unsupported) {
      return fallBack(file, String.valueOf(unsupported.getMessage()));
    } catch (IOException failure) {
      if (hasWorked || Shortages.of(failure) != null) {
        throw failure;
      }
      return fallBack(file, IoCause.of(failure));
    }
  }

  /** Throws if the file is at fault, for example because it is missing. */
  private DiskFile fallBack(Path file, String cause) throws IOException {
    try (DiskFile trial = openCached(file)) {
      trial.read(ByteBuffer.allocate(1), 0);
    }
    whyUnavailable = cause;
    return openCached(file);
  }

  private static DiskFile openCached(Path file) throws IOException {
    return new ChannelFile(FileChannel.open(file, StandardOpenOption.READ));
  }

  /** Direct I/O needs whole blocks, at aligned positions of both the file and the memory. */
  private synchronized int read(FileChannel channel, ByteBuffer target, long offset)
      throws IOException {
    ByteBuffer blocks = buffer();
    int begin = target.position();
    boolean isAtEnd = false;
    while (target.hasRemaining() && !isAtEnd) {
      long position = offset + target.position() - begin;
      int skipped = (int) (position % blockBytes);
      int needed = (int) Math.min(BUFFER_BYTES, (long) skipped + target.remaining());
      blocks.clear().limit((needed + blockBytes - 1) / blockBytes * blockBytes);
      int count = channel.read(blocks, position - skipped);
      isAtEnd = count < needed;
      if (count > skipped) {
        target.put(blocks.slice(skipped, Math.min(count, needed) - skipped));
      }
    }
    return target.position() - begin;
  }

  private ByteBuffer buffer() {
    if (buffer == null) {
      blockBytes = blockBytes();
      buffer = ByteBuffer.allocateDirect(BUFFER_BYTES + blockBytes).alignedSlice(blockBytes);
    }
    return buffer;
  }

  private int blockBytes() {
    long bytes;
    try {
      bytes = Math.max(MIN_BLOCK_BYTES, Files.getFileStore(directory).getBlockSize());
    } catch (IOException noTableOfMounts) {
      return MIN_BLOCK_BYTES;
    }
    if (bytes > MAX_BLOCK_BYTES || Long.bitCount(bytes) != 1) {
      throw new UnsupportedOperationException("the file system's block size is " + bytes);
    }
    return (int) bytes;
  }

  /** Found by name, because the compiler warns about every class of {@code jdk.unsupported}. */
  private static OpenOption directOption() {
    if (FileDisk.WINDOWS) {
      // Opening a file that way leaves a handle open, and the file can then not be deleted.
      throw new UnsupportedOperationException("it is not used on Windows");
    }
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException missing) {
      throw new UnsupportedOperationException("this Java runtime does not support it", missing);
    }
  }

  private final class DirectFile implements DiskFile {
    private final FileChannel channel;

    DirectFile(FileChannel channel) {
      this.channel = channel;
    }

    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      return DirectReads.this.read(channel, target, offset);
    }

    @Override
    public long sizeBytes() throws IOException {
      return channel.size();
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      throw new IOException("the file is opened read-only");
    }

    @Override
    public void force() {
      // Nothing was written.
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
