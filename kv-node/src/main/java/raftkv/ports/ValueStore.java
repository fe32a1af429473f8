package raftkv.ports;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;

/** The values on a node's disk, as the loop sees them. No method blocks. */
public interface ValueStore {
  /** Keeps files from being deleted. */
  interface Pin {
    /** Called once, on any thread. */
    void release();
  }

  /** Keeps every value readable that the state refers to now or later, until it is released. */
  Pin pin();

  /**
   * Wraps a worker so that its tasks can read values from disk. Each task holds a {@link #pin} from
   * its submission to its end, and has to catch {@link ValueUnavailable}.
   */
  Worker reading(Worker worker);

  /** A {@link #reading} worker for the node's own short loads, such as those of apply. */
  Worker loader();

  /** A {@link #reading} pool for watches and point reads. */
  Worker fetcher();

  /** Sets the heap that snapshots may use to read ahead. What exceeds it is freed at once. */
  void limitReadAhead(long heapBytes);

  /**
   * Reads the copy at a location from the device, past all caches. Unlike the other methods it
   * blocks, and is only for tasks of the {@link #loader}.
   *
   * @throws ValueUnavailable after any damage has been reported
   */
  byte[] readDirect(long location, ValueHandle handle);

  /** Why {@link #readDirect} has had to use the page cache, or null. */
  @Nullable String directIoProblem();

  /** Returns a value that a checkpoint has taken to disk and that can be evicted, or null. */
  @Nullable ValueHandle pollStored();

  /** The size of all value files, without the WAL. */
  long fileBytes();

  /** Whether a checkpoint is worth writing only to reclaim space, given the bytes still in use. */
  boolean hasExcess(long liveBytes, boolean diskFull);

  /** Called once the state keeps large values on disk, from where readers may then hold them. */
  void enable();

  /**
   * Sets the size of the next checkpoint, for which disk space is reserved (safety rule 12.8).
   *
   * @param valueBytes see {@link StateMachine#storedValueBytes}
   * @param maxSessionBytes see {@link StateMachine#maxSessionBytes}
   */
  void reserve(long checkpointBytes, long valueBytes, long maxSessionBytes);

  /** The disk's budget. Its free space is up to a second old. */
  DiskBudget budget();

  /** Adds a listener that is told, on any thread, of each read that finds a damaged value. */
  void onDamage(Consumer<ValueHandle> listener);
}
