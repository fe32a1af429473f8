package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;

/**
 * A disk that, while it is told to, refuses every call that needs space or descriptors once. A
 * write fails after three quarters of its sectors, as on a full file system with copy on write.
 * Forces succeed.
 */
public final class ShortageDisk implements Disk {
  private static final int SECTOR = 512;

  private final Disk disk;
  private final Set<String> refused = new HashSet<>();
  private boolean scarce;

  public ShortageDisk(Disk disk) {
    this.disk = disk;
  }

  /** Wraps only the first disk; later ones are returned as they are. */
  public static UnaryOperator<Disk> first() {
    boolean[] taken = {false};
    return disk -> {
      Disk given = taken[0] ? disk : new ShortageDisk(disk);
      taken[0] = true;
      return given;
    };
  }

  /** Begins or ends the shortage. */
  public void isScarce(boolean now) {
    scarce = now;
  }

  private boolean refuses(String call) {
    return scarce && refused.add(call);
  }

  @Override
  public List<String> list() throws IOException {
    return disk.list();
  }

  @Override
  public boolean exists(String name) throws IOException {
    return disk.exists(name);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    if (refuses("create " + name)) {
      throw new IOException("Too many open files in system");
    }
    return new Scarce(name, disk.create(name));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    if (refuses("open " + name)) {
      throw new IOException("Too many open files");
    }
    return new Scarce(name, disk.open(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    if (refuses("rename " + from)) {
      throw new IOException("Disk quota exceeded");
    }
    disk.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    if (refuses("delete " + name)) {
      throw new IOException("No space left on device");
    }
    disk.delete(name);
  }

  @Override
  public void forceDirectory() throws DirectoryNotForced {
    disk.forceDirectory();
  }

  @Override
  public @Nullable Lock tryLock(String name) throws IOException {
    return disk.tryLock(name);
  }

  @Override
  public long volumeBytes() {
    return disk.volumeBytes();
  }

  @Override
  public long freeSpaceBytes() {
    return disk.freeSpaceBytes();
  }

  @Override
  public String describe(String name) {
    return disk.describe(name);
  }

  private final class Scarce implements DiskFile {
    private final String name;
    private final DiskFile file;

    Scarce(String name, DiskFile file) {
      this.name = name;
      this.file = file;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      if (!refuses("write " + name + " " + offset)) {
        file.write(buffers, offset);
        return;
      }
      ByteBuffer first = buffers[0];
      first.limit(first.position() + first.remaining() / 4 * 3 / SECTOR * SECTOR);
      file.write(new ByteBuffer[] {first}, offset);
      throw new IOException("No space left on device");
    }

    @Override
    public int read(ByteBuffer target, long offset) throws IOException {
      return file.read(target, offset);
    }

    @Override
    public void force() throws IOException {
      file.force();
    }

    @Override
    public long sizeBytes() throws IOException {
      return file.sizeBytes();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
