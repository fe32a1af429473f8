package raftkv.server.runtime;

import java.io.IOException;
import java.util.function.Predicate;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.DurationHistogram;
import raftkv.ports.ForwardingDisk;

/** Measures how long the disk takes to make the contents of a file durable. */
public final class MeasuredDisk extends ForwardingDisk {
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
    super(disk);
    this.forces = forces;
    this.otherForces = otherForces;
    this.isWal = isWal;
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return new MeasuredFile(super.create(name), isWal.test(name));
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new MeasuredFile(super.open(name), isWal.test(name));
  }

  private final class MeasuredFile extends ForwardingFile {
    private final boolean inWal;

    MeasuredFile(DiskFile file, boolean inWal) {
      super(file);
      this.inWal = inWal;
    }

    @Override
    public void force() throws IOException {
      long begun = System.nanoTime();
      super.force();
      long nanos = System.nanoTime() - begun;
      forces.record(nanos);
      if (!inWal) {
        otherForces.record(nanos);
      }
    }
  }
}
