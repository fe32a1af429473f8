package raftkv.service.auth;

import raftkv.errors.Outcome;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;

/**
 * Tracks whether a node that has just started has rebuilt enough of its state to authorize callers
 * (safety rule 14.10). An ordinary restart only has to replay the log. A node with a partial state,
 * or one whose log ends with an AuthEnable that may be committed, needs a linearizable read, which
 * this monitor repeats until one succeeds. Owned by the loop.
 */
public final class RebuildMonitor {
  private static final long RETRY_NANOS = 200_000_000L;

  /** How far the node is. */
  public enum Phase {
    /** It has none of the cluster's data yet. */
    EMPTY,
    /** It has data, but its users and permissions may be long outdated. */
    IN_PROGRESS,
    /** Its state lags no more than any member's can. */
    DONE
  }

  private final KvStateMachine machine;
  private final EventLoop loop;
  private final boolean hadLog;
  private final boolean isPartial;
  private final boolean mayMissEnable;

  private long replayIndex;
  private boolean isNew;
  private boolean confirmed;

  /**
   * Reads the entries after the commit hint, and blocks meanwhile.
   *
   * @param isPartial whether the node starts with a partial state (safety rule 2.5)
   */
  public RebuildMonitor(
      KvStateMachine machine, DurableState found, boolean isPartial, EventLoop loop) {
    this.isPartial = isPartial;
    this.machine = machine;
    this.loop = loop;
    this.hadLog = found.entries().last().index() > 0;
    this.replayIndex = found.commitIndex();
    this.mayMissEnable = enablesAuthAfter(found, Math.max(replayIndex, machine.appliedIndex()));
  }

  private static boolean enablesAuthAfter(DurableState found, long index) {
    for (LogEntry entry : found.entries().after(index)) {
      if (entry.kind() == EntryKind.COMMAND && CommandCodec.enablesAuth(entry.body())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Called once, on any thread, before the node starts or accepts calls.
   *
   * @param provesMembership whether the node has a cluster secret or a node certificate. Without
   *     either, it can have authentication on only as a sole member (safety rule 14.8)
   */
  public void start(Requests requests, boolean provesMembership) {
    requests.status(status -> {
      isNew = provesMembership && isPartial;
      if (!provesMembership && status.members().size() > 1) {
        replayIndex = 0;
      }
      if (isNew || mayMissEnable) {
        confirm(requests);
      }
    });
  }

  private void confirm(Requests requests) {
    long deadline = requests.nowNanos() + RequestDeadline.DEFAULT_NANOS;
    requests.read(
        new ReadRequest(new ReadRequest.Linearizable(), deadline),
        outcome -> onRead(requests, outcome));
  }

  private void onRead(Requests requests, Outcome<Long> outcome) {
    confirmed = outcome.isDone();
    if (!confirmed) {
      loop.schedule(() -> confirm(requests), RETRY_NANOS);
    }
  }

  private boolean needsLeader() {
    return !confirmed && (isNew || (mayMissEnable && !machine.isAuthEnabled()));
  }

  public Phase phase() {
    if (!needsLeader() && machine.appliedIndex() >= replayIndex) {
      return Phase.DONE;
    }
    return hadLog || machine.appliedIndex() > 0 ? Phase.IN_PROGRESS : Phase.EMPTY;
  }
}
