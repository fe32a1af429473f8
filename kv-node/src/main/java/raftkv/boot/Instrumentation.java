package raftkv.boot;

import raftkv.node.contract.Requests;
import raftkv.node.recovery.LogRestoration;
import raftkv.ports.FenceStore;
import raftkv.ports.LogStore;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateMachine;
import raftkv.state.KvStateMachine;
import raftkv.storage.wal.SegmentedWal;

/** Lets the simulator's checkers see what a node does with its storage, state and requests. */
public interface Instrumentation {
  /** For a node that nobody observes. */
  Instrumentation NONE = new Instrumentation() {};

  default LogStore log(SegmentedWal log) {
    return log;
  }

  default LogStore.Listener completions(LogStore.Listener completions) {
    return completions;
  }

  default StateMachine machine(KvStateMachine machine) {
    return machine;
  }

  default FenceStore fences(FenceStore fences) {
    return fences;
  }

  default SnapshotStore snapshots(SnapshotStore snapshots) {
    return snapshots;
  }

  /** The node as its request layer sees it. */
  default Requests requests(Requests requests) {
    return requests;
  }

  /** The repaired log is about to replace the damaged one. */
  default void replacesLog(LogRestoration.Result result) {}
}
