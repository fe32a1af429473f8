package raftkv.node.requests;

import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.limits.StoreCapacity;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.DiskBudget;
import raftkv.ports.LogCapacity;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StateMachine;

/**
 * Decides whether the leader may propose a write. A lasting obstacle is a {@link #refusal}; one
 * that clears by itself is a {@link #backlog}, for which the write waits (ADR 53). Owned by the
 * loop.
 */
final class WriteAdmission {
  /** Some entries may queue up while apply is paused, so that one prefetch serves many. */
  private static final int MAX_PAUSED_ENTRIES = 256;

  /**
   * A refusal that the write has not got yet.
   *
   * @param readIndex covers all that any node had committed when the write was first refused
   */
  record Postponed(Refusal refusal, long readIndex, long deadlineNanos) {}

  private final NodeContext context;
  private final NodePorts ports;
  private final StoreCapacity capacity;
  private final BooleanSupplier snapshotOverdue;
  private final Supplier<ValueCheck> values;

  WriteAdmission(
      NodeContext context,
      NodePorts ports,
      BooleanSupplier snapshotOverdue,
      Supplier<ValueCheck> values) {
    this.context = context;
    this.ports = ports;
    this.capacity = new StoreCapacity(context, ports.machine());
    this.snapshotOverdue = snapshotOverdue;
    this.values = values;
  }

  /** Returns why the command is rejected, or null. */
  @Nullable Refusal refusal(StateMachine.Examined command, WriteCall call) {
    if (command.refusal() != null) {
      return command.refusal();
    }
    if (command.level() > ports.machine().level()) {
      return Refusal.levelTooLow();
    }
    Refusal full = command.freesSpace() ? null : capacity.refusal(command.newLeases());
    if (full != null) {
      return full;
    }
    return hasDiskSpace(command, call.command().length()) ? valueRefusal(call) : shortage();
  }

  /** A write that has found damage itself waits for the repair, instead of being refused. */
  private @Nullable Refusal valueRefusal(WriteCall call) {
    ValueCheck.Load load = call.load;
    if (load != null && (load.isPending() || load.refusal() != null)) {
      return load.refusal();
    }
    return values.get().refusalOf(call.command());
  }

  /** Whether the write waits for values from the disk. Starts their load if there is none yet. */
  boolean loadsValues(StateMachine.Examined command, WriteCall call) {
    if (call.load == null && command.needsValues()) {
      call.load = values.get().load(call.command());
    }
    return call.load != null && call.load.isPending();
  }

  /** Returns what this node has to work off before it proposes anything, or null. */
  @Nullable String backlog() {
    long unsettled = MemoryPlan.unsettledLog(capacity.smallestHeap());
    if (ports.log().unwrittenBytes() > unsettled) {
      return "bytes waiting to be written to disk";
    }
    if (context.raft.uncommittedHeapBytes() > unsettled) {
      return "uncommitted proposals";
    }
    if (context.applyLags() || hasPausedBacklog()) {
      return "entries waiting to be applied";
    }
    if (context.isThrottled()) {
      return "replication lag of a member";
    }
    return snapshotOverdue.getAsBoolean() ? "log behind the last snapshot" : null;
  }

  /**
   * The refusal during a shortage. Names the shortage only if this node has it; other nodes report
   * only that they accept no entries.
   */
  Refusal shortage() {
    Shortage shortage = ports.log().shortage();
    if (shortage != null && shortage != Shortage.ROOM) {
      return Refusal.overloaded("a node's files: " + shortage.condition());
    }
    DiskBudget disk = ports.values().budget();
    return disk.isShort()
        ? Refusal.diskFull(
            context.self().value(),
            TextFormat.bytes(disk.freeBytes()),
            TextFormat.bytes(disk.neededBytes()))
        : Refusal.diskFull();
  }

  /**
   * Whether the write waits, instead of getting this refusal. No client retries a refusal, so the
   * write gets up to two election timeouts if its cause may be about to pass:
   *
   * <ul>
   *   <li>A single full disk causes DISK_FULL for a moment: until this node has noticed its own, or
   *       while the peer with space is late.
   *   <li>Other refusals depend on this node's state. A follower may already have acknowledged a
   *       delete or a new limit that is not applied here (ADR 131).
   * </ul>
   */
  boolean postpones(WriteCall call, Refusal refusal) {
    Postponed first = call.postponed;
    long readIndex = first == null ? context.raft.readIndex() : first.readIndex();
    long deadlineNanos =
        first == null
            ? context.now() + 2 * context.raft.longestTimeoutNanos()
            : first.deadlineNanos();
    call.postponed = new Postponed(refusal, readIndex, deadlineNanos);
    boolean mayPass =
        refusal.reason() == Refusal.Reason.DISK_FULL
            ? context.raft.mayOtherVoterHaveSpace()
            : ports.machine().appliedIndex() < readIndex;
    return mayPass && context.now() < deadlineNanos;
  }

  /** During a known shortage the core decides, because other nodes may have space. */
  private boolean hasDiskSpace(StateMachine.Examined command, int sizeBytes) {
    LogCapacity room = ports.log().room(sizeBytes);
    return command.freesSpace()
        ? room != LogCapacity.NONE
        : room == LogCapacity.FREE || context.state.isShort();
  }

  private boolean hasPausedBacklog() {
    return context.state.isApplyPaused()
        && (context.state.applyStalls()
            || context.raft.commitIndex() - ports.machine().appliedIndex() >= MAX_PAUSED_ENTRIES);
  }
}
