package raftkv.server.runtime;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.DurationHistogram;

/** Measures how long the disk takes to make the contents of a file durable. */
public final class MeasuredDisk implements Disk {
  private final Disk disk;
  private final DurationHistogram forces;
  private final DurationHistogram otherForces;
  private final Predicate<String> isWal;

  /**
   * Passes each call on to the disk.
   *
   * @param forces gets the duration of every fsync of a file
   * @param otherForces gets those of the files that {@code isWal} rejects
   */
  public MeasuredDisk(
      Disk disk, DurationHistogram forces, DurationHistogram otherForces, Predicate<String> isWal) {
    this.disk = disk;
    this.forces = forces;
    this.otherForces = otherForces;
    this.isWal = isWal;
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return new MeasuredFile(disk.create(name), isWal.test(name));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new MeasuredFile(disk.open(name), isWal.test(name));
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

  private final class MeasuredFile implements DiskFile {
    private final DiskFile file;
    private final boolean inWal;

    MeasuredFile(DiskFile file, boolean inWal) {
      this.file = file;
      this.inWal = inWal;
    }

    @Override
    public void force() throws IOException {
      long begun = System.nanoTime();
      file.force();
      long nanos = System.nanoTime() - begun;
      forces.record(nanos);
      if (!inWal) {
        otherForces.record(nanos);
      }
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
    public long sizeBytes() throws IOException {
      return file.sizeBytes();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
