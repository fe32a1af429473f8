package raftkv.storage.values;

import java.util.function.IntSupplier;
import raftkv.ports.Disk;
import raftkv.ports.DiskBudget;

/** Collects the sizes of a {@link DiskBudget} from the threads that know them. Thread-safe. */
public final class SpaceMeter {
  private static final long UNKNOWN = -1;

  private final Disk disk;
  private final IntSupplier fileBytes;
  private volatile long lastFreeBytes = Long.MAX_VALUE;
  private volatile long volumeBytes;
  private volatile long checkpointBytes = UNKNOWN;
  private volatile long valueBytes;
  private volatile long maxSessionBytes;
  private volatile long storedBytes;
  private volatile long segmentBytes;
  private volatile long inUseBytes;
  private volatile long preparingBytes;

  SpaceMeter(Disk disk, IntSupplier fileBytes) {
    this.disk = disk;
    this.fileBytes = fileBytes;
  }

  /** The budget with the present free space. Blocks. */
  public DiskBudget measure() {
    volumeBytes = disk.volumeBytes();
    return budget(disk.freeSpaceBytes());
  }

  /**
   * Measures the budget for writes, which {@link #last} then returns. What a running checkpoint has
   * taken from the reserve still counts as free, or each checkpoint would make the disk look full.
   */
  public DiskBudget refresh() {
    lastFreeBytes = measure().freeBytes() + inUseBytes;
    return last();
  }

  /** The budget with the free space of the last {@link #refresh}. Does not block. */
  public DiskBudget last() {
    return budget(lastFreeBytes);
  }

  private DiskBudget budget(long freeBytes) {
    long next = knowsState() ? checkpointBytes : storedBytes;
    long margin = DiskBudget.margin(volumeBytes, next + valueBytes, maxSessionBytes, segmentBytes);
    return new DiskBudget(freeBytes, margin, next, storedBytes, segmentBytes, fileBytes.getAsInt());
  }

  /** False until the log is replayed. The stored checkpoint stands in for the next meanwhile. */
  public boolean knowsState() {
    return checkpointBytes != UNKNOWN;
  }

  public void setCheckpointBytes(long bytes, long valueBytes, long maxSessionBytes) {
    this.valueBytes = valueBytes;
    this.maxSessionBytes = maxSessionBytes;
    checkpointBytes = bytes;
  }

  public void setStoredBytes(long bytes) {
    storedBytes = bytes;
  }

  public void setSegmentBytes(long bytes) {
    segmentBytes = bytes;
  }

  /** The size of the segment that is being prepared, whose space may still look free; else 0. */
  long preparingBytes() {
    return preparingBytes;
  }

  public void setPreparingBytes(long bytes) {
    preparingBytes = bytes;
  }

  /** Sets the part of the reserve that the running checkpoint has written so far. */
  public void setInUseBytes(long bytes) {
    inUseBytes = bytes;
  }
}
