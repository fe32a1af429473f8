package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;

/**
 * A read-only directory: files are opened for reading, no lock is taken, and every call that would
 * change something fails.
 */
public final class ReadOnlyDisk implements Disk {
  private final Path directory;
  private final IntConsumer onRead;
  private final Function<Path, String> names;

  /** Creates the disk; the directory need not exist. */
  public ReadOnlyDisk(Path directory) {
    this(directory, bytes -> {}, Path::toString);
  }

  /** Also reports the size of each read, and gives files other names in messages. */
  public ReadOnlyDisk(Path directory, IntConsumer onRead, Function<Path, String> names) {
    this.names = names;
    this.onRead = onRead;
    this.directory = directory.toAbsolutePath().normalize();
  }

  @Override
  public List<String> list() throws IOException {
    return FileDisk.regularFiles(directory);
  }

  @Override
  public boolean exists(String name) throws IOException {
    return FileDisk.attributes(directory.resolve(name)) != null;
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new ReadOnlyFile(
        FileChannel.open(directory.resolve(name), StandardOpenOption.READ), onRead);
  }

  @Override
  public String describe(String name) {
    return names.apply(directory.resolve(name));
  }

  @Override
  public long freeSpaceBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public DiskFile create(String name) throws IOException {
    throw refused();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    throw refused();
  }

  @Override
  public void delete(String name) throws IOException {
    throw refused();
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    throw new DirectoryNotForced(refused());
  }

  @Override
  public @Nullable Lock tryLock(String name) throws IOException {
    throw refused();
  }

  private static IOException refused() {
    return new IOException("the directory is opened read-only");
  }

  private record ReadOnlyFile(FileChannel channel, IntConsumer onRead) implements DiskFile {
    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      int count = ChannelFile.readFully(channel, target, offset);
      onRead.accept(count);
      return count;
    }

    @Override
    public long sizeBytes() throws IOException {
      return channel.size();
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      throw refused();
    }

    @Override
    public void force() throws IOException {
      throw refused();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
