package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.ForwardingDisk;

/**
 * A disk that, while it is told to, refuses every call that needs space or descriptors once. A
 * write fails after three quarters of its sectors, as on a full file system with copy on write.
 * Forces succeed.
 */
public final class ShortageDisk extends ForwardingDisk {
  private static final int SECTOR = 512;

  private final Set<String> refused = new HashSet<>();
  private boolean scarce;

  public ShortageDisk(Disk disk) {
    super(disk);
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
  public DiskFile create(String name) throws IOException {
    if (refuses("create " + name)) {
      throw new IOException("Too many open files in system");
    }
    return new Scarce(name, super.create(name));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    if (refuses("open " + name)) {
      throw new IOException("Too many open files");
    }
    return new Scarce(name, super.open(name));
  }

  @Override
  public DiskFile openDirect(String name) throws IOException {
    return open(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    if (refuses("rename " + from)) {
      throw new IOException("Disk quota exceeded");
    }
    super.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
    if (refuses("delete " + name)) {
      throw new IOException("No space left on device");
    }
    super.delete(name);
  }

  private final class Scarce extends ForwardingFile {
    private final String name;

    Scarce(String name, DiskFile file) {
      super(file);
      this.name = name;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      if (!refuses("write " + name + " " + offset)) {
        super.write(buffers, offset);
        return;
      }
      ByteBuffer first = buffers[0];
      first.limit(first.position() + first.remaining() / 4 * 3 / SECTOR * SECTOR);
      super.write(new ByteBuffer[] {first}, offset);
      throw new IOException("No space left on device");
    }
  }
}
