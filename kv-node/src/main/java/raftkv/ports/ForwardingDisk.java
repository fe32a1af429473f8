package raftkv.ports;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;

/** Passes every call on to another disk. A subclass overrides those that it observes or changes. */
public abstract class ForwardingDisk implements Disk {
  private final Disk disk;

  protected ForwardingDisk(Disk disk) {
    this.disk = disk;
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
    return disk.create(name);
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return disk.open(name);
  }

  @Override
  public DiskFile openDirect(String name) throws IOException {
    return disk.openDirect(name);
  }

  @Override
  public @Nullable String directIoProblem() {
    return disk.directIoProblem();
  }

  @Override
  public void rename(String from, String to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(String name) throws IOException {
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
  public long freeSpaceBytes() {
    return disk.freeSpaceBytes();
  }

  @Override
  public long volumeBytes() {
    return disk.volumeBytes();
  }

  @Override
  public String describe(String name) {
    return disk.describe(name);
  }

  /** The same for a file. */
  protected abstract static class ForwardingFile implements DiskFile {
    private final DiskFile file;

    protected ForwardingFile(DiskFile file) {
      this.file = file;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) throws IOException {
      file.write(buffers, offset);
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
