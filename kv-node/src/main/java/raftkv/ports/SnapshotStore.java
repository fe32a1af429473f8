package raftkv.ports;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;

/**
 * The node's snapshots on disk. The newest two are kept. A file is replaced by a peer's snapshot
 * that repairs a replica, or by a checkpoint of the same state whose values have moved. The
 * implementation finds the newest valid snapshot at start. All methods are called on the loop and
 * do not block: a worker does the work.
 *
 * <p>A snapshot is reported as durable after its file and its name are forced (safety rule 8.1).
 */
public interface SnapshotStore {
  /** The newest snapshot, or null. It goes back to an older one if a read finds damage. */
  @Nullable SnapshotFile newest();

  /**
   * The size of the newest snapshot on this disk, without values in other files; 0 if there is
   * none.
   */
  long newestStoredBytes();

  /** The snapshot from which the node would start if the newest were damaged, or null. */
  @Nullable SnapshotFile previous();

  /**
   * Writes a snapshot, reads it back and compares the hash, then gives the file its final name.
   * Only one snapshot is saved at a time.
   *
   * @param term the term of the entry at the captured index
   * @param done called exactly once, on any thread
   */
  void save(StateCapture capture, long term, Consumer<Saved> done);

  /** The number of snapshots that were found damaged or missing since this store was opened. */
  long damagedCount();

  /** Lets the save under way continue without pauses, because writes wait for it. */
  void hurry();

  /**
   * Ends the save under way before its next step. It still reports an outcome, which is {@link
   * Saved.Abandoned} unless the present step is its last.
   */
  void abandon();

  /** How far the work in progress has got. */
  Progress progress();

  /** Deletes the older snapshot, and the value files that nothing refers to any more. */
  void trim();

  /**
   * Opens a snapshot for sending. The file is kept until the source is closed, unless a peer's
   * snapshot replaces it; then the source may end early.
   */
  SnapshotSource open(SnapshotFile file);

  /** As {@link #open}, but without the state's secrets. It must be read in order. */
  SnapshotSource openBackup(SnapshotFile file);

  /**
   * Begins to receive a snapshot from a peer. Abandons an earlier one that is not finished.
   *
   * @param present this node's state, whose values on disk need not be stored again
   */
  Incoming receive(SnapshotFile offered, @Nullable StateCapture present);

  /**
   * Builds the state of a stored snapshot, which becomes the live state. Exactly one of the
   * callbacks is called, on any thread.
   */
  void load(SnapshotFile file, Consumer<StateImage> loaded, Consumer<StorageFailure> failed);

  /**
   * Begins to read and verify all stored snapshots, newest first. The caller continues it to its
   * end.
   *
   * @param values is told, on the worker, of each value that a checkpoint refers to
   */
  Scan scan(Consumer<StoredValue> values);

  /** A pass over the stored snapshots. Like a transfer, it quarantines those that are damaged. */
  interface Scan {
    /** The approximate number of bytes that a step reads. */
    int STEP_BYTES = 512 << 10;

    /** Does one step, and then calls back on any thread. */
    void next(Consumer<Boolean> hasMore);
  }

  /** The approximate bytes that each kind of work has handled; 0 if none of that kind runs. */
  record Progress(long savedBytes, long receivedBytes, long loadedBytes) {
    public static final Progress NONE = new Progress(0, 0, 0);

    /** The larger amount of each kind. */
    public Progress max(Progress other) {
      return new Progress(
          Math.max(savedBytes, other.savedBytes),
          Math.max(receivedBytes, other.receivedBytes),
          Math.max(loadedBytes, other.loadedBytes));
    }
  }

  /** The outcome of {@link #save}. */
  sealed interface Saved {
    /** The snapshot is durable. */
    record Durable(SnapshotFile file) implements Saved {}

    /** A shortage prevented it. No file is left. */
    record RanOut(Shortage shortage) implements Saved {}

    /** The caller has abandoned it. No file is left, except values that the state now uses. */
    record Abandoned() implements Saved {}

    /** The file's hash differs from the state machine's, so this replica may be wrong. */
    record Differs(StateHash expected, StateHash written) implements Saved {}

    /** A write or force failed, and the node must end. */
    record Failed(StorageFailure failure) implements Saved {}
  }

  /** A snapshot that is being received from a peer. */
  interface Incoming {
    /**
     * Reports, on any thread, whether the snapshot can be received. Called before the first piece.
     *
     * @param refused called instead of {@code admitted}, or later as soon as a piece or the whole
     *     file is refused, and then before {@link #finish} reports it
     */
    void whenAdmitted(Runnable admitted, Consumer<Received.Refused> refused);

    /** Writes the next piece of the file. {@code next} runs on any thread when it is written. */
    void take(Bytes piece, Runnable next);

    /** Verifies the complete file, forces it and gives it its final name. */
    void finish(Consumer<Received> done);

    /** Deletes the unfinished file. */
    void abandon();
  }

  /** The outcome of an {@link Incoming} snapshot. */
  sealed interface Received {
    /** The snapshot is verified and durable. */
    record Durable(SnapshotFile file) implements Received {}

    /**
     * The file is damaged or not the one offered, or there is no space for it. No file is left.
     *
     * @param missingBytes the disk space that is missing; 0 for any other reason
     */
    record Refused(String reason, long missingBytes) implements Received {
      public Refused(String reason) {
        this(reason, 0);
      }
    }

    /**
     * A write or force failed, or an older snapshot that a restart would prefer could not be
     * deleted. The node must end, and the fence stays.
     */
    record Failed(StorageFailure failure) implements Received {}
  }
}
