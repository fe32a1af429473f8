package raftkv.node.requests;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.node.integrity.HashRing;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;

/**
 * The routers of all kinds of requests, and the events that concern several of them. Owned by the
 * loop.
 */
public final class RequestRouters {
  public final WriteRouter writes;
  public final ReadRouter reads;
  public final HashQueries hashes;
  public final LeadershipTransfers transfers;
  public final IndexWaiters applied = new IndexWaiters();
  public final ChangeListeners changes;
  private final NodeContext context;
  private @Nullable NodeId leader;
  private long term;

  /**
   * @param snapshotOverdue whether writes have to wait for the next snapshot
   * @param values the check of the values that a command needs; not called by this constructor
   * @param random gives a number that no other process has, when one is needed
   */
  public RequestRouters(
      NodeContext context,
      NodePorts ports,
      HashRing ring,
      BooleanSupplier snapshotOverdue,
      Supplier<ValueCheck> values,
      LongSupplier random) {
    this.context = context;
    this.writes = new WriteRouter(context, ports, snapshotOverdue, values, random);
    this.reads = new ReadRouter(context, ports.machine(), applied);
    this.hashes = new HashQueries(context, ports.machine(), ring, applied);
    this.transfers = new LeadershipTransfers(context);
    this.changes = new ChangeListeners(context, ports.machine());
  }

  /** Continues with held and queued writes before the turn takes new ones. */
  public void beforeRequests() {
    writes.leading.releaseHeld();
    writes.forwardQueued();
  }

  /** Called when the turn has taken its requests, so that its reads are confirmed together. */
  public void beforeReady() {
    checkLeadership();
    reads.ask();
  }

  /** Whether reads were returned in this turn and can be confirmed again at once. */
  public boolean haveUnasked() {
    return reads.mayAsk();
  }

  /** Routes waiting requests again after a change of leadership. */
  public void checkLeadership() {
    NodeId now = context.raft.leader();
    boolean same =
        term == context.raft.term() && (now == null ? leader == null : now.equals(leader));
    if (same) {
      return;
    }
    leader = now;
    term = context.raft.term();
    writes.leading.checkLeadership();
    transfers.checkLeadership();
    writes.routeWaiting();
  }

  /** Called when a leadership transfer has failed and this node continues as leader. */
  public void onTransferFailed() {
    transfers.onFailed();
    writes.routeWaiting();
  }

  /**
   * Called when a snapshot has replaced the state machine's state. Settles the requests that wait
   * for an index in the snapshot.
   */
  public void onRestored(LogPosition position) {
    writes.endWrites(Cause.SNAPSHOT);
    writes.leading.onJump(position);
    applied.reached(position.index());
  }

  /** Answers all requests because the process ends. */
  public void endAll() {
    writes.endWrites(Cause.STOPPING);
    endAllButWrites(WriteRouter.STOPPING);
  }

  /** Answers the requests that this node can no longer serve, because it is not a member. */
  public void onSuspended(Refusal refusal) {
    writes.endWrites(Cause.REMOVED);
    endAllButWrites(refusal);
  }

  private void endAllButWrites(Refusal refusal) {
    reads.endAll(refusal);
    hashes.endAll(refusal);
    transfers.endAll(refusal);
  }

  /**
   * Called when this replica is fenced, or when two replicas differ and it is not known which one
   * is right.
   */
  public void onDiverged() {
    writes.endWrites(Cause.FENCED);
    reads.onDiverged();
  }
}
