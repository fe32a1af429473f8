package raftkv.boot;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeFailure;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StreamHeap;
import raftkv.ports.Transport;
import raftkv.ports.Worker;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;

/** What a node runs on: a real machine, or a simulated one. */
public interface Platform {
  /** The kinds of blocking work. Each needs a worker of its own. */
  enum Job {
    /** Writes and forces the log. */
    DISK,
    /** Prepares and deletes log segments, and writes small files. */
    FILE,
    /** Reads log entries that have left the cache. */
    LOG_READ,
    /** Reads values for apply, the scrub and repairs. */
    LOAD,
    /** Reads values for clients, and helps the other workers with theirs. A pool. */
    FETCH,
    /** Runs and serializes the reads that are too large for a turn. */
    READ,
    /** Writes and reads snapshots. */
    SNAPSHOT
  }

  /**
   * The loop, workers and links of one phase. Each repair of the log has a host of its own, and the
   * node gets the last one.
   */
  interface Host {
    EventLoop loop();

    Transport transport();

    /** The same worker each time. */
    Worker worker(Job job);

    /**
     * The heap that the clients' connections, calls and watches take. Called often, on the loop.
     */
    default long connectionHeapBytes() {
      return 0;
    }

    /** The heap that watches share with the host's long-lived calls. */
    default StreamHeap streamHeap() {
      return new StreamHeap();
    }

    /** The log is being repaired. Clients are to get the responses of this layer meanwhile. */
    void repairs(DamagedLog log, RequestLayer layer);

    /** The repair is over, and this host is no longer needed. */
    void close();

    /** The node is ready, and does nothing until it is {@linkplain Node#start started}. */
    void opened(Node node, DurableState found);
  }

  /** The node's data directory, which is open and locked. */
  DataDirectory directory();

  /** Creates an empty state machine. */
  KvStateMachine newMachine();

  /**
   * Creates a host.
   *
   * @param lastIndex the end of the log that the machine is about to apply
   */
  Host newHost(KvStateMachine machine, Incarnation incarnation, long lastIndex);

  /**
   * Runs the next step of the start, which blocks on the disk. Called on a host's loop. The step
   * throws what {@link Node#open} throws.
   */
  void resume(Runnable step);

  /** For election timeouts and new identities. */
  RandomGenerator random();

  /**
   * The directory was read, and the machine has the state of its newest snapshot.
   *
   * @throws RuntimeException to refuse the start, if the data does not fit the options
   */
  void recovered(
      RecoveredLog log,
      DurableState found,
      @Nullable SnapshotFile snapshot,
      KvStateMachine machine);

  /** Logs a warning. Called on any thread. */
  void warn(String line);

  /** Ends the process. Called once, on any thread, when the running node cannot continue. */
  void fail(NodeFailure failure);

  Instrumentation instrumentation();
}
