package raftkv.simulation.node;

import raftkv.ports.Fence;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.raft.Write;
import raftkv.state.model.OnlineLimits;

/** Receives the calls to the ports of all nodes. */
public interface PortObserver {
  /** A process started, with the given durable state. */
  void started(NodeId node, DurableState found);

  /** The process ended, even if it had work left. */
  void ended(NodeId node);

  /** The node's volume was replaced by an empty one. */
  void wiped(NodeId node);

  /**
   * A damaged log was restored from the peers.
   *
   * @param asPromised whether the log holds all that the node had promised; otherwise the node
   *     starts with a new identity
   */
  void healed(NodeId node, boolean asPromised);

  /** The newest hard state was lost, so the node starts with a new identity (safety rule 6.3). */
  void hardStateLost(NodeId node);

  /**
   * The node hands a write to the log store. This precedes the messages of the same turn, while
   * {@link #appended} waits for the node's clock.
   */
  void writing(NodeId node, Write write);

  /** A write was handed to the log store. */
  void appended(NodeId node, Write write);

  /**
   * The log store is about to report a write as durable.
   *
   * @param clean whether all of the log on the disk was forced
   */
  void claimedDurable(NodeId node, boolean clean);

  /** The log store reported all writes up to that ticket as durable. */
  void persisted(NodeId node, long ticket);

  /**
   * A snapshot was reported as durable.
   *
   * @param received whether it came from a peer
   * @param clean whether its contents and its name were forced
   */
  void snapshotDurable(NodeId node, SnapshotFile file, boolean received, boolean clean);

  /** All pieces of a peer's snapshot have arrived, so the store may replace the others by it. */
  void snapshotComplete(NodeId node, SnapshotFile file);

  /** The node allowed its log store to delete the log up to that index. */
  void compacted(NodeId node, long throughIndex);

  /** The node raised a fence, because its own state is wrong (safety rule 7.1). */
  void fenced(NodeId node, Fence fence);

  /**
   * The node relies on a file from now on.
   *
   * @param clean whether the file and its name were forced
   */
  void fileDurable(NodeId node, String file, boolean clean);

  /** The node's disk holds no fence any more. */
  void fenceLowered(NodeId node);

  /** The node starts on a volume that has a fence. */
  void fenceFound(NodeId node);

  /** The node's state is wrong from the next applied entry on. */
  void flipped(NodeId node);

  /** The state of a snapshot at that index replaced the node's state. */
  void restored(NodeId node, long index, StateHash hash);

  /** An entry was applied, with the given answer, and the state hash and limits after it. */
  void applied(NodeId node, LogEntry entry, Bytes answer, StateHash hash, OnlineLimits limits);
}
