package raftkv.state;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.state.lease.Lease;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.By;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.TxnEntries;
import raftkv.state.store.EntrySource;
import raftkv.state.store.History;
import raftkv.state.store.KvView;
import raftkv.state.store.Overlay;

/** The changes of one transaction while it is applied. They stay apart until the end. */
final class Transaction implements TxnEntries {
  private final Operations entries;
  private final ModelLimits limits;
  private final KvView before;
  private final Overlay now;
  private final TxnWork work;
  private final List<Planned> planned = new ArrayList<>();
  private final LinkedHashMap<Long, Lease> ownLeases = new LinkedHashMap<>();
  private final Map<Long, Integer> attached = new HashMap<>();

  /** The number of keys that the transaction has deleted or looked at. */
  private long touched;

  private @Nullable TxnValues values;

  /**
   * A change to make.
   *
   * @param next the entry to store; null to delete the key
   * @param source the bytes of the command that its value was copied from, if any
   */
  private record Planned(@Nullable KvEntry current, @Nullable KvEntry next, Bytes source) {}

  Transaction(Operations entries, ModelLimits limits) {
    this.entries = entries;
    this.limits = limits;
    this.before = entries.store.current();
    this.now = new Overlay(before);
    this.work = new TxnWork(FormatLevel.of(entries.level()));
  }

  @Override
  public boolean holdsBefore(Compare condition) throws Rejection {
    long keys = condition.range().isOneKey() ? 1 : before.count(condition.range());
    touch(keys);
    work.add(keys * condition.value().length());
    if (condition.property() == Compare.Property.VALUE) {
      requireValues(before.range(RangeQuery.all(condition.range())).entries());
    }
    return before.holds(condition);
  }

  @Override
  public void requireValues(List<KvEntry> read) throws Rejection {
    if (!read.isEmpty() && FormatLevel.of(entries.level()).storesValuesOnDisk()) {
      if (values == null) {
        values = new TxnValues();
      }
      values.require(read);
    }
  }

  @Override
  public @Nullable KvEntry get(Bytes key) {
    return now.get(KvEntry.exact(key));
  }

  @Override
  public RangeResult range(RangeQuery query, long atIndex) throws Rejection {
    EntrySource source = atIndex == 0 ? now : entriesAt(atIndex, query.range());

    touch(query.visitedKeys(source.count(query.range())));
    if (!FormatLevel.of(entries.level()).hasCorrectedResults()
        && query.limit() == Long.MAX_VALUE
        && query.order().by() == By.KEY) {
      return firstKeyOnly(source, query);
    }
    skipDeleted(query.range());
    if (query.order().by() == By.VALUE && query.content() != RangeQuery.Content.COUNT) {
      work.sortByValue(source, query.range());
      requireValues(source.range(RangeQuery.all(query.range())).entries());
    }
    return source.range(query);
  }

  /**
   * Level 2 stops after one key if the limit is the largest long. Its logs must replay unchanged.
   */
  private static RangeResult firstKeyOnly(EntrySource source, RangeQuery query) {
    RangeResult first =
        source.range(
            new RangeQuery(
                query.range(), 1, query.order(), RangeQuery.Filter.NONE, query.content()));
    return new RangeResult(
        first.entries().stream().filter(query.filter()::accepts).toList(), first.count(), false);
  }

  /** The changes since then count as touched keys, because they are undone for this read. */
  private EntrySource entriesAt(long index, KeyRange range) throws Rejection {
    History.View history = Check.present(entries.history(), "there is a history").current();
    if (index < history.oldest) {
      throw new Rejection(Rejection.Reason.COMPACTED, history.oldest);
    }
    if (index > history.newest()) {
      throw new Rejection(Rejection.Reason.FUTURE_INDEX, history.newest());
    }
    touch(history.end - history.numberOf(index + 1));
    return before.rolledBack(history, index, range, _ -> {});
  }

  @Override
  public KvEntry put(Bytes key, @Nullable KvValue value, long lease) throws Rejection {
    KvEntry current = entries.get(key);
    KvEntry entry;
    if (value == null) {
      KvEntry kept = Check.present(current, "a key that keeps its value exists");
      work.add(kept.valueLength());
      requireValues(List.of(kept));
      entry = kept.touched(lease, entries.index());
    } else {
      work.add(value.bytes().length());
      entry = entries.nextVersion(key, current, value, lease);
    }
    if (lease != KvEntry.NO_LEASE) {
      attach(lease, current);
    }
    planned.add(new Planned(current, entry, value == null ? Bytes.EMPTY : value.bytes()));
    now.set(entry.keyArray(), entry, current != null);
    return entry;
  }

  private void attach(long lease, @Nullable KvEntry current) throws Rejection {
    if (ownLeases.containsKey(lease)) {
      if (attached.merge(lease, 1, Integer::sum) > 1
          && FormatLevel.of(entries.level()).hasCorrectedResults()) {
        throw new Rejection(Rejection.Reason.LEASE_FULL, 1);
      }
      return;
    }
    Lease existing = entries.leases.get(lease);
    if (existing == null) {
      throw new Rejection(Rejection.Reason.LEASE_NOT_FOUND, lease);
    }
    if (current == null || current.lease() != lease) {
      int more = attached.merge(lease, 1, Integer::sum);
      int maxKeys = existing.ofOneKey() ? 1 : limits.maxLeaseKeys();
      if (entries.leases.keyCount(lease) + more > maxKeys) {
        throw new Rejection(Rejection.Reason.LEASE_FULL, maxKeys);
      }
    }
  }

  @Override
  public List<KvEntry> remove(KeyRange range) throws Rejection {
    touch(range.isOneKey() ? 1 : now.count(range));
    skipDeleted(range);
    List<KvEntry> removed = now.range(RangeQuery.all(range)).entries();
    for (KvEntry entry : removed) {
      planned.add(new Planned(entry, null, Bytes.EMPTY));
      now.set(entry.keyArray(), null, true);
    }
    return removed;
  }

  private void skipDeleted(KeyRange range) throws Rejection {
    if (!planned.isEmpty()) {
      work.skip(before.count(range) - now.count(range));
      work.passStored(now.storedIn(range));
    }
  }

  private void touch(long keys) throws Rejection {
    touched += keys;
    if (touched > limits.maxTouchedKeys()) {
      throw new Rejection(Rejection.Reason.TOO_MANY_KEYS, limits.maxTouchedKeys());
    }
  }

  @Override
  public long ownLease(long ttlMillis) throws Rejection {
    entries.leases.checkRoom(ownLeases.size() + 1);
    long id = entries.leases.freeId(entries.index(), ownLeases.size());
    ownLeases.put(id, Lease.granted(id, ttlMillis, entries.index(), true));
    return id;
  }

  @Override
  public void commit() {
    ownLeases.values().forEach(entries.leases::add);
    for (Planned change : planned) {
      if (change.next != null) {
        entries.replace(change.current, change.next, change.source);
      } else if (change.current != null) {
        entries.remove(change.current);
      }
    }
  }
}
