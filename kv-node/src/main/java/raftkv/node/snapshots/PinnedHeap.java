package raftkv.node.snapshots;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.NodeState.CheckpointWait;
import raftkv.ports.StateMachine;

/**
 * Bounds the replaced entries that a capture of the state keeps on the heap, while it is written as
 * a checkpoint or compared with an arriving snapshot. The pressure is their size, as a fraction of
 * {@link raftkv.ports.MemoryPlan#checkpointBacklog}:
 *
 * <pre>
 *   above   the node
 *   0.75    writes the checkpoint without its throttle
 *   1       holds new writes, if it leads
 *   1.25    pauses apply until the capture is released
 * </pre>
 *
 * <p>Only the pause protects a follower, which cannot hold writes. It goes on storing and
 * acknowledging entries, which wait in its log on disk, so the cluster commits as before. A node
 * that is elected while paused abandons its checkpoint ({@link Snapshotter}). Owned by the loop.
 */
final class PinnedHeap {
  static final double HURRY = 0.75;
  static final double HOLD_WRITES = 1;
  static final double PAUSE_APPLY = 1.25;

  /** The heap that a log entry allocates besides its keys, such as a session or a lease. */
  private static final int ENTRY_BYTES = 150;

  /** A leader keeps its role through a shorter pause, which costs less than a handover. */
  private static final long HAND_OVER_NANOS = 1_000_000_000L;

  /** The state machine's counters at the time of the capture. */
  private record Pin(long index, long heapBytes, long allocatedBytes) {}

  private final NodeContext context;
  private final StateMachine machine;
  private final LongSupplier connectionBytes;
  private @Nullable Pin pin;
  private long handOverNanos = Long.MAX_VALUE;

  PinnedHeap(NodeContext context, NodePorts ports) {
    this.context = context;
    this.machine = ports.machine();
    this.connectionBytes = ports.connectionHeapBytes();
  }

  /** Called when the present state was captured. */
  void pin() {
    machine.pin();
    pin = new Pin(machine.appliedIndex(), machine.heapBytes(), machine.allocatedBytes());
  }

  /** Called when nothing refers to the capture any more. */
  void release() {
    pin = null;
    checkPause();
  }

  /** Deleting keys frees no heap while a capture still refers to them. */
  private long stateBytes() {
    return Math.max(machine.heapBytes(), pin == null ? 0 : pin.heapBytes());
  }

  double pressure() {
    if (pin == null) {
      return 0;
    }
    // Each bound is loose where the other is tight: hot keys allocate without end, and replaced
    // entries count as retained while the history still has them.
    long allocated =
        Math.max(0, machine.allocatedBytes() - pin.allocatedBytes())
            + (machine.appliedIndex() - pin.index()) * ENTRY_BYTES;
    long allowed =
        context.config.snapshots().captureBytes(stateBytes() + connectionBytes.getAsLong());
    return (double) Math.min(Math.min(allocated, pin.heapBytes()), machine.retainedBytes())
        / allowed;
  }

  /** Pauses or resumes apply. Called after each applied entry, and once a turn. */
  void checkPause() {
    if (pressure() <= PAUSE_APPLY) {
      handOverNanos = Long.MAX_VALUE;
      context.state.setCheckpointWait(CheckpointWait.NONE);
      return;
    }
    handOverNanos = Math.min(handOverNanos, context.now() + HAND_OVER_NANOS);
    boolean keepsLeading = context.raft.isLeader() && context.now() < handOverNanos;
    context.state.setCheckpointWait(
        keepsLeading ? CheckpointWait.WHILE_LEADING : CheckpointWait.AVOIDS_LEADING);
  }
}
