package raftkv.ports;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * The replicated limits and the history, from level 3 on, as far as a node acts on them. Used on
 * the loop, and valid until the next entry is applied.
 */
public interface LimitBook {
  /** Dropping less history would not save a disk, and would cancel watches. Part of level 3. */
  long MIN_BYTES_ON_FULL_DISK = 32L << 20;

  /** The history that a full disk keeps: {@link #MIN_BYTES_ON_FULL_DISK}, unless scaled down. */
  long floorBytes();

  /** The heap that a member reported last; 0 if it never did. */
  long heapOf(NodeId member);

  /** The smallest reported heap; {@link Long#MAX_VALUE} before the first report. */
  long smallestHeap();

  /** Whether the live data exceeds the quota that an operator has set. */
  boolean exceedsQuota();

  /** How long history is kept. */
  long historyNanos();

  /** The oldest revision that can be read. */
  long oldestRevision();

  /** The revision of the newest change. */
  long newestRevision();

  /** The size of the newest revision in the history, with the values that it replaced. */
  long newestBytes();

  /** An upper bound for the size of the history in a snapshot. */
  long historyBytes();

  /** The same for the rest of the state: keys, values, leases and sessions. */
  long bytesWithoutHistory();

  /** The heap that the history takes. */
  long historyHeapBytes();

  /** The oldest revision that remains if history is cut to a total size and a size on the heap. */
  long oldestWithin(long totalBytes, long heapBytes);

  /** Lowers the revision of a trim, if it would drop too many deletes for one turn. */
  long oneTrimTowards(long oldestRevision);

  /** This node's encoded table of the deletes that history has dropped, or null if it is empty. */
  @Nullable Bytes droppedDeletes();

  /**
   * Adds such a table from a file or a peer, and returns whether this node's covers more now.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  boolean mergeDroppedDeletes(Bytes table);

  /** The command that records a member's heap. */
  Bytes reportCommand(NodeId member, long heapBytes);

  /** The command that drops the history before a revision. */
  Bytes trimCommand(long oldestRevision);
}
