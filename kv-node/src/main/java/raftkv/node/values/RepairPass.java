package raftkv.node.values;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.ports.PeerMessage;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueIndex;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValueVersion;

/**
 * One walk over the state's large values, in steps, which finds those without an intact copy on
 * disk. It passes between the loop and the worker, and only one of them uses it at a time.
 */
final class RepairPass {
  private static final int NAMED_LOSSES = 10;

  /** The damage that was known at the start, and what the pass has found. */
  final LocationSet examined;

  /** The part of it that the state still refers to. */
  final LocationSet remaining = new LocationSet();

  /** The part of that for which no peer had a copy. */
  final LocationSet lost = new LocationSet();

  final List<ValueVersion> firstLost = new ArrayList<>();

  /** The size of the values that are only in memory, and that only a checkpoint can store. */
  long unstoredBytes;

  long repaired;

  /** The first read error, which names its file. */
  @Nullable String cause;

  /** New damage. All values in its files are verified, since bad sectors come in groups. */
  private final LocationSet suspects;

  /**
   * The damaged values of the last step that the page cache still had. No peer is asked for them.
   */
  final Map<ValueHandle, byte[]> rescued = new LinkedHashMap<>();

  private final ValueWorker worker;
  private ValueIndex.Cursor cursor = ValueIndex.Cursor.START;
  private long stepBytes;

  RepairPass(LocationSet known, LocationSet suspects, ValueWorker worker) {
    this.worker = worker;
    this.examined = known;
    this.suspects = suspects;
  }

  boolean isDone() {
    return cursor.isAtEnd();
  }

  /**
   * Returns the next batch of damaged values, which may be empty. Runs on the worker.
   *
   * @param durableIndex values up to this revision no longer wait for the WAL
   * @param wanted selects the values that can be fetched now
   */
  List<StoredValue> step(ValueIndex index, long durableIndex, Predicate<ValueHandle> wanted) {
    List<StoredValue> batch = new ArrayList<>();
    stepBytes = 0;
    cursor =
        index.scan(
            cursor,
            value -> {
              long location = value.handle().location();
              if (location == ValueLocation.NONE) {
                unstoredBytes +=
                    value.version().revision() <= durableIndex ? value.handle().length() : 0;
              } else if (examined.contains(location) || suspects.containsFileOf(location)) {
                examine(value, location, wanted.test(value.handle()), batch);
              }
              return stepBytes < PeerMessage.ValueRequest.BATCH_BYTES;
            });
    return batch;
  }

  /** Known damage is read again before it is fetched, because the error may have been transient. */
  private void examine(StoredValue value, long location, boolean wanted, List<StoredValue> batch) {
    if ((!wanted && examined.contains(location)) || verifyFails(value, location)) {
      examined.add(location);
      if (wanted) {
        rescueOrFetch(value, location, batch);
      } else {
        remaining.add(location);
      }
    }
  }

  private void rescueOrFetch(StoredValue value, long location, List<StoredValue> batch) {
    byte[] cached = ValueWorker.readCached(location, value.handle());
    if (cached == null) {
      batch.add(value);
    } else {
      rescued.put(value.handle(), cached);
    }
  }

  private boolean verifyFails(StoredValue value, long location) {
    stepBytes += ValueWorker.costOf(value.handle()) + value.version().key().length();
    try {
      worker.readAt(location, value.handle());
      return false;
    } catch (ValueUnavailable failure) {
      if (cause == null && failure.isDamaged()) {
        cause = failure.getMessage();
      }
      return failure.isDamaged() || examined.contains(location);
    }
  }

  void onLost(StoredValue value) {
    remaining.add(value.handle().location());
    if (lost.add(value.handle().location()) && firstLost.size() < NAMED_LOSSES) {
      firstLost.add(value.version());
    }
  }
}
