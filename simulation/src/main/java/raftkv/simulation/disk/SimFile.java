package raftkv.simulation.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;

/** The contents of one file: as a reader sees them, and as they are durable. */
public final class SimFile {
  static final int SECTOR = 512;

  /** A completed write that was not forced. */
  private static final class Unforced {
    final long offset;
    final byte[] bytes;

    Unforced(long offset, byte[] bytes) {
      this.offset = offset;
      this.bytes = bytes;
    }
  }

  private byte[] seen = new byte[0];
  private int seenSize;
  private byte[] durable = new byte[0];
  private int durableSize;
  private final List<Unforced> unforced = new ArrayList<>();

  /**
   * Writes that exist in the page cache only, because a force has failed: later forces skip them.
   * Holds the writes after them as well.
   */
  private final List<Unforced> claimed = new ArrayList<>();

  /** Number of writes since the last force, including those under way. */
  private int dirty;

  /** A force has failed in this process, so data may be missing on disk even after later forces. */
  private boolean hasFailedForce;

  /** The range that contains all writes since the last successful force. */
  private long dirtyFrom = Long.MAX_VALUE;

  private long dirtyTo;
  private boolean damaged;

  SimFile() {}

  /** A file with these durable contents. */
  static SimFile holding(byte[] bytes) {
    SimFile file = new SimFile();
    file.durable = bytes;
    file.durableSize = bytes.length;
    file.seeWhatIsDurable();
    return file;
  }

  /** A file with the durable contents of this one. */
  SimFile durableCopy() {
    SimFile copy = new SimFile();
    copy.durable = Arrays.copyOf(durable, durableSize);
    copy.durableSize = durableSize;
    copy.damaged = damaged;
    copy.seeWhatIsDurable();
    return copy;
  }

  /** The contents as a process sees them, to be read only. */
  public ByteBuffer contents() {
    return ByteBuffer.wrap(seen, 0, seenSize);
  }

  /** Whether a range was forced after its last write. */
  public boolean isSynced(long offset, int length) {
    return !isDirty() || offset + length <= dirtyFrom || offset >= dirtyTo;
  }

  /** Whether the simulator has flipped a bit of this file, or lost or misdirected a write. */
  public boolean isDamaged() {
    return damaged;
  }

  void markDamaged() {
    damaged = true;
  }

  // As the process sees the file.

  int sizeBytes() {
    return seenSize;
  }

  int read(ByteBuffer target, long offset) {
    int count = (int) Math.max(0, Math.min(target.remaining(), seenSize - offset));
    if (count > 0) {
      target.put(seen, (int) offset, count);
    }
    return count;
  }

  void see(long offset, byte[] bytes) {
    int end = Math.toIntExact(offset + bytes.length);
    seen = grown(seen, end);
    System.arraycopy(bytes, 0, seen, (int) offset, bytes.length);
    seenSize = Math.max(seenSize, end);
    dirtyFrom = isDirty() ? Math.min(dirtyFrom, offset) : offset;
    dirtyTo = isDirty() ? Math.max(dirtyTo, end) : end;
    dirty++;
  }

  void seeForced() {
    dirty = 0;
  }

  void forceFailed() {
    hasFailedForce = true;
  }

  boolean isDirty() {
    return dirty > 0 || hasFailedForce;
  }

  // What is durable.

  void settleWrite(long offset, byte[] bytes) {
    unforced.add(new Unforced(offset, bytes));
  }

  void settleForce() {
    for (Unforced write : unforced) {
      if (durableSize == 0 && write.offset == 0) {
        durable = write.bytes; // no copy needed: nothing else uses this array
        durableSize = write.bytes.length;
      } else {
        writeDurable(write.offset, write.bytes, 0, write.bytes.length);
      }
    }
    if (!claimed.isEmpty()) {
      claimed.addAll(unforced);
    }
    unforced.clear();
  }

  /** Handles a failed force: later forces do not write its data. */
  void settleFailedForce() {
    claimed.addAll(unforced);
    unforced.clear();
  }

  /** Handles the death of the process: the page cache keeps the completed writes only. */
  void reread() {
    seeWhatIsDurable();
    for (Unforced write : claimed) {
      see(write.offset, write.bytes);
    }
    dirty = 0;
    hasFailedForce = false;
    for (Unforced write : unforced) {
      see(write.offset, write.bytes);
    }
  }

  /**
   * Makes one sector of the last unforced write end in the middle, in the power cut that follows.
   */
  void tearSector(RandomGenerator random) {
    if (unforced.isEmpty() || unforced.getLast().bytes.length == 0) {
      return;
    }
    Unforced last = unforced.getLast();
    byte[] torn = last.bytes.clone();
    int from = (int) Xoshiro256.between(random, 0, torn.length - 1L);
    Arrays.fill(torn, from, Math.min(torn.length, (from / SECTOR + 1) * SECTOR), (byte) 0);
    unforced.set(unforced.size() - 1, new Unforced(last.offset, torn));
    damaged = true;
  }

  /** Handles a power cut: each unforced sector survives or is lost. */
  void losePower(PowerCutLoss loss, RandomGenerator random) {
    for (Unforced write : unforced) {
      int at = 0;
      while (at < write.bytes.length) {
        int length = (int) (SECTOR - (write.offset + at) % SECTOR);
        length = Math.min(length, write.bytes.length - at);
        if (loss.keeps(random)) {
          writeDurable(write.offset + at, write.bytes, at, length);
        }
        at += length;
      }
    }
    unforced.clear();
    claimed.clear();
    dirty = 0;
    hasFailedForce = false;
    seeWhatIsDurable();
  }

  /** Copies the durable contents if they differ: comparing is cheaper than copying. */
  private void seeWhatIsDurable() {
    if (!Arrays.equals(seen, 0, seenSize, durable, 0, durableSize)) {
      seen = Arrays.copyOf(durable, durableSize);
      seenSize = durableSize;
    }
  }

  /** Flips bits of a durable byte, and of its cached copy. */
  void damage(int offset, int mask) {
    damaged = true;
    durable[offset] ^= (byte) mask;
    seen[offset] ^= (byte) mask;
  }

  /** The durable contents, to be read only. */
  ByteBuffer durableBytes() {
    return ByteBuffer.wrap(durable, 0, durableSize).slice();
  }

  private void writeDurable(long offset, byte[] bytes, int from, int length) {
    int end = Math.toIntExact(offset + length);
    durable = grown(durable, end);
    System.arraycopy(bytes, from, durable, (int) offset, length);
    durableSize = Math.max(durableSize, end);
  }

  private static byte[] grown(byte[] array, int size) {
    return size <= array.length ? array : Arrays.copyOf(array, Math.max(size, array.length * 2));
  }
}
