package raftkv.monitoring.health;

import java.util.function.LongSupplier;

/** What a node reports about itself beyond the state of its event loop. Thread-safe. */
public final class LocalFacts {
  private final String monitoringUrl;
  private final LongSupplier disk;
  private final LongSupplier nanos;
  private final LongSupplier wallMillis;
  private final BackupTracker backups;
  private volatile long freeDiskBytes;
  private volatile boolean isClientPortClosed;
  private volatile boolean watchesExceedHeap;

  /**
   * Measures the disk for the first time.
   *
   * @param monitoringUrl empty without a monitoring port
   * @param disk returns the free space, and may block
   */
  public LocalFacts(
      String monitoringUrl, LongSupplier disk, LongSupplier nanos, LongSupplier wallMillis) {
    this.monitoringUrl = monitoringUrl;
    this.disk = disk;
    this.nanos = nanos;
    this.wallMillis = wallMillis;
    this.backups = new BackupTracker(wallMillis);
    this.freeDiskBytes = disk.getAsLong();
  }

  public String monitoringUrl() {
    return monitoringUrl;
  }

  /** The free space at the last check, so that the event loop never waits for the disk. */
  public long freeDiskBytes() {
    return freeDiskBytes;
  }

  /** Whether the node has a client port that accepts no connections at present. */
  public boolean isClientPortClosed() {
    return isClientPortClosed;
  }

  public void setClientPortClosed(boolean isClosed) {
    isClientPortClosed = isClosed;
  }

  /** Whether the watches and streams take clearly more heap than the data leaves them. */
  public boolean watchesExceedHeap() {
    return watchesExceedHeap;
  }

  public void setWatchesExceedHeap(boolean exceed) {
    watchesExceedHeap = exceed;
  }

  public BackupTracker backups() {
    return backups;
  }

  void measureDisk() {
    freeDiskBytes = disk.getAsLong();
  }

  long nanos() {
    return nanos.getAsLong();
  }

  public long wallMillis() {
    return wallMillis.getAsLong();
  }
}
