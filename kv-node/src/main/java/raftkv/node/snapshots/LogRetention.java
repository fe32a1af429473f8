package raftkv.node.snapshots;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.SnapshotFile;
import raftkv.raft.SnapshotMeta;

/**
 * Decides how much of the log before the newest snapshot is kept, and drops the rest (ADR 61).
 * Owned by the loop.
 */
final class LogRetention {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long CHECK_NANOS = 100_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final CatchUps catchUps;

  /** The snapshot up to which the core may drop the log: restored or saved since the start. */
  private @Nullable SnapshotMeta covering;

  private long damagedIndex;
  private long compactedIndex;
  private long checkNanos = Long.MIN_VALUE;

  LogRetention(NodeContext context, NodePorts ports, CatchUps catchUps) {
    this.context = context;
    this.ports = ports;
    this.catchUps = catchUps;
  }

  void coveredBy(@Nullable SnapshotFile file) {
    covering = file == null ? null : file.meta();
    checkNanos = Long.MIN_VALUE;
  }

  /** Records that an applied entry cannot be read, and returns whether that is new. */
  boolean onDamaged(long index, StorageFailure failure) {
    boolean isNew = index > damagedIndex;
    if (isNew) {
      damagedIndex = index;
      LOG.warn(
          "{}; a snapshot will replace this part of the log node={}",
          failure.getMessage(),
          context.self());
    }
    return isNew;
  }

  /** Called once a turn. */
  void check() {
    SnapshotMeta meta = covering;
    if (meta != null && context.now() >= checkNanos && context.state.mayGiveResults()) {
      checkNanos = context.now() + CHECK_NANOS;
      long index = meta.lastIncluded().index();
      // A snapshot that was found damaged is no longer stored, and covers nothing.
      if (newestIndex() >= index) {
        context.raft.snapshotSaved(meta, droppableIndex(index));
      }
    }
    long base = context.raft.logBase().index();
    if (base > compactedIndex) {
      compactedIndex = base;
      ports.log().compact(base);
    }
  }

  private long droppableIndex(long snapshotIndex) {
    if (hasDamage()) {
      return snapshotIndex;
    }
    long bytes = context.config.log().retainedBytes();
    long fileBytes = keptFileBytes(bytes);
    long index =
        Math.max(
            ports.log().indexBefore(snapshotIndex, bytes),
            ports.log().files().baseFor(snapshotIndex, fileBytes));
    if (context.state.isDiskFull()) {
      return index;
    }
    SnapshotFile previous = ports.snapshots().previous();
    if (previous != null) {
      index = Math.min(index, previous.meta().lastIncluded().index());
    }
    return Math.min(index, catchUps.pinnedIndex());
  }

  private long keptFileBytes(long entryBytes) {
    long affordable =
        context.state.isDiskFull() ? 0 : ports.values().budget().maxRetainedLogBytes();
    return Math.min(SnapshotPolicy.keptFileBytes(entryBytes), affordable);
  }

  private boolean hasDamage() {
    return damagedIndex > context.raft.logBase().index();
  }

  long newestIndex() {
    SnapshotFile newest = ports.snapshots().newest();
    return newest == null ? 0 : newest.meta().lastIncluded().index();
  }
}
