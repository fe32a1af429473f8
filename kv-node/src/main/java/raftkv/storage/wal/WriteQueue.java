package raftkv.storage.wal;

import java.util.ArrayDeque;
import raftkv.raft.Write;

/**
 * Passes writes from the loop to the disk worker. Both threads use it, under its lock. Also counts
 * the unforced bytes, including writes that the disk worker has already taken.
 */
final class WriteQueue {
  private final ArrayDeque<Write> writes = new ArrayDeque<>();

  /** Changed under the lock, read without it. */
  private volatile long unwrittenBytes;

  private boolean drainScheduled;

  /**
   * Adds a write. Called on the loop.
   *
   * @return whether the disk worker must be notified
   */
  synchronized boolean add(Write write) {
    writes.add(write);
    unwrittenBytes += sizeBytes(write);
    boolean tell = !drainScheduled;
    drainScheduled = true;
    return tell;
  }

  /** Moves all writes to the end of the target. Called on the disk worker. */
  synchronized void moveTo(ArrayDeque<Write> target) {
    target.addAll(writes);
    writes.clear();
    drainScheduled = false;
  }

  /** Uncounts a write that is forced. Called on the disk worker. */
  synchronized void forced(Write write) {
    unwrittenBytes -= sizeBytes(write);
  }

  long unwrittenBytes() {
    return unwrittenBytes;
  }

  private static long sizeBytes(Write write) {
    long bytes = RecordHeader.SIZE_BYTES;
    for (int i = 0; i < write.entries().size(); i++) {
      bytes += write.entries().get(i).sizeBytes();
    }
    return bytes;
  }
}
