package raftkv.simulation.check;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.state.model.Compact;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.EndLeases;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;
import raftkv.state.model.Limit;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SetLimits;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;

/**
 * The state that the log describes, computed in the simplest way: a transaction copies all entries
 * and changes the originals, and a read of the past undoes all changes since. Shares only records
 * with the product, and no logic. Keys are strings of one character a byte, so their order is that
 * of the bytes.
 */
final class ReferenceState {
  private static final long RECORD_BYTES = 64;
  private static final long ENTRY_BYTES = 128;

  private record Lease(long grantIndex, long ttlMillis, boolean ofOneKey) {}

  /** Told the index of the grant of each lease that has ended because of its time. */
  private final LongConsumer ended;

  private TreeMap<String, KvEntry> entries = new TreeMap<>();
  private final TreeMap<Long, Lease> leases = new TreeMap<>();

  /** By id: what the log says that silent leases have left. */
  private final TreeMap<Long, Long> silentMillis = new TreeMap<>();

  /** All changes since the log began, also those that the product has forgotten. */
  private final List<History.Change> changes = new ArrayList<>();

  private long index;
  private int level = 1;

  // The history that the product still has.
  private @Nullable ModelLimits limits;
  private int first;
  private int counted;
  private long historyBytes;
  private long historyHeapBytes;

  /** The members that the last CONFIG entry lists; empty before the first. */
  private Set<NodeId> members = Collections.emptySet();

  /** A trim drops the newest revision only if it is larger than this. */
  long historyFloorBytes = Long.MAX_VALUE;

  /** The index at which the history began, or began again. */
  private long raisedAt;

  private long oldest;
  private long compacted;

  ReferenceState(LongConsumer ended) {
    this.ended = ended;
  }

  /**
   * Applies a command.
   *
   * @param told the product's answer, for the ids of leases that it has drawn itself
   * @return the expected answer
   */
  KvAnswer apply(KvCommand command, long atIndex, KvAnswer told) {
    index = atIndex;
    KvAnswer answer;
    try {
      answer = perform(command, told);
    } catch (Rejection rejection) {
      answer = new KvAnswer.Rejected(index, rejection.reason(), rejection.number(), false);
    }
    settle();
    silentMillis.keySet().retainAll(leases.keySet());
    return answer;
  }

  private KvAnswer perform(KvCommand command, KvAnswer told) throws Rejection {
    return switch (command) {
      case Put put -> {
        KvEntry entry = store(text(put.key()), put.value(), KvEntry.NO_LEASE);
        yield new Put.Done(index, entry.createIndex(), entry.version(), false);
      }
      case Delete delete -> delete(text(delete.key()), delete.expectedModIndex());
      case CompareAndSet swap -> swap(text(swap.key()), swap);
      case Txn txn -> transact(txn, told);
      case GrantLease grant -> grant(grant);
      case RevokeLease revoke -> revoke(revoke.lease());
      case EndLeases end -> end(end);
      case LeaseTimes times -> {
        times.leases().forEach(this::storeTime);
        yield new LeaseTimes.Done(index, false);
      }
      case LeaseTick tick -> {
        silentMillis.replaceAll((id, left) -> Math.max(0, left - tick.elapsedMillis()));
        tick.times().leases().forEach(this::storeTime);
        yield new LeaseTick.Done(index, silentMillis.size(), false);
      }
      case Compact compact -> compact(compact.oldest());
      case RaiseLevel raise -> raise(raise.level(), raise.limits());
      case SetLimits set -> {
        limits = modelLimits().with(set.change());
        configure(members);
        yield new SetLimits.Done(index, false);
      }
      case TrimHistory trim -> trim(trim.oldest());
      case ForgetClientIds _ -> new ForgetClientIds.Done(index, false);
      default -> throw new IllegalStateException("no model of " + command);
    };
  }

  private KvAnswer revoke(long lease) throws Rejection {
    if (!leases.containsKey(lease)) {
      throw new Rejection(Rejection.Reason.LEASE_NOT_FOUND, lease);
    }
    return new RevokeLease.Done(index, removeLease(lease), false);
  }

  // Single keys.

  private Delete.Done delete(String key, long expectedModIndex) {
    KvEntry current = entries.get(key);
    boolean holds =
        current != null
            && (expectedModIndex == Delete.ANY || expectedModIndex == current.modIndex());
    if (holds) {
      remove(key);
    }
    return new Delete.Done(index, holds, current, false);
  }

  private CompareAndSet.Done swap(String key, CompareAndSet swap) {
    KvEntry current = entries.get(key);
    boolean holds = holds(swap.condition(), current);
    KvEntry after = holds ? store(key, swap.value(), KvEntry.NO_LEASE) : current;
    return new CompareAndSet.Done(index, holds, after, false);
  }

  private static boolean holds(Condition condition, @Nullable KvEntry current) {
    if (current == null) {
      return condition instanceof Condition.Absent;
    }
    if (condition instanceof Condition.ValueIs value) {
      return current.value().equals(value.expected());
    }
    return condition instanceof Condition.ModIndexIs mod && mod.expected() == current.modIndex();
  }

  private KvEntry store(String key, KvValue value, long lease) {
    KvEntry before = entries.get(key);
    KvEntry.Versions versions =
        before == null
            ? new KvEntry.Versions(index, index, 1)
            : new KvEntry.Versions(before.createIndex(), index, before.version() + 1);
    KvEntry after = KvEntry.of(bytes(key), value, versions, lease);
    entries.put(key, after);
    changes.add(new History.Change(index, before, after));
    return after;
  }

  private void remove(String key) {
    changes.add(new History.Change(index, entries.remove(key), null));
  }

  // Leases.

  private GrantLease.Done grant(GrantLease grant) throws Rejection {
    checkRoom(1);
    if (leases.containsKey(grant.lease())) {
      throw new Rejection(Rejection.Reason.LEASE_EXISTS, grant.lease());
    }
    leases.put(grant.lease(), new Lease(index, grant.ttlMillis(), false));
    return new GrantLease.Done(index, grant.lease(), grant.ttlMillis(), false);
  }

  private void checkRoom(int more) throws Rejection {
    int max = modelLimits().maxLeases();
    if (leases.size() + more > max) {
      throw new Rejection(Rejection.Reason.TOO_MANY_LEASES, max);
    }
  }

  private EndLeases.Done end(EndLeases end) {
    long keys = 0;
    for (EndLeases.Ended each : end.leases()) {
      Lease lease = leases.get(each.lease());
      if (lease != null && lease.grantIndex == each.grantIndex()) {
        keys += removeLease(each.lease());
        ended.accept(each.grantIndex());
      }
    }
    return new EndLeases.Done(index, keys, false);
  }

  private void storeTime(LeaseTimes.Left time) {
    Lease lease = leases.get(time.lease());
    if (lease != null && lease.grantIndex == time.grantIndex()) {
      silentMillis.remove(time.lease());
      if (time.millis() < lease.ttlMillis) {
        silentMillis.put(time.lease(), time.millis());
      }
    }
  }

  /** By the index of their grant: the time that a new leader would give the silent leases. */
  NavigableMap<Long, Long> silentLeases() {
    NavigableMap<Long, Long> byGrant = new TreeMap<>();
    leases.forEach((id, lease) -> {
      // The leases of single keys may share a grant, and have no holder.
      if (silentMillis.containsKey(id) && !lease.ofOneKey) {
        byGrant.put(lease.grantIndex, silentMillis.get(id));
      }
    });
    return byGrant;
  }

  private long removeLease(long id) {
    leases.remove(id);
    List<String> keys = keysOf(entries, id);
    keys.forEach(this::remove);
    return keys.size();
  }

  List<Bytes> keysOf(long lease) {
    return keysOf(entries, lease).stream().map(ReferenceState::bytes).toList();
  }

  private static List<String> keysOf(NavigableMap<String, KvEntry> state, long lease) {
    return state.entrySet().stream()
        .filter(each -> each.getValue().lease() == lease)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** A lease of one key goes when its key leaves it. */
  private void leave(History.Change change) {
    KvEntry before = change.before();
    KvEntry after = change.after();
    if (before != null && (after == null || after.lease() != before.lease())) {
      Lease left = leases.get(before.lease());
      if (left != null && left.ofOneKey) {
        leases.remove(before.lease());
      }
    }
  }

  /** Whether the lease of that grant exists. */
  boolean hasLeaseOf(long grantIndex) {
    return leases.values().stream().anyMatch(lease -> lease.grantIndex == grantIndex);
  }

  int level() {
    return level;
  }

  int leaseCount() {
    return leases.size();
  }

  // Transactions.

  private Txn.Done transact(Txn txn, KvAnswer told) throws Rejection {
    long maxOperations =
        modelLimits()
            .online()
            .values()
            .getOrDefault(Limit.TXN_OPERATIONS, Limit.TXN_OPERATIONS.initial());
    if (txn.branches().then().size() > maxOperations) {
      throw new Rejection(Rejection.Reason.TOO_MANY_OPERATIONS, maxOperations);
    }
    TreeMap<String, KvEntry> before = new TreeMap<>(entries);
    TreeMap<Long, Lease> leasesBefore = new TreeMap<>(leases);
    int changesBefore = changes.size();
    try {
      TxnResult result = told instanceof Txn.Done done ? done.result() : null;
      TxnResult.Branch branch = new Transaction(before).run(txn.branches(), result);
      return new Txn.Done(index, newest(), branch, false);
    } catch (Rejection rejection) {
      entries = before;
      leases.clear();
      leases.putAll(leasesBefore);
      changes.subList(changesBefore, changes.size()).clear();
      throw rejection;
    }
  }

  /** The result of a transaction that only reads, in the state after an earlier index. */
  TxnResult.Branch read(TxnBranches branches, long atIndex) throws Rejection {
    ReferenceState past = new ReferenceState(grant -> {});
    past.entries = entriesAt(atIndex);
    past.limits = limits;
    return past.new Transaction(past.entries).run(branches, null);
  }

  /** A transaction. Its conditions look at the state before. */
  private final class Transaction {
    private final TreeMap<String, KvEntry> before;
    private final int changesBefore = changes.size();
    private final long newestBefore = newest();
    private final Map<Long, Integer> attached = new HashMap<>();
    private int ownLeases;

    Transaction(TreeMap<String, KvEntry> before) {
      this.before = before;
    }

    TxnResult.Branch run(TxnBranches branches, @Nullable TxnResult told) throws Rejection {
      boolean holds = branches.conditions().stream().allMatch(this::holds);
      List<TxnStep> steps = holds ? branches.then() : branches.otherwise();
      List<TxnResult> toldOfSteps = told instanceof TxnResult.Branch b ? b.results() : List.of();
      List<TxnResult> results = new ArrayList<>();
      for (TxnStep step : steps) {
        int at = results.size();
        results.add(perform(step, at < toldOfSteps.size() ? toldOfSteps.get(at) : null));
      }
      return new TxnResult.Branch(holds, results);
    }

    private boolean holds(Compare condition) {
      Collection<KvEntry> within = within(before, condition.range());
      return within.isEmpty()
          ? isTrue(condition, null)
          : within.stream().allMatch(entry -> isTrue(condition, entry));
    }

    private TxnResult perform(TxnStep step, @Nullable TxnResult told) throws Rejection {
      return switch (step) {
        case TxnStep.Nested(var branches) -> run(branches, told);
        case TxnStep.Remove(var range, boolean withPrevious) -> {
          List<KvEntry> removed = within(entries, range);
          removed.forEach(entry -> ReferenceState.this.remove(text(entry.key())));
          yield new TxnResult.Removed(removed.size(), withPrevious ? removed : List.of());
        }
        case TxnStep.Read read -> read(read);
        case TxnStep.Store store -> store(store, told);
      };
    }

    private TxnResult.Found read(TxnStep.Read read) throws Rejection {
      RangeQuery query = read.query();
      TreeMap<String, KvEntry> state = entries;
      if (read.atIndex() != 0) {
        if (read.atIndex() < oldest) {
          throw new Rejection(Rejection.Reason.COMPACTED, oldest);
        }
        if (read.atIndex() > newestBefore) {
          throw new Rejection(Rejection.Reason.FUTURE_INDEX, newestBefore);
        }
        state = undone(before, changesBefore, read.atIndex());
      }
      RangeResult found = select(within(state, query.range()), query);
      if (query.content() != RangeQuery.Content.KEYS) {
        return new TxnResult.Found(found);
      }
      List<KvEntry> keys = found.entries().stream().map(KvEntry::withoutValue).toList();
      return new TxnResult.Found(new RangeResult(keys, found.count(), found.hasMore()));
    }

    private TxnResult.Stored store(TxnStep.Store store, @Nullable TxnResult told) throws Rejection {
      String key = text(store.key());
      KvEntry current = entries.get(key);
      boolean keepsLease = store.lease() == TxnStep.LeaseChange.KEEP;
      if (current == null && (store.keepsValue() || keepsLease)) {
        throw new Rejection(Rejection.Reason.KEY_NOT_FOUND, 0);
      }
      KvValue value = current != null && store.keepsValue() ? current.value() : store.value();
      long lease = KvEntry.NO_LEASE;
      if (store.lease() == TxnStep.LeaseChange.OWN) {
        lease = ownLease(store.leaseNumber(), told);
      } else if (store.lease() == TxnStep.LeaseChange.ATTACH) {
        lease = store.leaseNumber();
        attach(key, lease);
      } else if (keepsLease && current != null) {
        lease = current.lease();
      }
      KvEntry entry = ReferenceState.this.store(key, value, lease);
      return new TxnResult.Stored(
          entry.createIndex(), entry.version(), lease, store.withPrevious() ? current : null);
    }

    /** The product may draw any id that is free. */
    private long ownLease(long ttlMillis, @Nullable TxnResult told) throws Rejection {
      checkRoom(1);
      ownLeases++;
      long drawn = told instanceof TxnResult.Stored stored ? stored.lease() : -ownLeases;
      long id = leases.containsKey(drawn) ? KvEntry.NO_LEASE : drawn;
      leases.put(id, new Lease(index, ttlMillis, true));
      if (level >= 3) {
        attached.put(id, 1);
      }
      return id;
    }

    private void attach(String key, long id) throws Rejection {
      Lease lease = leases.get(id);
      if (lease == null) {
        throw new Rejection(Rejection.Reason.LEASE_NOT_FOUND, id);
      }
      KvEntry current = before.get(key);
      if (current == null || current.lease() != id) {
        int max = lease.ofOneKey ? 1 : modelLimits().maxLeaseKeys();
        if (keysOf(before, id).size() + attached.merge(id, 1, Integer::sum) > max) {
          throw new Rejection(Rejection.Reason.LEASE_FULL, max);
        }
      }
    }
  }

  private static boolean isTrue(Compare condition, @Nullable KvEntry entry) {
    int order;
    if (condition.property() == Compare.Property.VALUE) {
      if (entry == null) {
        return false;
      }
      order = text(entry.value().bytes()).compareTo(text(condition.value()));
    } else {
      order = Long.compare(entry == null ? 0 : number(condition, entry), condition.number());
    }
    return switch (condition.relation()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
    };
  }

  private static long number(Compare condition, KvEntry entry) {
    return switch (condition.property()) {
      case CREATE_INDEX -> entry.createIndex();
      case MOD_INDEX -> entry.modIndex();
      case VERSION -> entry.version();
      case LEASE -> entry.lease();
      case VALUE -> throw new IllegalStateException("a value is no number");
    };
  }

  // Ranges.

  private static List<KvEntry> within(TreeMap<String, KvEntry> state, KeyRange range) {
    String from = text(Bytes.wrap(range.from()));
    byte[] end = range.end();
    String to = end == null ? null : text(Bytes.wrap(end));
    if (to != null && to.compareTo(from) <= 0) {
      return List.of();
    }
    return List.copyOf((to == null ? state.tailMap(from) : state.subMap(from, to)).values());
  }

  /** Reads a range in the state after an earlier index. */
  RangeResult range(RangeQuery query, long atIndex) {
    return select(within(entriesAt(atIndex), query.range()), query);
  }

  private static RangeResult select(List<KvEntry> within, RangeQuery query) {
    if (query.content() == RangeQuery.Content.COUNT) {
      return new RangeResult(List.of(), within.size(), false);
    }
    List<KvEntry> kept = new ArrayList<>(within);
    RangeQuery.Filter filter = query.filter();
    kept.removeIf(entry ->
        entry.modIndex() < filter.minModIndex()
            || (filter.maxModIndex() > 0 && entry.modIndex() > filter.maxModIndex())
            || entry.createIndex() < filter.minCreateIndex()
            || (filter.maxCreateIndex() > 0 && entry.createIndex() > filter.maxCreateIndex()));
    Comparator<KvEntry> order =
        switch (query.order().by()) {
          case KEY -> Comparator.comparing(entry -> text(entry.key()));
          case VERSION -> Comparator.comparingLong(KvEntry::version);
          case CREATE_INDEX -> Comparator.comparingLong(KvEntry::createIndex);
          case MOD_INDEX -> Comparator.comparingLong(KvEntry::modIndex);
          case VALUE -> Comparator.comparing(entry -> text(entry.value().bytes()));
        };
    kept.sort(query.order().descending() ? order.reversed() : order);
    boolean more = query.limit() > 0 && kept.size() > query.limit();
    List<KvEntry> first = more ? kept.subList(0, (int) query.limit()) : kept;
    return new RangeResult(first, within.size(), more);
  }

  // The past.

  /** The entry of a key after an earlier index, or null. */
  @Nullable KvEntry entryAt(Bytes key, long atIndex) {
    String wanted = text(key);
    KvEntry entry = entries.get(wanted);
    for (int i = changes.size() - 1; i >= 0 && changes.get(i).index() > atIndex; i--) {
      History.Change change = changes.get(i);
      entry = text(Bytes.wrap(change.key())).equals(wanted) ? change.before() : entry;
    }
    return entry;
  }

  private TreeMap<String, KvEntry> entriesAt(long atIndex) {
    return undone(entries, changes.size(), atIndex);
  }

  private TreeMap<String, KvEntry> undone(TreeMap<String, KvEntry> state, int end, long atIndex) {
    TreeMap<String, KvEntry> past = new TreeMap<>(state);
    for (int i = end - 1; i >= 0 && changes.get(i).index() > atIndex; i--) {
      History.Change change = changes.get(i);
      String key = text(Bytes.wrap(change.key()));
      KvEntry before = change.before();
      if (before == null) {
        past.remove(key);
      } else {
        past.put(key, before);
      }
    }
    return past;
  }

  /** The changes of a range from one index to another, both included. */
  List<History.Change> changes(KeyRange range, long from, long through) {
    List<History.Change> found = new ArrayList<>();
    for (int i = changes.size() - 1; i >= 0 && changes.get(i).index() >= from; i--) {
      History.Change change = changes.get(i);
      if (change.index() <= through && isIn(range, change.key())) {
        found.add(0, change);
      }
    }
    return found;
  }

  private static boolean isIn(KeyRange range, byte[] key) {
    String text = text(Bytes.wrap(key));
    byte[] end = range.end();
    return text.compareTo(text(Bytes.wrap(range.from()))) >= 0
        && (end == null || text.compareTo(text(Bytes.wrap(end))) < 0);
  }

  private RaiseLevel.Done raise(int target, ModelLimits agreed) {
    if (limits != null && target > level && level < 3) {
      limits = limits.with(agreed.online());
    }
    level = Math.max(level, target);
    if (limits == null) {
      limits = agreed;
      raisedAt = index;
      oldest = index;
      first = changes.size();
      counted = first;
    }
    return new RaiseLevel.Done(index, false);
  }

  private TrimHistory.Done trim(long wanted) {
    while (first < changes.size() && changes.get(first).index() < Math.min(wanted, newest())) {
      forgetOldest();
    }
    if (wanted > newest() && historyBytes > historyFloorBytes) {
      oldest = newest() + 1;
      forgetBefore(oldest);
      raisedAt = oldest;
    }
    return new TrimHistory.Done(index, false);
  }

  private Compact.Done compact(long wanted) throws Rejection {
    if (wanted <= compacted) {
      throw new Rejection(Rejection.Reason.COMPACTED, oldest);
    }
    if (wanted > newest()) {
      throw new Rejection(Rejection.Reason.FUTURE_INDEX, newest());
    }
    forgetBefore(wanted);
    compacted = wanted;
    oldest = Math.max(oldest, wanted);
    return new Compact.Done(index, false);
  }

  /** The index of the newest change, or of the raise of the level if there is none since. */
  long newest() {
    long last = changes.isEmpty() ? 0 : changes.getLast().index();
    return Math.max(last, raisedAt);
  }

  /** The oldest index that can be read; 0 at level 1. */
  long oldest() {
    return oldest;
  }

  /** Adds the changes of the last command to the history, and forgets the oldest ones. */
  private void settle() {
    ModelLimits agreed = limits;
    if (agreed == null) {
      return;
    }
    for (; counted < changes.size(); counted++) {
      leave(changes.get(counted));
      historyBytes += sizeBytes(changes.get(counted));
      historyHeapBytes += heapBytes(changes.get(counted));
    }
    while (isHistoryTooLarge(agreed) && changes.get(first).index() < newest()) {
      forgetOldest();
    }
  }

  /** Sets the members, and forgets the heaps of all other nodes. */
  void configure(Set<NodeId> listed) {
    members = listed;
    if (!listed.isEmpty()) {
      limits = modelLimits().withHeapsOf(listed);
    }
  }

  private boolean isHistoryTooLarge(ModelLimits agreed) {
    OnlineLimits online = agreed.online();
    return historyBytes > online.bound(Limit.HISTORY_BYTES)
        || (online.heaps().isEmpty() && historyBytes > agreed.maxHistoryBytes())
        || new TreeMap<>(online.heaps())
            .values().stream().anyMatch(heap -> historyHeapBytes > heap / 4);
  }

  /** The fixed sizes of ADR 62. */
  private static long heapBytes(History.Change change) {
    KvEntry before = change.before();
    if (before == null) {
      return 72L + change.key().length;
    }
    int valueBytes = before.value().bytes().length();
    return 72L + 112 + before.key().length() + (valueBytes < 512 ? valueBytes : 32);
  }

  private void forgetOldest() {
    forgetBefore(changes.get(first).index() + 1);
    oldest = changes.get(first).index();
  }

  private void forgetBefore(long wanted) {
    for (; first < changes.size() && changes.get(first).index() < wanted; first++) {
      historyBytes -= sizeBytes(changes.get(first));
      historyHeapBytes -= heapBytes(changes.get(first));
    }
  }

  private static long sizeBytes(History.Change change) {
    KvEntry before = change.before();
    return RECORD_BYTES
        + (before == null
            ? 0
            : ENTRY_BYTES + before.key().length() + before.value().bytes().length());
  }

  OnlineLimits onlineLimits() {
    return limits == null ? OnlineLimits.NONE : limits.online();
  }

  private ModelLimits modelLimits() {
    if (limits == null) {
      throw new IllegalStateException("the state has level 1");
    }
    return limits;
  }

  private static String text(Bytes bytes) {
    return new String(bytes.array(), bytes.offset(), bytes.length(), StandardCharsets.ISO_8859_1);
  }

  private static Bytes bytes(String key) {
    return Bytes.wrap(key.getBytes(StandardCharsets.ISO_8859_1));
  }
}
