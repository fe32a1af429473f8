package raftkv.state;

import static raftkv.state.store.KvView.UNITS_PER_UNDO;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;
import raftkv.state.store.KvView;
import raftkv.state.store.RangeScan;

/**
 * The keys and their history at one log index, for one read. It counts work before doing it, one
 * unit per visited key, and throws {@link TooMuchWork} at its limit. A view from {@link
 * KvStateMachine#captureView} has no such limit and may be used on any one thread.
 *
 * <p>An index of 0 means the present. So does one after the newest change.
 */
public final class ReadView {
  /** A transaction rolls back range by range, until that has cost a unit for this many changes. */
  private static final int CHANGES_PER_UNIT = 8;

  /** A transaction may visit every key this many times, and {@link #SPARE_KEYS} more. */
  private static final int PASSES_PER_TRANSACTION = 2;

  private static final long SPARE_KEYS = 1 << 20;

  /** The read has to be repeated on a captured view. */
  public static final class TooMuchWork extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private TooMuchWork() {
      super(null, null, false, false);
    }
  }

  private final KvView now;
  private final Supplier<KvView> immutableNow;
  private final History.@Nullable View history;
  private final PastReads past;
  private final long maxWork;

  /** A read is not replicated, so the limit applies at every level. */
  private final TxnWork sorted = new TxnWork(FormatLevel.NEWEST);

  private long work;
  private boolean hasRolledBack;

  ReadView(
      KvView now,
      Supplier<KvView> immutableNow,
      History.@Nullable View history,
      PastReads past,
      long maxWork) {
    this.now = now;
    this.immutableNow = immutableNow;
    this.history = history;
    this.past = past;
    this.maxWork = maxWork;
  }

  /** Counts work that is about to be done. */
  public void spend(long units) {
    if (units > maxWork - work) {
      throw new TooMuchWork();
    }
    work += units;
  }

  public long workDone() {
    return work;
  }

  /** Rejects a revision after the newest change, as etcd does. */
  public void requireReached(long revision) throws Rejection {
    if (revision > 0 && revision > history().newest()) {
      throw new Rejection(Rejection.Reason.FUTURE_INDEX, history().newest());
    }
  }

  /** The oldest index that every node can read. */
  public long oldestIndex() {
    return history().oldest;
  }

  /** The entries after an index. A caller that scans them has to {@link #spend} first. */
  public KvView entriesAt(long index) throws Rejection {
    return entriesAt(index, KeyRange.ALL);
  }

  /** The same, but cheaper, for a caller that reads nothing outside a range. */
  public KvView entriesAt(long index, KeyRange range) throws Rejection {
    if (index == 0 || index >= history().newest()) {
      return now;
    }
    History.View changes = history();
    if (index < changes.readableFrom) {
      throw new Rejection(Rejection.Reason.COMPACTED, changes.oldest);
    }
    KvView cached = past.get(index, range);
    if (cached != null) {
      return cached;
    }
    if (range.isOneKey()) {
      KvEntry entry = now.get(range.from());
      if (entry == null || entry.modIndex() > index) {
        entry = changes.entryAt(range, entry, index, spendUpTo(ceiling(index)));
      }
      return KvView.of(entry == null ? List.of() : List.of(entry));
    }
    // A transaction with many ranges must not pay for a pass over the history for each.
    boolean hasManyRanges = hasRolledBack && work > changesAfter(index) / CHANGES_PER_UNIT;
    return rollBack(index, hasManyRanges ? KeyRange.ALL : range);
  }

  /** No read pays more than for undoing all changes, which {@link NeededValues} relies on. */
  private long ceiling(long index) {
    return work + UNITS_PER_UNDO * changesAfter(index);
  }

  private LongConsumer spendUpTo(long ceiling) {
    return units -> spend(Math.min(units, ceiling - work));
  }

  /**
   * A narrow range gets a tree of its own, so that the cache does not pin the whole index. It skips
   * most changes, and pays for the others one by one.
   */
  private KvView rollBack(long index, KeyRange range) {
    long changes = changesAfter(index);
    long keys = now.count(range);
    long ceiling = ceiling(index);
    spend(KvView.isNarrow(keys, changes) ? keys : ceiling - work);
    hasRolledBack = true;
    KvView base =
        keys <= Math.min(changes, now.count() / 2)
            ? KvView.of(now.range(RangeQuery.all(range)).entries())
            : immutableNow.get();
    KvView entries = base.rolledBack(history(), index, range, spendUpTo(ceiling));
    past.put(index, range, entries, history().spareBytes);
    return entries;
  }

  private long changesAfter(long index) {
    return history().end - history().numberOf(index + 1);
  }

  private History.View history() {
    return Check.present(history, "reads of the past need level 2");
  }

  /** Returns a new list of the overwritten and deleted entries of a range in the history. */
  public List<KvEntry> oldVersions(KeyRange range) {
    List<KvEntry> versions = new ArrayList<>();
    if (history != null) {
      spend(history.end - history.first);
      for (long number = history.first; number < history.end; number++) {
        KvEntry before = history.at(number).before();
        if (before != null && range.contains(before.keyArray())) {
          versions.add(before);
        }
      }
    }
    return versions;
  }

  /** Reads one key. */
  public @Nullable KvEntry get(byte[] key, long atIndex) throws Rejection {
    return (atIndex == 0 ? now : entriesAt(atIndex, KeyRange.only(Bytes.wrap(key)))).get(key);
  }

  /** Reads a range. */
  public RangeResult range(RangeQuery query, long atIndex) throws Rejection {
    return page(query, atIndex, Long.MAX_VALUE);
  }

  /** Reads as much of a range as fits into {@code maxBytes}, but at least one entry. */
  public RangeResult page(RangeQuery query, long atIndex, long maxBytes) throws Rejection {
    KvView entries = entriesAt(atIndex, query.range());
    spend(query.range().isOneKey() ? 1 : query.visitedKeys(entries.count(query.range())));
    if (query.order().by() == RangeQuery.By.VALUE) {
      requireCaptured();
    }
    return new RangeScan(query, maxBytes).read(entries);
  }

  /** For work that cannot be counted in keys, such as comparing values of any length. */
  public void requireCaptured() {
    if (maxWork != Long.MAX_VALUE) {
      throw new TooMuchWork();
    }
  }

  /** Runs a transaction that cannot write. */
  public TxnResult.Branch transaction(TxnBranches branches) throws Rejection {
    boolean holds = true;
    for (Compare condition : branches.conditions()) {
      holds = holds && holds(condition);
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnStep step : holds ? branches.then() : branches.otherwise()) {
      results.add(
          switch (step) {
            case TxnStep.Nested(var nested) -> transaction(nested);
            case TxnStep.Read read -> read(read);
            case TxnStep.Store _, TxnStep.Remove _ ->
                throw new IllegalStateException("a read-only transaction cannot write");
          });
    }
    return new TxnResult.Branch(holds, results);
  }

  private boolean holds(Compare condition) throws Rejection {
    checkTransactionWork();
    if (condition.property() == Compare.Property.VALUE && !condition.range().isOneKey()) {
      requireCaptured();
    }
    spend(1 + now.count(condition.range()));
    return now.holds(condition);
  }

  private TxnResult read(TxnStep.Read step) throws Rejection {
    checkTransactionWork();
    requireReached(step.atIndex());
    RangeQuery query = step.query();
    if (query.order().by() == RangeQuery.By.VALUE && query.content() != RangeQuery.Content.COUNT) {
      requireCaptured();
      sorted.sortByValue(entriesAt(step.atIndex(), query.range()), query.range());
    }
    return step.found(range(query, step.atIndex()));
  }

  /** Bounds the worker's time and the heap of the results. */
  private void checkTransactionWork() throws Rejection {
    long undone = hasRolledBack ? UNITS_PER_UNDO * changesAfter(0) : 0;
    long maxKeys = PASSES_PER_TRANSACTION * (now.count() + undone) + SPARE_KEYS;
    if (work > maxKeys) {
      throw new Rejection(Rejection.Reason.TOO_MANY_KEYS, maxKeys);
    }
  }
}
