package raftkv.state.image;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.KvEntry;
import raftkv.state.sessions.CompletedRequest;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.SessionSlot;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;

/**
 * Builds a state from its items. The tree is bulk-loaded. The order of the rings and of the stored
 * answers follows from their log indexes. It rejects nothing: every check belongs in {@link
 * KvStateReader}, where verification runs it too. For one thread.
 */
final class StateBuilder {
  private final List<KvEntry> entries = new ArrayList<>();
  private final CapturedTable<Session> table = new CapturedTable<>();
  private final List<SessionSlot> slots = new ArrayList<>();
  private final List<CompletedRequest> stored = new ArrayList<>();

  private final List<PastChange> changes = new ArrayList<>();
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

  /** Begins with the head. The sum collects the hashes of all items. */
  void begin(StateHead first, HashSum allItems) {
    head = first;
    sum = allItems;
    ModelHead model = first.model();
    leases = new LeaseTable(allItems, model == null ? 0 : model.tickedMillis());
  }

  /** Adds a lease. */
  void add(Lease lease) {
    leases().admit(lease);
  }

  /** Adds an entry. Keys have to ascend. */
  void add(KvEntry entry) {
    entries.add(entry);
    if (leases().owns(entry)) {
      leases().attach(entry);
    }
  }

  /** Adds a change of the history, in log order. */
  void add(PastChange change) {
    changes.add(change);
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
  KvImage.Parts build() {
    StateHead read = Check.present(head, "the head came first");
    slots.sort(Comparator.comparingLong(slot -> slot.session.lastUsedIndex));
    stored.sort(Comparator.comparingLong(done -> done.index));
    Sessions sessions = new Sessions(sum, table, read.evictedThrough());
    sessions.limit(read.limits());
    ModelHead model = read.model();
    if (model != null) {
      sessions.limit(model.limits());
    }
    slots.forEach(sessions::admit);
    stored.forEach(sessions::admitAnswer);
    KvStore store = KvStore.bulkLoad(entries);
    return new KvImage.Parts(store, sessions, sum, model == null ? null : model(model, store));
  }

  /**
   * The entry after a change is the one before the next change of the same key, or else that of
   * now. So the changes are completed from the newest to the oldest.
   */
  private KvImage.Model model(ModelHead model, KvStore store) {
    Map<Bytes, KvEntry> later = new HashMap<>();
    List<History.Change> complete = new ArrayList<>(changes.size());
    for (int i = changes.size() - 1; i >= 0; i--) {
      PastChange change = changes.get(i);
      KvEntry after = null;
      if (!change.isDelete()) {
        KvEntry replaced = later.remove(change.key);
        after = replaced == null ? store.get(KvEntry.exact(change.key)) : replaced;
      }
      if (change.before != null) {
        later.put(change.key, change.before);
      }
      complete.add(new History.Change(change.index, change.before, after));
    }
    long maxBytes = model.limits().maxHistoryBytes();
    History history = new History(sum, maxBytes, model.start(), model.compacted());
    for (int i = complete.size() - 1; i >= 0; i--) {
      history.admit(complete.get(i));
    }
    leases().limit(model.limits());
    return new KvImage.Model(model.level(), model.limits(), leases(), history);
  }
}
