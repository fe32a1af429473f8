package raftkv.storage;

import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;

/**
 * What {@link CrashSearch} crashes: a scripted run on a disk, and what it has promised so far.
 *
 * @param <F> what a start finds, without the parts that may differ between two starts from one disk
 */
public interface CrashSubject<F> {
  /** When the other workers run. */
  enum Timing {
    /** Between two groups of writes. */
    BETWEEN_WRITES,
    /** While one worker's writes are not yet forced. */
    DURING_WRITES
  }

  /** Runs the script to its end. */
  void live(Disk disk);

  /**
   * Runs a task of another worker before that call of the disk.
   *
   * @return whether there was a task
   */
  boolean maybeWorkBefore(String call);

  /**
   * Starts from a disk, as a node does.
   *
   * @throws StorageFailure if it is refused
   */
  Started<F> start(Disk disk);

  /**
   * Compares what a start has found with what was promised so far; returns the contradiction, or
   * null.
   */
  @Nullable String objection(F found);

  /** Whether two starts in a row from the same disk may find these. */
  boolean isSame(F first, F second);

  /** A node that has started. */
  interface Started<F> {
    /** What it has found. */
    F found();

    /** Makes one more promise; returns what the next start must find. */
    F appendMore();
  }
}
