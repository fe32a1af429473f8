package raftkv.node.snapshots;

import java.util.List;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.integrity.ReplicaCheck;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.PendingRequest;
import raftkv.node.turn.PendingRequests;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Fence;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore.Saved;
import raftkv.ports.StateCapture;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;

/**
 * Decides when this node's state is captured and written.
 *
 * <pre>
 *   due, or wanted --> captured --a majority has the same hash there--> written --> compaction
 *                         |                                               |
 *                         +-- not confirmed in time: retried              +-- no space: retried
 *                                                                         +-- abandoned: retried
 * </pre>
 *
 * <p>A state is written only after a majority, including this replica, has reported the same hash
 * at its index. So every stored snapshot may be sent, even after a restart (safety rule 7.2). The
 * index must also be durable in this node's log. Owned by the loop.
 */
public final class Snapshotter {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** A captured state that waits for confirmation or is being written. */
  private record Captured(
      StateCapture state, LogPosition position, long appliedBytes, long sinceNanos) {}

  final DeleteSharing deletes;

  private final NodeContext context;
  private final NodePorts ports;
  private final ReplicaCheck replicas;
  private final LogRetention retention;
  private final Consumer<Saved> completions;
  private final PinnedHeap pinned;

  /** Requests of operators that wait for a snapshot. */
  private final PendingRequests<SnapshotFile, PendingRequest<SnapshotFile>> waiters;

  /** What they wait for; the refusal at their deadline names it. */
  private String obstacle = "";

  private LogPosition applied = LogPosition.ZERO;

  /**
   * The size of all entries that were applied since the start. {@code coveredBytes} is the part
   * that the last snapshot covers.
   */
  private long appliedBytes;

  private long coveredBytes;
  private @Nullable Captured unconfirmed;
  private @Nullable Captured saving;

  private boolean wanted;

  /** Whether the next snapshot is written even if the newest has the same state. */
  private boolean rewrite;

  private long rewriteFrom;

  /** The node may be unable to restart until a stored snapshot reaches this index. */
  private long neededIndex;

  /** Whether a peer's snapshot is arriving. No snapshot is written meanwhile. */
  private boolean held;

  /** Whether the last attempt failed because of a shortage. */
  private boolean lacksRoom;

  private long notBeforeNanos = Long.MIN_VALUE;

  /** The last term in which this node abandoned a checkpoint. */
  private long abandonedTerm;

  Snapshotter(
      NodeContext context,
      NodePorts ports,
      ReplicaCheck replicas,
      LogRetention retention,
      DeleteSharing deletes,
      Consumer<Saved> completions) {
    this.deletes = deletes;
    this.context = context;
    this.ports = ports;
    this.replicas = replicas;
    this.retention = retention;
    this.completions = completions;
    this.pinned = new PinnedHeap(context, ports);
    this.waiters = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
  }

  /** The size of the entries applied after the last snapshot. */
  long logBytes() {
    return appliedBytes - coveredBytes;
  }

  /** Whether writes have to wait for the next snapshot, because the heap could overflow. */
  public boolean isOverdue() {
    return pinned.pressure() > PinnedHeap.HOLD_WRITES;
  }

  boolean isSaving() {
    return saving != null;
  }

  /** Takes a snapshot at the request of an operator. */
  public void begin(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer) {
    Fence fence = context.state.reportable();
    if (fence != null && context.state.refusal() == null) {
      answer.accept(Outcome.refused(fence.refusal()));
    } else if (waiters.admit(new PendingRequest<>(answer), request.deadlineNanos())) {
      obstacle = applied.isZero() ? "nothing is applied yet" : "a snapshot is being written";
      want();
    }
  }

  private void onDeadline(PendingRequest<SnapshotFile> request) {
    waiters.finish(request, Outcome.refused(Refusal.notReady(obstacle)));
  }

  /** Requests a snapshot of the present state. */
  void want() {
    wanted = true;
    context.wake();
  }

  /** Requests a checkpoint that moves values, even if nothing was applied since the last one. */
  public void wantRewrite() {
    rewrite = true;
    rewriteFrom = applied.index();
    want();
  }

  /**
   * Reports damage in files that a restart may read: a log entry, or a value that replaying one
   * needs. A snapshot of the present state makes the restart independent of them (safety rule
   * 6.11).
   */
  public void onDamage() {
    neededIndex = Math.max(neededIndex, applied.index());
    context.wake();
  }

  /** Whether damage was reported, or the store has quarantined the newest snapshot. */
  private boolean mustReplaceDamage() {
    return retention.newestIndex() < neededIndex;
  }

  /** Whether a snapshot is being confirmed, written or received. */
  public boolean isBusy() {
    return unconfirmed != null || saving != null || held;
  }

  /** Called after each applied entry. */
  void onApplied(LogEntry entry) {
    applied = entry.position();
    appliedBytes += entry.sizeBytes();
    if (applied.index() % policy().interval() == 0 && growth() >= 1) {
      maybeCapture();
    }
    pinned.checkPause();
  }

  /** The growth of the applied log since the last checkpoint; the next one is due at 1. */
  private double growth() {
    long last = ports.snapshots().newestStoredBytes();
    double files = (double) fileBytes() - ports.log().files().bytesAfter(applied.index());
    return Math.max(
        (double) logBytes() / policy().checkpointBytes(last, rank()),
        files / policy().checkpointFileBytes(last, rank()));
  }

  /**
   * Whether a snapshot is due at any index. Necessary if large entries make the next multiple of
   * the interval too far away, or if the last multiples were applied before they were durable on
   * this node.
   */
  private boolean isLate() {
    return growth() >= 1.25;
  }

  /** The size of the log's files after the last snapshot. */
  private long fileBytes() {
    return ports.log().files().bytesAfter(retention.newestIndex());
  }

  /** Whether the disk needs the space of the log before a snapshot is due. */
  private boolean wouldMakeRoom() {
    long droppable = fileBytes() - ports.log().files().bytesAfter(applied.index());
    return ports.values().budget().wantsShorterLog(droppable, context.state.isDiskFull());
  }

  /** Continues with the next step if possible. Called once a turn. */
  void check() {
    if ((wanted || isLate() || wouldMakeRoom() || mustReplaceDamage()) && !applied.isZero()) {
      maybeCapture();
    }
    maybeSave();
    maybeGiveUp();
    pinned.checkPause();
    maybeAbandon();
    // At the oldest levels, the pressure omits large values although they are on the heap.
    if (saving != null
        && (pinned.pressure() > PinnedHeap.HURRY
            || ports.machine().isBelowServedLevel()
            || isUrgent())) {
      ports.snapshots().hurry();
    }
    retention.check();
  }

  private boolean isUrgent() {
    return context.state.isDiskFull() || mustReplaceDamage();
  }

  /** A leader serves no read and renews no lease before it has applied its term's first entry. */
  private boolean shouldApplyFirst() {
    return context.raft.isLeader() && !context.raft.hasAppliedFirstEntry() && !isUrgent();
  }

  /**
   * Ends the pause of a new leader, for which the whole cluster waits. Apply resumes in {@link
   * #onSaved}, when the worker no longer refers to the capture. It happens once per term, because
   * the first entry may be unable to commit until a follower has received a new snapshot.
   */
  private void maybeAbandon() {
    if (saving != null
        && context.state.awaitsCheckpoint()
        && shouldApplyFirst()
        && abandonedTerm < context.raft.term()) {
      abandonedTerm = context.raft.term();
      ports.snapshots().abandon();
    }
  }

  /** A retry in the middle of a long backlog could pause again, and would not be abandoned. */
  private boolean isCatchingUpAfterAbandoning() {
    return abandonedTerm == context.raft.term()
        && shouldApplyFirst()
        && applied.index() < context.raft.commitIndex();
  }

  private SnapshotPolicy policy() {
    return context.config.snapshots();
  }

  /**
   * Voters write snapshots one after the other, in the order of their ids. The leader has the most
   * work and is last. No commit waits for a learner, so learners go first.
   */
  private int rank() {
    List<NodeId> members = context.members().voters();
    NodeId leader = context.raft.leader();
    if (context.self().equals(leader)) {
      return members.size() - 1;
    }
    int rank = members.indexOf(context.self());
    return Math.max(0, leader != null && leader.compareTo(context.self()) < 0 ? rank - 1 : rank);
  }

  private void maybeCapture() {
    boolean isTooEarly = context.now() < notBeforeNanos || isCatchingUpAfterAbandoning();
    if (isBusy() || !context.state.mayGiveResults() || isTooEarly) {
      return;
    }
    SnapshotFile newest = ports.snapshots().newest();
    if (!rewrite && newest != null && newest.meta().lastIncluded().equals(applied)) {
      wanted = false;
      waiters.finishAll(Outcome.of(newest));
    } else if (applied.index() <= context.raft.view().durableIndex()) {
      capture();
    }
  }

  private void capture() {
    // Otherwise the checkpoint would copy the newest values out of the log.
    ports.machine().valueCache().place(ports.log()::locate);
    unconfirmed =
        new Captured(ports.machine().captureState(), applied, appliedBytes, context.now());
    pinned.pin();
    replicas.askFor(applied.index());
    context.deadlines.at(context.now() + policy().confirmNanos(), this::maybeGiveUp);
  }

  /**
   * The timer must not refer to the capture: it would keep a replaced index on the heap. Apply
   * waits only briefly for a confirmation, because peers have forgotten the hashes of a node that
   * is far behind.
   */
  private void maybeGiveUp() {
    long timeoutNanos =
        context.state.awaitsCheckpoint()
            ? Math.min(policy().confirmNanos(), context.raft.longestTimeoutNanos())
            : policy().confirmNanos();
    if (unconfirmed != null && context.now() - unconfirmed.sinceNanos() >= timeoutNanos) {
      dropCapture();
      retryLater();
      obstacle = "waiting for a majority to confirm the state's hash";
    }
  }

  private void retryLater() {
    notBeforeNanos = context.now() + policy().retryNanos();
    wanted = true;
    context.deadlines.at(notBeforeNanos, () -> {});
  }

  private void dropCapture() {
    unconfirmed = null;
    pinned.release();
  }

  private void maybeSave() {
    Captured captured = unconfirmed;
    if (captured == null) {
      return;
    }
    if (!context.state.mayGiveResults()) {
      dropCapture();
    } else if (replicas.isConfirmed(captured.state().index(), captured.state().hash())) {
      unconfirmed = null;
      deletes.store();
      saving = captured;
      rewrite &= captured.position().index() < rewriteFrom;
      ports.snapshots().save(captured.state(), captured.position().term(), completions);
    }
  }

  /** Handles the store's result for the state that was written. */
  void onSaved(Saved saved) {
    Captured captured = saving;
    saving = null;
    pinned.release();
    if (captured == null) {
      throw new IllegalStateException("a snapshot was saved without a captured state");
    }
    switch (saved) {
      case Saved.Durable(var file) -> onDurable(file, captured);
      case Saved.RanOut(var shortage) -> {
        notBeforeNanos = context.now() + policy().retryNanos();
        warnOf(shortage);
        waiters.finishAll(
            shortage == Shortage.ROOM
                ? Outcome.refused(
                    new Refusal(
                        Refusal.Reason.DISK_FULL,
                        Refusal.Fate.NOT_APPLIED,
                        "not enough disk space for a snapshot"))
                : Outcome.refused(Refusal.overloaded("a node's files: " + shortage.condition())));
      }
      case Saved.Abandoned _ -> {
        LOG.info("abandoned a snapshot, so that this new leader can apply its log {}", place());
        retryLater();
      }
      case Saved.Differs differs -> {
        long index = captured.position().index();
        replicas.onOwnStateWrong(new Fence(index, differs.written(), differs.expected()));
      }
      case Saved.Failed(var failure) -> throw failure;
    }
  }

  /** Logs a shortage once, because a disk can be full for hours. */
  private void warnOf(Shortage shortage) {
    if (!lacksRoom) {
      lacksRoom = true;
      LOG.warn("cannot write a snapshot: {}; retrying {}", shortage.condition(), place());
    }
  }

  private void onDurable(SnapshotFile file, Captured captured) {
    wanted = rewrite;
    lacksRoom = false;
    neededIndex = Math.max(neededIndex, captured.position().index());
    coveredBytes = captured.appliedBytes();
    context.raft.snapshotSaved(file.meta(), 0);
    retention.coveredBy(file);
    LOG.info(
        "snapshot taken: {}, {} in {} {}",
        file.meta().lastIncluded(),
        TextFormat.bytes(file.sizeBytes()),
        TextFormat.seconds(context.now() - captured.sinceNanos()),
        place());
    waiters.finishAll(Outcome.of(file));
  }

  /**
   * Prevents new snapshots until {@link #release}, and lets the caller keep a capture of the
   * present state for that long. Returns false if a snapshot is being written.
   */
  boolean hold() {
    if (saving != null) {
      return false;
    }
    unconfirmed = null;
    held = true;
    pinned.pin();
    return true;
  }

  void release() {
    held = false;
    pinned.release();
  }

  /** Refuses waiting requests because this replica is fenced or in doubt. */
  void onDiverged() {
    Fence fence = context.state.reportable();
    if (fence != null) {
      wanted = false;
      waiters.finishAll(Outcome.refused(fence.refusal()));
    }
  }

  /** Called when a snapshot has replaced the state machine's state. */
  void onRestored(LogPosition position) {
    applied = position;
    rewriteFrom = 0;
    neededIndex = position.index();
    coveredBytes = appliedBytes;
    dropCapture();
    SnapshotFile newest = ports.snapshots().newest();
    boolean isOf = newest != null && newest.meta().lastIncluded().equals(position);
    retention.coveredBy(isOf ? newest : null);
  }

  /** Refuses waiting requests. */
  void endAll(Refusal refusal) {
    waiters.finishAll(Outcome.refused(refusal));
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }
}
