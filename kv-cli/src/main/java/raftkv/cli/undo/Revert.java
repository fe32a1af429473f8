package raftkv.cli.undo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.cli.undo.RevertPlan.Action;
import raftkv.cli.undo.RevertPlan.Change;
import raftkv.client.Compare;
import raftkv.client.FateResult;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.PageRequest;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;

/**
 * Applies a plan. Each write requires that its key is as the plan found it, so a concurrent change
 * is a conflict and is never overwritten. After a conflict, an atomic plan writes nothing, and a
 * larger one continues without that key. An atomic plan may have a {@link RangeGuard} instead.
 *
 * <p>A full store or disk accepts only deletes, and the mistake may be what filled it. So a larger
 * plan deletes first, and so does an atomic one once it has been refused for lack of space, unless
 * it must not be split.
 *
 * <p>No condition sees everything: not a key outside the plan, nor the deletion of one. So callers
 * look for such changes after the run, and they count as conflicts too.
 */
public final class Revert {
  private static final Set<String> FULL = Set.of("STORE_FULL", "DISK_FULL");

  private final KvClient client;
  private final RevertPlan plan;
  private final Consumer<String> onConflict;

  private List<Change> batch = new ArrayList<>();
  private long batchBytes;
  private boolean isAtomic;
  private volatile boolean isStopped;

  /** The failure of the last transaction, if that may have been applied. */
  private volatile @Nullable KvException uncertain;

  /** The index of the last transaction whose guards failed. */
  private long conflictIndex;

  private long written;
  private long conflicts;

  /** Of the transactions that wrote. */
  private final List<Long> indexes = new ArrayList<>();

  /**
   * Prepares a revert. {@code onConflict} receives each key, or guarded prefix, that someone else
   * changed.
   */
  public Revert(KvClient client, RevertPlan plan, Consumer<String> onConflict) {
    this.client = client;
    this.plan = plan;
    this.onConflict = onConflict;
    this.isAtomic = plan.isAtomic();
  }

  /**
   * Writes the changes.
   *
   * @param progress receives the number of keys that were written or had a conflict
   * @throws KvException if a transaction failed. Those before it have {@link #written} keys
   */
  public void run(LongConsumer progress) {
    if (isAtomic) {
      try {
        write(EnumSet.of(Action.CREATE, Action.UPDATE, Action.DELETE), progress);
        return;
      } catch (KvException failure) {
        if (!deletesMayHelp(failure) || !plan.maySplit()) {
          throw failure;
        }
        isAtomic = false;
      }
    }
    write(EnumSet.of(Action.DELETE), progress);
    write(EnumSet.of(Action.CREATE, Action.UPDATE), progress);
  }

  /** Whether the one transaction was refused for lack of space, which its deletes would free. */
  public boolean deletesMayHelp(KvException failure) {
    return isAtomic && FULL.contains(failure.reason()) && plan.count(Action.DELETE) > 0;
  }

  /** Whether all changes were written. */
  public boolean isComplete() {
    return written == plan.writes();
  }

  /** After a complete run, adds a conflict for each key that then differed from the target. */
  public void compareResult(KeyRange keys, RevertPlan.State target) throws IOException {
    plan.forEachDifference(
        RevertPlan.stateAt(client, keys, lastIndex()), target, this::addConflict);
  }

  /**
   * After a run, adds a conflict for each key that changed while the plan was shown, even if the
   * run has reported it already.
   */
  public void findChangesSince(KeyRange keys, long planIndex) throws IOException {
    if (previewEnd() > planIndex) {
      plan.forEachDifference(
          RevertPlan.stateAt(client, keys, previewEnd()),
          RevertPlan.stateAt(client, keys, planIndex),
          this::addConflict);
    }
  }

  private void addConflict(String key) {
    conflicts++;
    onConflict.accept(key);
  }

  private void write(Set<Action> actions, LongConsumer progress) {
    batch.clear();
    batchBytes = 0;
    plan.forEach(change -> {
      if (!actions.contains(change.action())) {
        return;
      }
      long bytes = TxnLimits.guardedBytes(change.key(), change.target());
      if (!isAtomic && !TxnLimits.DEFAULT.holds(batch.size() + 1L, batchBytes + bytes)) {
        commit();
        progress.accept(written + conflicts);
      }
      batch.add(change);
      batchBytes += bytes;
    });
    commit();
  }

  /**
   * Prevents further transactions, and waits for the one in flight. Called on another thread.
   *
   * @return the final number of {@link #written} keys
   */
  public long stop() {
    isStopped = true;
    synchronized (this) {
      return written;
    }
  }

  public boolean isStopped() {
    return isStopped;
  }

  /** Whether everything was to be written in one transaction. */
  public boolean isAtomic() {
    return isAtomic;
  }

  /** Each failed attempt removes at least one key from the batch. */
  private synchronized void commit() {
    RangeGuard guard = isAtomic ? plan.rangeGuard() : null;
    while (!batch.isEmpty() && !isStopped) {
      TxnResult result = send(guard == null ? transaction() : guard.transaction(writes()));
      conflictIndex = result.succeeded() ? conflictIndex : result.index();
      if (result.succeeded()) {
        indexes.add(result.index());
        written += batch.size();
        batch.clear();
      } else if (guard != null) {
        addConflict(guard.prefix());
        batch.clear();
      } else {
        List<Change> rest = withoutConflicts(result);
        batch = isAtomic ? new ArrayList<>() : rest;
      }
    }
    batch.clear();
    batchBytes = 0;
  }

  private TxnResult send(Txn txn) {
    try {
      return client.txn(txn);
    } catch (KvException failure) {
      // If it was applied but its response is lost, its guards may have failed.
      uncertain = failure.outcome() == Outcome.NOT_APPLIED ? null : failure;
      throw failure;
    }
  }

  /** Whether the last transaction may have written keys that {@link #written} does not count. */
  public boolean isUncertain() {
    return uncertain != null;
  }

  /**
   * Cancels the {@linkplain #isUncertain uncertain} transaction unless it was applied, and returns
   * its final outcome; null if it has no id.
   */
  public @Nullable FateResult cancelUncertain() {
    KvException failure = uncertain;
    RequestId id = failure == null ? null : failure.requestId();
    return id == null ? null : client.cancel(id);
  }

  /** The last index before the first write, or else at the last conflict; 0 if there is neither. */
  public long previewEnd() {
    return indexBefore(conflictIndex);
  }

  /** The index to which an undo returns, given the plan's. */
  public long indexBefore(long planIndex) {
    return indexes.isEmpty() ? planIndex : firstIndex() - 1;
  }

  private List<TxnOperation> writes() {
    List<TxnOperation> writes = new ArrayList<>();
    for (Change change : batch) {
      KvValue value = change.target();
      writes.add(
          value == null
              ? TxnOperation.delete(change.key())
              : TxnOperation.put(change.key(), value));
    }
    return writes;
  }

  private Txn transaction() {
    List<Compare> guards = new ArrayList<>();
    List<TxnOperation> reads = new ArrayList<>();
    for (Change change : batch) {
      String key = change.key();
      guards.add(Compare.modIndex(key, change.modIndex()));
      reads.add(
          new TxnOperation.Read(
              KeyRange.key(key), 0, PageRequest.Order.ASCENDING, TxnOperation.Content.KEYS, 0));
    }
    // A single key needs no read, and the largest key and value leave no room for one.
    return new Txn(guards, writes(), batch.size() == 1 ? List.of() : reads);
  }

  private List<Change> withoutConflicts(TxnResult failed) {
    List<Change> rest = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      if (batch.size() > 1 && modIndex(failed.entry(i)) == batch.get(i).modIndex()) {
        rest.add(batch.get(i));
      } else {
        addConflict(batch.get(i).key());
      }
    }
    return rest;
  }

  private static long modIndex(@Nullable KvEntry entry) {
    return entry == null ? 0 : entry.modIndex();
  }

  /** The number of keys that were created, updated or deleted. */
  public long written() {
    return written;
  }

  public long conflicts() {
    return conflicts;
  }

  /** The index of the first transaction that wrote; 0 if none did. */
  private long firstIndex() {
    return indexes.isEmpty() ? 0 : indexes.get(0);
  }

  /** The index of the last transaction that wrote; 0 if none did. */
  public long lastIndex() {
    return indexes.isEmpty() ? 0 : indexes.getLast();
  }

  /** The indexes of the transactions that wrote, in order. */
  public List<Long> indexes() {
    return List.copyOf(indexes);
  }
}
