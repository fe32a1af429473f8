package raftkv.node.values;

import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeContext;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.ports.StateMachine;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueIndex;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;

/**
 * Reads all large values at 2 MiB/s, so that damage in cold data is found while peers still have
 * intact copies. It keeps only a cursor between its steps. Owned by the loop.
 *
 * <p>A value that matches its checksum but not its entry's hash was corrupted in memory, and may
 * have been used. That is divergence, not disk damage, and fences the replica (safety rule 7.1).
 */
final class Scrub {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long STEP_BYTES = 512 << 10;
  private static final long STEP_NANOS = 250_000_000L;
  private static final long START_DELAY_NANOS = 5_000_000_000L;
  private static final long MIN_REST_NANOS = 60_000_000_000L;

  /** The scrub runs for a tenth of the time. */
  private static final int REST_FACTOR = 9;

  private final NodeContext context;
  private final StateMachine machine;
  private final ValueWorker worker;
  private final Consumer<Fence> onWrongHash;

  private ValueIndex.Cursor cursor = ValueIndex.Cursor.START;
  private @Nullable Step running;
  private long dueNanos;
  private long passNanos;
  private long verifiedBytes;
  private long passes;

  Scrub(
      NodeContext context, StateMachine machine, ValueWorker worker, Consumer<Fence> onWrongHash) {
    this.context = context;
    this.machine = machine;
    this.worker = worker;
    this.onWrongHash = onWrongHash;
    reset();
  }

  long verifiedBytes() {
    return verifiedBytes;
  }

  long passes() {
    return passes;
  }

  /** Starts over, since a cursor is only valid in one state. */
  void reset() {
    running = null;
    restartAfter(START_DELAY_NANOS);
  }

  private void restartAfter(long nanos) {
    cursor = ValueIndex.Cursor.START;
    passNanos = 0;
    dueNanos = context.now() + nanos;
  }

  /** Starts a step if one is due. Called once a turn. */
  void check() {
    if (running != null || context.now() < dueNanos) {
      return;
    }
    if (!worker.hasIndex() || machine.storedValueBytes() == 0 || context.isFenced()) {
      reset();
      return;
    }
    Step step = new Step(machine.appliedIndex());
    ValueIndex.Cursor from = cursor;
    running = step;
    worker.withIndex(index -> index.scan(from, step::verify), next -> onStep(step, next));
  }

  private void onStep(Step step, ValueIndex.Cursor next) {
    if (!step.equals(running)) {
      return;
    }
    running = null;
    cursor = next;
    verifiedBytes += step.bytes;
    long pause = STEP_NANOS * Math.max(STEP_BYTES, step.bytes) / STEP_BYTES;
    passNanos += pause;
    dueNanos = context.now() + pause;
    if (next.isAtEnd()) {
      passes++;
      restartAfter(Math.max(MIN_REST_NANOS, REST_FACTOR * passNanos));
    }
    Fence mismatch = step.mismatch;
    if (mismatch != null && !context.isFenced()) {
      LOG.error(
          "the scrub found an entry that does not match its hash: check this machine's RAM node={}",
          context.self());
      onWrongHash.accept(mismatch);
    }
  }

  /** Filled by the worker, then read by the loop. */
  private static final class Step {
    private final long index;
    private long bytes;
    private @Nullable Fence mismatch;

    Step(long index) {
      this.index = index;
    }

    boolean verify(StoredValue value) {
      long location = value.handle().location();
      if (location != ValueLocation.NONE) {
        bytes += value.handle().length();
        compareHash(value, location);
      }
      return bytes < STEP_BYTES;
    }

    private void compareHash(StoredValue value, long location) {
      StateHash actual;
      try {
        actual = value.entryHashWith(ValueWorker.readAt(location, value.handle()));
      } catch (ValueUnavailable reportedByTheStore) {
        return;
      }
      if (!actual.equals(value.entryHash())) {
        mismatch = new Fence(index, actual, value.entryHash());
      }
    }
  }
}
