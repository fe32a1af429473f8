package raftkv.node.values;

import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.snapshots.LogLoads;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.Fence;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateHash;
import raftkv.ports.StateMachine;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueIndex;
import raftkv.ports.ValueStore;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;

/**
 * Reads at 2 MiB/s what the node depends on but rarely reads, so that damage is found while the
 * peers or the state in memory still have an intact copy. It keeps no state or value file alive
 * between its steps. It reads past the page cache, which would hide damage on the device until the
 * next reboot. Owned by the loop.
 *
 * <pre>
 *   large values --&gt; stored snapshots --&gt; log entries after the newest snapshot --&gt; rest
 * </pre>
 *
 * <p>A value that matches its checksum but not its entry's hash was corrupted in memory, and may
 * have been used. That is divergence, not disk damage, and fences the replica (safety rule 7.1).
 */
final class Scrub {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final int STEP_BYTES = SnapshotStore.Scan.STEP_BYTES;
  private static final long STEP_NANOS = 250_000_000L;
  private static final long RETRY_NANOS = 5_000_000_000L;

  /**
   * Also precedes the first pass: a node is busiest just after its start, and with a longer wait,
   * one that restarts often would never be scrubbed.
   */
  private static final long MIN_REST_NANOS = 60_000_000_000L;

  /** The scrub runs for a tenth of the time. */
  private static final int REST_FACTOR = 9;

  private final NodeContext context;
  private final StateMachine machine;
  private final SnapshotStore snapshots;
  private final ValueStore values;
  private final LogLoads log;
  private final ValueWorker worker;
  private final Consumer<Fence> onWrongHash;

  /** The next step; null while one is running. */
  private @Nullable Runnable next;

  private long dueNanos;
  private long passNanos;

  /** Counts replacements of the state. Cursors and indexes are valid in only one state. */
  private int state;

  private long verifiedBytes;
  private long passes;
  private boolean hasWarned;

  Scrub(
      NodeContext context,
      NodePorts ports,
      LogLoads log,
      ValueWorker worker,
      Consumer<Fence> onWrongHash) {
    this.context = context;
    this.machine = ports.machine();
    this.snapshots = ports.snapshots();
    this.values = ports.values();
    this.log = log;
    this.worker = worker;
    this.onWrongHash = onWrongHash;
    restartAfter(MIN_REST_NANOS);
  }

  long verifiedBytes() {
    return verifiedBytes;
  }

  long passes() {
    return passes;
  }

  /** Ends the walk over the values and the log of a state that is being replaced. */
  void reset() {
    state++;
  }

  /** Starts a step if one is due. Called once a turn. */
  void check() {
    Runnable step = next;
    if (step != null && context.now() >= dueNanos) {
      next = null;
      step.run();
    }
  }

  private void restartAfter(long nanos) {
    passNanos = 0;
    dueNanos = context.now() + nanos;
    next = () -> verifyValues(state, ValueIndex.Cursor.START);
  }

  /** Schedules a step after one that has read this much. */
  private void continueWith(Runnable step, long bytesRead) {
    long pause = STEP_NANOS * Math.max(STEP_BYTES, bytesRead) / STEP_BYTES;
    passNanos += pause;
    dueNanos = context.now() + pause;
    next = step;
    warnIfCached();
  }

  private void warnIfCached() {
    String problem = values.directIoProblem();
    if (problem != null && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "direct I/O is not available ({}): the scrub may miss damage in cached files node={}",
          problem,
          context.self());
    }
  }

  private void verifyValues(int ofState, ValueIndex.Cursor from) {
    if (ofState != state || context.state.loadsState() || context.state.isFenced()) {
      restartAfter(RETRY_NANOS);
    } else if (!worker.hasIndex() || machine.storedValueBytes() == 0) {
      verifyFiles();
    } else {
      Step step = new Step(machine.appliedIndex());
      worker.withIndex(index -> index.scan(from, step::verify), to -> onValues(ofState, step, to));
    }
  }

  private void verifyFiles() {
    if (snapshots.newest() == null) {
      verifyLog(state, 1, machine.appliedIndex());
    } else {
      verifySnapshots(snapshots.scan(value -> {}));
    }
  }

  private void verifySnapshots(SnapshotStore.Scan scan) {
    scan.next(
        worker.inTurn(hasMore ->
            continueWith(
                hasMore
                    ? () -> verifySnapshots(scan)
                    : () -> verifyLog(state, 1, machine.appliedIndex()),
                STEP_BYTES)));
  }

  private void verifyLog(int ofState, long fromIndex, long throughIndex) {
    if (fromIndex == 0 || ofState != state) {
      restartAfter(Math.max(MIN_REST_NANOS, REST_FACTOR * passNanos));
    } else {
      log.verify(
          fromIndex,
          throughIndex,
          STEP_BYTES,
          index -> continueWith(() -> verifyLog(ofState, index, throughIndex), STEP_BYTES));
    }
  }

  private void onValues(int ofState, Step step, ValueIndex.Cursor to) {
    if (ofState != state) {
      restartAfter(RETRY_NANOS);
      return;
    }
    verifiedBytes += step.bytes;
    passes += to.isAtEnd() ? 1 : 0;
    continueWith(to.isAtEnd() ? this::verifyFiles : () -> verifyValues(ofState, to), step.cost);
    Fence mismatch = step.mismatch;
    if (mismatch != null && !context.state.isFenced()) {
      LOG.error(
          "the scrub found an entry that does not match its hash: check this machine's RAM node={}",
          context.self());
      onWrongHash.accept(mismatch);
    }
  }

  /** Filled by the worker, then read by the loop. */
  private final class Step {
    private final long index;
    private long bytes;
    private long cost;
    private @Nullable Fence mismatch;

    Step(long index) {
      this.index = index;
    }

    boolean verify(StoredValue value) {
      long location = value.handle().location();
      if (location != ValueLocation.NONE) {
        bytes += value.handle().length();
        cost += ValueWorker.costOf(value.handle());
        compareHash(value, location);
      }
      return cost < STEP_BYTES;
    }

    private void compareHash(StoredValue value, long location) {
      StateHash actual;
      try {
        actual = value.entryHashWith(worker.readAt(location, value.handle()));
      } catch (ValueUnavailable reportedByTheStore) {
        return;
      }
      if (!actual.equals(value.entryHash())) {
        mismatch = new Fence(index, actual, value.entryHash());
      }
    }
  }
}
