package raftkv.state.image;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.KvEntry;
import raftkv.state.sessions.CompletedRequest;
import raftkv.state.sessions.EvictedIds;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.SessionSlot;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Builds a state from its items. The tree is bulk-loaded. The order of the rings and of the stored
 * answers follows from their log indexes. It rejects nothing: every check belongs in {@link
 * KvStateReader}, where verification runs it too. For one thread.
 */
final class StateBuilder {
  /** Takes each value that belongs on disk, and returns its location; null to keep them. */
  private final @Nullable ToLongFunction<byte[]> valueStore;

  private boolean storesValues;
  private List<KvEntry> entries = new ArrayList<>();
  private @Nullable KvStore tree;
  private final CapturedTable<Session> table = new CapturedTable<>();
  private final List<SessionSlot> slots = new ArrayList<>();
  private final List<CompletedRequest> stored = new ArrayList<>();

  private final HistoryBuilder changes = new HistoryBuilder();
  private @Nullable LeaseTable leases;
  private @Nullable StateHead head;
  private HashSum sum = new HashSum();

  /** A change of the history, which names the entry after it only by its hash. */
  record PastChange(
      long index, Bytes key, @Nullable KvEntry before, long afterHigh, long afterLow) {

    boolean isDelete() {
      return afterHigh == 0 && afterLow == 0;
    }
  }

  StateBuilder(@Nullable ToLongFunction<byte[]> valueStore) {
    this.valueStore = valueStore;
  }

  /** Begins with the head. The sum collects the hashes of all items. */
  void begin(StateHead first, HashSum allItems) {
    head = first;
    sum = allItems;
    ModelHead model = first.model();
    storesValues = model != null && FormatLevel.of(model.level()).storesValuesOnDisk();
    leases = new LeaseTable(allItems, model == null ? 0 : model.tickedMillis());
  }

  /** Adds a lease. */
  void add(Lease lease) {
    leases().admit(lease);
  }

  /** Adds an entry. Keys have to ascend. */
  void add(KvEntry entry) {
    maybeDropValue(entry);
    entries.add(entry);
    if (leases().owns(entry)) {
      leases().attach(entry);
    }
  }

  /** Adds a change of the history, in log order. */
  void add(PastChange change) {
    maybeDropValue(change.before);
    changes.add(change, tree());
  }

  private void maybeDropValue(@Nullable KvEntry entry) {
    ValueHandle handle = storesValues && entry != null ? entry.handle() : null;
    if (handle != null && valueStore != null) {
      handle.move(ValueLocation.NONE, valueStore.applyAsLong(handle.bytes()));
      handle.evict();
    }
  }

  /** Called after the last entry. Frees the list before the history needs memory. */
  private KvStore tree() {
    if (tree == null) {
      tree = KvStore.bulkLoad(entries);
      entries = List.of();
    }
    return tree;
  }

  private LeaseTable leases() {
    return Check.present(leases, "the head came first");
  }

  /** Adds a session and returns its slot. */
  SessionSlot slot(Session session) {
    SessionSlot slot = new SessionSlot(session, table.add(session));
    slots.add(slot);
    return slot;
  }

  /** Adds a completed request to its session. Sequence numbers have to ascend. */
  void add(CompletedRequest done) {
    done.slot.session.completed.add(done);
    if (done.hasStoredAnswer()) {
      stored.add(done);
    }
  }

  /** Returns the contents for a state machine. */
  KvImage.Parts build(AuthState auth, @Nullable EvictedIds evictedIds) {
    StateHead read = Check.present(head, "the head came first");
    slots.sort(Comparator.comparingLong(slot -> slot.session.lastUsedIndex));
    stored.sort(Comparator.comparingLong(done -> done.index));
    Sessions sessions = new Sessions(sum, table, read.evictedThrough());
    sessions.limit(read.limits());
    ModelHead model = read.model();
    if (model != null) {
      sessions.limit(model.limits(), model.level());
    }
    slots.forEach(sessions::admit);
    stored.forEach(sessions::admitAnswer);
    if (evictedIds != null) {
      sessions.admitEvictedIds(evictedIds);
    }
    KvStore store = tree();
    return new KvImage.Parts(store, sessions, sum, model == null ? null : model(model, auth));
  }

  private KvImage.Model model(ModelHead model, AuthState auth) {
    long maxBytes = model.limits().maxHistoryBytes();
    // A restore evicts all earlier sessions, which is the only trace that it leaves in the state.
    long origin = Check.present(head, "the head came first").evictedThrough() + 1;
    History history = new History(sum, maxBytes, model.start(), model.compacted(), origin);
    changes.moveTo(history);
    leases().limit(model.limits());
    return new KvImage.Model(model.level(), model.limits(), leases(), history, auth);
  }
}
