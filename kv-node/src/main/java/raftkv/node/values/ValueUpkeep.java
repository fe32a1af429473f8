package raftkv.node.values;

import raftkv.node.snapshots.Snapshotter;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.DiskBudget;
import raftkv.ports.FormatLevel;
import raftkv.ports.MemoryPlan;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateMachine;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;

/**
 * Evicts values that have reached the disk, and requests the checkpoints that log growth would not
 * bring about: after large deletes or compactions. Owned by the loop.
 */
final class ValueUpkeep {
  private static final int EVICTIONS_PER_TURN = 8_192;

  /** One checkpoint moves the values, and the next releases the files of its predecessor. */
  private static final int ATTEMPTS = 3;

  /** Further attempts follow after this many checks, and whenever that number has doubled. */
  private static final int CHECKS_BEFORE_RETRY = 30;

  /** How many checks a full disk waits for watches to read the changes that are held for them. */
  private static final int CHECKS_FOR_WATCHES = 10;

  private final NodeContext context;
  private final NodePorts ports;
  private final Snapshotter snapshotter;

  /**
   * The large values of a state from before level 3, which are in no value file. The first
   * checkpoint from {@link #raisedIndex} on copies them all, so their space stays reserved.
   */
  private long unmovedBytes;

  private long raisedIndex;

  private long checkNanos = Long.MIN_VALUE;
  private long lastGarbage;
  private int attemptsLeft = ATTEMPTS;
  private long checksWithoutAttempt;
  private int checksWhileHeld;

  ValueUpkeep(NodeContext context, NodePorts ports, Snapshotter snapshotter) {
    this.context = context;
    this.ports = ports;
    this.snapshotter = snapshotter;
    followRaise();
  }

  /** Called at the end of each turn, after watches have read the turn's values. */
  void check() {
    ValueCache cache = ports.machine().valueCache();
    cache.place(ports.log()::locate);
    cache.trim(ports.valueCacheBytes());
    long heapBytes = context.config.snapshots().heapBytes();
    ports.values().limitReadAhead(MemoryPlan.readAhead(heapBytes, ports.machine().heapBytes()));
    followRaise();
    if (storesValuesOnDisk()) {
      ports.values().enable();
    }
    if (isReplayed()) {
      StateMachine state = ports.machine();
      long checkpointBytes = state.checkpointBytes() + (storesValuesOnDisk() ? unmovedBytes : 0);
      ports.values().reserve(checkpointBytes, state.storedValueBytes(), state.maxSessionBytes());
    }
    for (int i = 0; i < EVICTIONS_PER_TURN; i++) {
      ValueHandle stored = ports.values().pollStored();
      if (stored == null) {
        break;
      }
      stored.evict();
    }

    if (snapshotter.isBusy()) {
      checkNanos = context.now() + context.config.snapshots().retryNanos();
    } else if (context.now() >= checkNanos) {
      checkNanos = context.now() + context.config.snapshots().retryNanos();
      releaseHistory();
      reclaim();
      if (unmovedBytes > 0 && storesValuesOnDisk()) {
        snapshotter.wantRewrite();
      }
    }
  }

  private void followRaise() {
    if (!storesValuesOnDisk()) {
      unmovedBytes = ports.machine().storedValueBytes();
      raisedIndex = Long.MAX_VALUE;
    } else if (unmovedBytes > 0) {
      // Deleted values need no copy. On a full disk, only deletes can make the checkpoint fit.
      unmovedBytes = Math.min(unmovedBytes, ports.machine().storedValueBytes());
      raisedIndex = Math.min(raisedIndex, ports.machine().appliedIndex());
      SnapshotFile newest = ports.snapshots().newest();
      if (newest != null && newest.meta().lastIncluded().index() >= raisedIndex) {
        unmovedBytes = 0;
      }
    }
  }

  private boolean storesValuesOnDisk() {
    return FormatLevel.of(ports.machine().level()).storesValuesOnDisk();
  }

  /** Applying a command does this too, but a full or idle node applies none. */
  private void releaseHistory() {
    boolean held = ports.machine().releaseHistory(checksWhileHeld >= CHECKS_FOR_WATCHES);
    checksWhileHeld = held && context.state.isDiskFull() ? checksWhileHeld + 1 : 0;
  }

  private boolean isReplayed() {
    return ports.machine().appliedIndex() >= context.state.replayTarget();
  }

  /**
   * Backs off while checkpoints change nothing, so that a full disk is not rewritten constantly.
   */
  private void reclaim() {
    DiskBudget disk = ports.values().budget();
    if (disk.isTight() && ports.snapshots().previous() != null) {
      ports.snapshots().trim();
    }
    boolean full = context.state.isDiskFull();
    long live = ports.machine().storedValueBytes();
    long garbage =
        ports.values().fileBytes()
            - live
            + Math.max(0, disk.storedBytes() - disk.checkpointBytes());
    // A full disk has space to copy only a few files per checkpoint, so any gain is progress.
    boolean gained = attemptsLeft == 0 && full && garbage < lastGarbage;
    long noise = Math.min(Math.abs(lastGarbage) / 64, full ? disk.fileBytes() : Long.MAX_VALUE);
    if (gained || Math.abs(garbage - lastGarbage) > noise) {
      lastGarbage = garbage;
      attemptsLeft = ATTEMPTS;
      checksWithoutAttempt = 0;
    }
    if (!isReplayed() || !(disk.wantsSmallerCheckpoint() || ports.values().hasExcess(live, full))) {
      return;
    }
    if (attemptsLeft > 0) {
      attemptsLeft--;
      snapshotter.wantRewrite();
    } else if (isRetryDue(++checksWithoutAttempt)) {
      // The attempts may have replaced old garbage by as much from the log segments they released.
      snapshotter.wantRewrite();
    } else {
      // A reader or a transfer may have outlasted the attempts.
      ports.snapshots().trim();
    }
  }

  private static boolean isRetryDue(long checks) {
    return checks % CHECKS_BEFORE_RETRY == 0 && Long.bitCount(checks / CHECKS_BEFORE_RETRY) == 1;
  }
}
