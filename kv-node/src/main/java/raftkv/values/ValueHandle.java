package raftkv.values;

import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * A large value, which may be in memory, on disk, or both (ADR 59).
 *
 * <pre>
 *   in memory --place--&gt; on disk, cached --evict--&gt; on disk --move--&gt; in another file
 *       ^                                              |
 *       +------------------- repair -------------------+
 * </pre>
 *
 * <p>Placement is local: no hash, result or message depends on it. Thread-safe, but only the loop
 * evicts, so a value that a task of the loop has found in memory stays there during that task.
 */
public final class ValueHandle {
  /** Smaller values stay in the index. Part of level 3, whose limits count values by this size. */
  public static final int MIN_BYTES = 512;

  private final int length;
  private final int checksum;
  private volatile long location;
  private volatile @Nullable Bytes cached;

  /** Wraps a value that is not on disk yet. It keeps the whole array until it is evicted. */
  public ValueHandle(Bytes value) {
    this(ValueLocation.NONE, value.length(), checksumOf(value));
    this.cached = value;
  }

  /** Refers to a value on disk. */
  public ValueHandle(long location, int length, int checksum) {
    this.location = location;
    this.length = length;
    this.checksum = checksum;
  }

  public static int checksumOf(Bytes value) {
    CRC32C crc = new CRC32C();
    crc.update(value.array(), value.offset(), value.length());
    return (int) crc.getValue();
  }

  public int length() {
    return length;
  }

  public int checksum() {
    return checksum;
  }

  /** A {@link ValueLocation}. */
  public long location() {
    return location;
  }

  public @Nullable Bytes cached() {
    return cached;
  }

  /** Returns the value from memory or from this thread's {@link ValueScope}, or null. */
  public @Nullable Bytes find() {
    Bytes value = cached;
    return value == null ? ValueScope.current().find(this) : value;
  }

  /**
   * Returns the value without copying it.
   *
   * @throws ValuesNotLoaded if it is only on disk, and this thread may not wait for the disk
   * @throws ValueUnavailable if reading it fails
   */
  public Bytes view() {
    Bytes value = find();
    if (value == null) {
      throw new ValuesNotLoaded(List.of(this));
    }
    return value;
  }

  /** As {@link #view}, in an array of its own size. Callers must not change it. */
  public byte[] bytes() {
    Bytes value = view();
    return value.length() == value.array().length ? value.array() : value.toByteArray();
  }

  /** Points to a durable copy, unless the location has changed since the caller saw it. */
  public synchronized void move(long from, long to) {
    if (location == from) {
      location = to;
    }
  }

  /** Replaces a damaged copy. The value stays in memory until a checkpoint has stored it again. */
  public synchronized void repair(byte[] value) {
    cached = Bytes.wrap(value);
    location = ValueLocation.NONE;
  }

  void cache(Bytes value) {
    cached = value;
  }

  /** Frees the memory if the value is on disk. Called on the loop. */
  public synchronized void evict() {
    if (location != ValueLocation.NONE) {
      cached = null;
    }
  }
}
