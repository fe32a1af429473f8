package raftkv.state;

import java.util.Collection;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.AuthTable;
import raftkv.state.image.KvImage;
import raftkv.state.image.ModelCapture;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.Accounts;
import raftkv.state.model.Entries;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Rejection;
import raftkv.state.model.TxnEntries;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/**
 * Applies operations to the entries, their leases and their history, and updates the state hash.
 * Owned by the loop.
 */
final class Operations implements Entries {
  final KvStore store;
  final LeaseTable leases;
  final AuthTable auth;

  /** Set by the state machine before it applies an entry. */
  long historyFloorBytes;

  private final HashSum hash;
  private KvLimits limits = KvLimits.DEFAULTS;
  private KvLimits widestLimits = limits.widest();
  private KvLimits highestLimits = widestLimits.withLongestTxns();
  private int level = 1;

  /** Null at level 1. */
  private @Nullable ModelLimits modelLimits;

  /** Null at level 1. */
  private @Nullable History history;

  /** What the pinned capture holds besides keys and history. */
  private long pinnedTableBytes;

  /** Whether this state has followed the log from its start, and has applied no operation yet. */
  private boolean untouched;

  /** The log index of the current operation. */
  private long index;

  /**
   * Is told of each large value that the current operation stores, and of its bytes in the command.
   */
  private BiConsumer<ValueHandle, Bytes> newValues = (handle, source) -> {};

  Operations(HashSum hash) {
    this(new KvStore(), new LeaseTable(hash), AuthState.NONE, hash);
    untouched = true;
  }

  private Operations(KvStore store, LeaseTable leases, AuthState users, HashSum hash) {
    this.store = store;
    this.hash = hash;
    this.leases = leases;
    this.auth = new AuthTable(hash, users);
    leases.deleteBy(this::removeKey);
  }

  /** Continues with the state of a snapshot. */
  static Operations of(KvImage.Parts parts, KvLimits limits) {
    KvImage.Model model = parts.model();
    LeaseTable leases = model == null ? new LeaseTable(parts.sum()) : model.leases();
    AuthState users = model == null ? AuthState.NONE : model.auth();
    Operations operations = new Operations(parts.store(), leases, users, parts.sum());
    operations.limit(limits);
    if (model != null) {
      operations.level = model.level();
      operations.continueWith(model.limits(), model.history());
    }
    return operations;
  }

  void limit(KvLimits agreed) {
    limits = agreed.with(onlineLimits());
    widestLimits = limits.widest();
    highestLimits = widestLimits.withLongestTxns();
  }

  /** The limits in force. */
  KvLimits limits() {
    return limits;
  }

  /** The highest limits that an operator can set. All stored keys and values meet them. */
  KvLimits highestLimits() {
    return highestLimits;
  }

  OnlineLimits onlineLimits() {
    return modelLimits == null ? OnlineLimits.NONE : modelLimits.online();
  }

  private void continueWith(ModelLimits agreed, History past) {
    modelLimits = agreed;
    history = past;
    leases.limit(agreed);
    past.limit(agreed);
    limit(limits);
  }

  @Override
  public int level() {
    return level;
  }

  @Nullable ModelLimits modelLimits() {
    return modelLimits;
  }

  @Nullable History history() {
    return history;
  }

  /** The approximate heap that entries, leases, users and roles take. */
  long dataBytes() {
    return (FormatLevel.of(level).storesValuesOnDisk() ? store.indexBytes() : store.residentBytes())
        + leases.heapBytes()
        + auth.state().heapBytes();
  }

  long allocatedBytes() {
    return store.allocatedBytes() + (history == null ? 0 : history.allocatedBytes());
  }

  /**
   * Sessions, leases and users count in full from the start. They are small beside the keys, and a
   * single entry can drop any part of them, such as a large stored answer or a thousand leases.
   */
  void pin(long appliedIndex, long sessionBytes) {
    pinnedTableBytes = sessionBytes + leases.capturedBytes() + auth.state().heapBytes();
    store.pin(appliedIndex);
    if (history != null) {
      history.pin();
    }
  }

  long retainedBytes() {
    return pinnedTableBytes
        + store.retainedBytes()
        + (history == null ? 0 : history.retainedBytes());
  }

  /** The approximate heap that the history takes. */
  long historyBytes() {
    if (history == null) {
      return 0;
    }
    return FormatLevel.of(level).storesValuesOnDisk() ? history.heapBytes() : history.sizeBytes();
  }

  long storedValueBytes() {
    return store.storedBytes() + (history == null ? 0 : history.storedBytes());
  }

  /** Adds the recomputed hashes of everything here to the sum. */
  void addTo(HashSum sum) {
    store.current().scan(entry -> addRecomputed(sum, entry));
    leases.addTo(sum);
    auth.state().addTo(sum);
    if (history != null && modelLimits != null) {
      history.addTo(sum);
      sum.add(modelLimits.hash(level));
    }
  }

  private static boolean addRecomputed(HashSum sum, KvEntry entry) {
    sum.add(entry.computeHash());
    return true;
  }

  /** Captures what level 2 adds in O(1); null at level 1. */
  @Nullable ModelCapture captureModel() {
    return history == null || modelLimits == null
        ? null
        : new ModelCapture(
            level,
            modelLimits,
            leases.capture(),
            leases.tickedMillis(),
            history.capture(),
            auth.state());
  }

  /** Returns the refusal of an operation whatever the entries are, or null. */
  KvAnswer.@Nullable Refused refusalOf(KvCommand.Operation operation) {
    return operation.refusalOf(
        FormatLevel.of(level).hasOnlineLimits() && operation.freesSpace() ? widestLimits : limits);
  }

  /** Prepares for the operation of a log entry. Throws {@link ValuesNotLoaded} if it must wait. */
  void prepare(KvCommand.Operation operation, LogEntry entry, ValueCache cache) {
    if (FormatLevel.of(level).storesValuesOnDisk()) {
      index = entry.index();
      newValues =
          (handle, source) ->
              cache.written(handle, entry.position(), source.offset() - entry.encoded().offset());
      if (operation.identity() == null || refusalOf(operation) == null) {
        operation.requireValues(this);
      }
    }
  }

  /** Returns a state without keys. It keeps the level, the limits and the users' rights. */
  Operations emptied(HashSum sum) {
    auth.state().addTo(sum);
    Operations empty = new Operations(new KvStore(), new LeaseTable(sum), auth.state(), sum);
    empty.limit(limits);
    if (modelLimits != null) {
      empty.raise(level, modelLimits);
    }
    return empty;
  }

  /** Applies the operation at the index, or returns a refusal. */
  KvAnswer apply(KvCommand.Operation operation, long atIndex) {
    boolean known = operation.neededLevel() <= level();
    Check.that(known, "the leader waits for the level that a command needs");
    KvAnswer refusal = refusalOf(operation);
    index = atIndex;
    if (refusal != null) {
      return refusal instanceof KvAnswer.Rejected rejected ? rejected.at(index) : refusal;
    }
    long leaseBytes = leases.heapBytes();
    KvAnswer answer;
    try {
      answer = operation.applyTo(this);
    } catch (Rejection rejection) {
      answer = rejection.answer(index);
    }
    untouched = false;
    if (history != null) {
      history.countWritten(leases.heapBytes() - leaseBytes);
      history.trim();
    }
    return answer;
  }

  @Override
  public long index() {
    return index;
  }

  @Override
  public long newestChange() {
    return Check.present(history, "the history needs level 2").newest();
  }

  @Override
  public @Nullable KvEntry get(Bytes key) {
    return store.get(KvEntry.exact(key));
  }

  @Override
  public KvEntry put(Bytes key, @Nullable KvEntry current, KvValue value) {
    KvEntry entry = nextVersion(key, current, value, KvEntry.NO_LEASE);
    replace(current, entry, value.bytes());
    return entry;
  }

  /**
   * Returns the entry after a put. A key leaves its lease unless it is named here. A large value
   * that fills its log entry shares that entry's array until it is evicted (ADR 109).
   */
  KvEntry nextVersion(Bytes key, @Nullable KvEntry current, KvValue value, long lease) {
    boolean pinsTooMuch =
        value.bytes().length() >= ValueHandle.MIN_BYTES
            && !(FormatLevel.of(level).storesValuesOnDisk() && ValueCache.mayShare(value.bytes()));
    KvValue kept = pinsTooMuch ? value.detached() : value;
    return current == null
        ? KvEntry.created(key, kept, lease, index)
        : current.changed(kept, lease, index);
  }

  /** Stores an entry whose value has the bytes of {@code source}, or is kept if that is empty. */
  void replace(@Nullable KvEntry current, KvEntry entry, Bytes source) {
    ValueHandle handle = entry.handle();
    if (handle != null && source.length() > 0 && FormatLevel.of(level).storesValuesOnDisk()) {
      newValues.accept(handle, source);
    }
    store.put(entry);
    hash.add(entry);
    if (current != null) {
      hash.subtract(current);
    }
    moveLease(current, entry);
    changed(current, entry);
  }

  @Override
  public void remove(KvEntry current) {
    store.removePresent(current);
    hash.subtract(current);
    moveLease(current, null);
    changed(current, null);
  }

  private void removeKey(byte[] key) {
    remove(Check.present(store.get(key), "the key of a lease exists"));
  }

  private void moveLease(@Nullable KvEntry before, @Nullable KvEntry after) {
    long old = before == null ? KvEntry.NO_LEASE : before.lease();
    long now = after == null ? KvEntry.NO_LEASE : after.lease();
    if (old == now) {
      if (FormatLevel.of(level).hasCorrectedResults() && after != null && leases.owns(after)) {
        // The key may have outlived an earlier lease with this id.
        leases.attach(after);
      }
      return;
    }
    if (before != null && old != KvEntry.NO_LEASE) {
      leases.detach(before);
    }
    if (after != null && now != KvEntry.NO_LEASE) {
      leases.attach(after);
    }
  }

  private void changed(@Nullable KvEntry before, @Nullable KvEntry after) {
    if (history != null) {
      history.add(new History.Change(index, before, after));
    }
  }

  @Override
  public TxnEntries begin() {
    return new Transaction(this, Check.present(modelLimits, "transactions need level 2"));
  }

  @Override
  public LeaseTable leases() {
    return leases;
  }

  @Override
  public Accounts accounts() {
    return auth;
  }

  @Override
  public void compact(long oldest) throws Rejection {
    Check.present(history, "the history needs level 2").compact(oldest, level());
  }

  @Override
  public void raise(int target, ModelLimits proposed) {
    if (target <= level) {
      return;
    }
    boolean keepsLimits = FormatLevel.of(level).hasOnlineLimits();
    ModelLimits agreed = modelLimits;
    if (agreed == null) {
      agreed = proposed;
      History begun = History.beginningAt(index, agreed.maxHistoryBytes(), hash);
      if (untouched) {
        begun.markWhole();
      }
      continueWith(agreed, begun);
    } else {
      hash.subtract(agreed.hash(level));
    }
    level = target;
    hash.add(agreed.hash(level));
    if (!keepsLimits) {
      setLimits(proposed.online());
    }
  }

  @Override
  public void setLimits(OnlineLimits change) {
    changeLimits(before -> before.with(change));
  }

  /** Drops the heaps of removed members, which no longer limit the data or the history. */
  void keepHeapsOf(Collection<NodeId> members) {
    changeLimits(before -> before.withHeapsOf(members));
  }

  private void changeLimits(UnaryOperator<ModelLimits> change) {
    ModelLimits before = Check.present(modelLimits, "limits need level 2");
    ModelLimits after = change.apply(before);
    hash.subtract(before.hash(level));
    hash.add(after.hash(level));
    continueWith(after, Check.present(history, "the history needs level 2"));
  }

  @Override
  public void trimHistory(long oldest) {
    Check.present(history, "the history needs level 2").trimBefore(oldest, historyFloorBytes);
  }
}
