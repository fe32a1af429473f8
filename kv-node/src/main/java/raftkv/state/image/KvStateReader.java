package raftkv.state.image;

import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.ports.CheckpointSink;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.ports.StoredValue;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.SettingsHash;
import raftkv.state.model.ValueKind;
import raftkv.state.sessions.CompletedRequest;
import raftkv.state.sessions.EvictedIds;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.SessionSlot;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.values.ValueHandle;

/**
 * Reads a state that {@link StateWriter} wrote, and computes its hash. Damaged input causes a
 * {@link MalformedInput}. Memory is allocated only for bytes that arrived. For one thread.
 */
public final class KvStateReader implements StateReader {
  private final ItemCutter cutter = new ItemCutter(this::takeItem);
  private final HashSum sum = new HashSum();
  private final CrossChecks crossChecks = new CrossChecks();
  private final AuthReader accounts = new AuthReader();

  /** Collects the contents; null if the state is only checked. */
  private final @Nullable StateBuilder builder;

  private final @Nullable StateListener listener;
  private @Nullable StateHead head;
  private long entries;
  private long sessions;
  private Bytes lastKey = Bytes.EMPTY;
  private long lastOpened;
  private @Nullable SessionSlot slot;

  /** The number of completed requests that are still missing for this session. */
  private int completedMissing;

  private long lastNumber;
  private @Nullable EvictedIds evictedIds;
  private int lastPage = -1;
  private long leases;
  private long lastLease;
  private long changes;
  private long lastChange;
  private @Nullable Consumer<ValueHandle> handles;
  private Consumer<StoredValue> storedValues = value -> {};
  private @Nullable ItemConversion conversion;

  private KvStateReader(@Nullable StateBuilder builder, @Nullable StateListener listener) {
    this.builder = builder;
    this.listener = listener;
  }

  /** Returns a reader that builds the state. */
  public static KvStateReader building() {
    return new KvStateReader(new StateBuilder(null), null);
  }

  /**
   * Like {@link #building}, but does not keep the values that belong on disk.
   *
   * @param valueStore takes each of them, and returns the location for its handle
   */
  public static KvStateReader indexing(ToLongFunction<byte[]> valueStore) {
    return new KvStateReader(new StateBuilder(valueStore), null);
  }

  /** Returns a reader that only computes the hash. */
  public static KvStateReader checking() {
    return new KvStateReader(null, null);
  }

  /** Returns a reader that computes the hash and reports each item to the listener. */
  public static KvStateReader reporting(StateListener listener) {
    return new KvStateReader(null, listener);
  }

  @Override
  public void acceptHandles(Consumer<ValueHandle> handleListener) {
    handles = handleListener;
  }

  @Override
  public void reportStored(Consumer<StoredValue> valueListener) {
    storedValues = valueListener;
  }

  @Override
  public void convertTo(CheckpointSink sink, @Nullable StateCapture present) {
    conversion = new ItemConversion(sink, (KvCapture) present);
  }

  @Override
  public Expansion expanding(Function<ValueHandle, byte[]> values) {
    return new ItemExpansion(this, values);
  }

  @Override
  public Bytes withoutSecrets(Bytes firstPiece) {
    return AuthHead.withoutSecrets(firstPiece);
  }

  @Override
  public void take(Bytes piece) {
    cutter.take(piece);
  }

  @Override
  public StateImage finish() {
    MalformedInput.unless(cutter.isAtEnd(), "the state ends in the middle of an item");
    StateHead read = head();
    MalformedInput.unless(entries == read.entries(), "entries are missing");
    MalformedInput.unless(sessions == read.sessions(), "sessions are missing");
    MalformedInput.unless(completedMissing == 0, "completed requests of a session are missing");
    ModelHead more = read.model();
    if (more != null) {
      MalformedInput.unless(leases == more.leases(), "leases are missing");
      MalformedInput.unless(changes == more.changes(), "changes are missing");
      sum.add(more.limits().hash(more.level()));
      LeaseTable.hashOfTicks(more.tickedMillis()).ifPresent(sum::add);
      sum.add(History.hashOfBounds(more.start(), more.compacted()));
    }
    AuthState auth = accounts.finish(listener);
    auth.addTo(sum);
    crossChecks.finish();
    if (conversion != null) {
      conversion.flush();
    }
    Membership membership = read.membership();
    sum.add(SettingsHash.of(membership, read.limits()));
    finishEvictions(read);
    KvImage.Parts parts = builder == null ? null : builder.build(auth, evictedIds);
    return new KvImage(read.index(), sum.value(), membership, read.limits(), parts);
  }

  private void finishEvictions(StateHead read) {
    if (read.evictedThrough() > 0) {
      sum.add(Sessions.hashOfEvictedThrough(read.evictedThrough()));
    }
    if (evictedIds != null) {
      MalformedInput.unless(
          evictedIds.pageCount() == read.filterPages(), "pages of the filter are missing");
      sum.add(evictedIds.hash());
    }
  }

  private void takeItem(Bytes item) {
    ByteReader reader = new ByteReader(item);
    int kind = reader.oneByte();
    KvEntry entry = null;
    switch (kind) {
      case StateFormat.HEAD -> takeHead(reader);
      case StateFormat.ENTRY -> entry = takeEntry(reader, null);
      case StateFormat.SESSION -> takeSession(reader);
      case StateFormat.COMPLETED -> takeCompleted(reader);
      case StateFormat.LEASE -> takeLease(reader);
      case StateFormat.CHANGE -> entry = takeChange(reader, null);
      case StateFormat.STORED -> takeStored(reader);
      case StateFormat.USER -> accounts.takeUser(reader);
      case StateFormat.ROLE -> accounts.takeRole(reader);
      case StateFormat.FILTER_PAGE -> takeFilterPage(reader);
      default -> throw MalformedInput.newer("kind of item", kind, StateFormat.FILTER_PAGE);
    }
    reader.end();
    if (conversion != null) {
      conversion.add(
          item, entry != null && entry.handle() != null && storesValues() ? entry : null);
    }
  }

  private boolean storesValues() {
    return head().model() != null && FormatLevel.of(model().level()).storesValuesOnDisk();
  }

  private void takeStored(ByteReader reader) {
    if (handles == null || !storesValues()) {
      throw MalformedInput.because("it refers to values in the files of a data directory");
    }
    StoredItems.Reference stored = StoredItems.Reference.read(reader);
    handles.accept(stored.handle());
    KvEntry entry =
        switch (reader.oneByte()) {
          case StateFormat.ENTRY -> takeEntry(reader, stored);
          case StateFormat.CHANGE -> takeChange(reader, stored);
          default -> null;
        };
    if (entry == null) {
      throw MalformedInput.because("a value handle has no entry");
    }
    storedValues.accept(new LargeEntries.Large(entry, stored.handle()));
  }

  static KvEntry resolved(KvEntry entry, StoredItems.@Nullable Reference stored) {
    if (stored == null) {
      return entry;
    }
    MalformedInput.unless(entry.valueLength() == 0, "an entry has both a value and a handle");
    return entry.withStored(stored.handle(), stored.hashHigh(), stored.hashLow());
  }

  private void takeHead(ByteReader reader) {
    MalformedInput.unless(head == null, "the state has two heads");
    head = StateHead.read(reader);
    evictedIds =
        head.filterPages() == StateFormat.NO_FILTER
            ? null
            : new EvictedIds(head.hasHexFilter() ? 2 : 1);
    if (head.model() != null) {
      crossChecks.historyStartsAt(model().start());
      accounts.expect(model().auth());
    }
    if (builder != null) {
      builder.begin(head, sum);
    }
  }

  private void takeLease(ByteReader reader) {
    MalformedInput.unless(leases < model().leases() && entries == 0, "a lease is not expected");
    Lease lease = Lease.read(reader, model().level());
    boolean ascends = leases == 0 || lease.id() > lastLease;
    MalformedInput.unless(ascends, "leases are not in the order of their ids");
    boolean past =
        lease.grantIndex() <= head().index() && lease.storedAtMillis() <= model().tickedMillis();
    MalformedInput.unless(past, "a lease is newer than the state");
    lastLease = lease.id();
    leases++;
    sum.add(lease.hash());
    if (builder != null) {
      builder.add(lease);
    }
    if (listener != null) {
      listener.lease(lease);
    }
  }

  private @Nullable KvEntry takeChange(ByteReader reader, StoredItems.@Nullable Reference stored) {
    boolean expected = changes < model().changes() && sessions == head().sessions();
    MalformedInput.unless(expected && completedMissing == 0, "a change is not expected");
    long index = reader.eightBytes();
    long afterHigh = reader.eightBytes();
    long afterLow = reader.eightBytes();
    KvEntry before = reader.flag("an entry before") ? resolved(KvEntry.read(reader), stored) : null;
    byte[] key = before == null ? reader.sized().toByteArray() : before.keyArray();
    boolean inOrder = index >= lastChange && index >= model().oldest() && index <= head().index();
    MalformedInput.unless(inOrder, "changes are not in log order");
    lastChange = index;
    changes++;
    sum.add(History.Change.hash(index, before, afterHigh, afterLow));
    var change = new StateBuilder.PastChange(index, Bytes.wrap(key), before, afterHigh, afterLow);
    crossChecks.change(change);
    if (builder != null) {
      builder.add(change);
    }
    if (listener != null) {
      listener.change(index, key, before);
    }
    return before;
  }

  private ModelHead model() {
    ModelHead model = head().model();
    if (model == null) {
      throw MalformedInput.because("a state of level 1 has no leases and no history");
    }
    return model;
  }

  private @Nullable KvEntry takeEntry(ByteReader reader, StoredItems.@Nullable Reference stored) {
    boolean expected = entries < head().entries() && sessions == 0 && changes == 0;
    MalformedInput.unless(expected, "there are more entries than the head says");
    Bytes key = reader.sized();
    MalformedInput.unless(isAfter(key, lastKey), "keys do not ascend");
    KvValue value = new KvValue(ValueKind.ofCode(reader.oneByte()), reader.sized());
    KvEntry.Versions versions =
        new KvEntry.Versions(reader.eightBytes(), reader.eightBytes(), reader.eightBytes());
    boolean past = versions.modIndex() <= head().index();
    MalformedInput.unless(past, "an entry is younger than the state");
    long lease = reader.isAtEnd() ? KvEntry.NO_LEASE : reader.eightBytes();
    lastKey = key;
    entries++;
    if (builder == null && listener == null && conversion == null && stored == null) {
      // The entry is not kept, so it is not copied.
      ItemHash hash = KvEntry.hash(key, value, versions, lease);
      sum.add(hash);
      crossChecks.version(key, versions.modIndex(), hash.high(), hash.low());
      return null;
    }
    KvEntry entry = resolved(KvEntry.of(key, value, versions, lease), stored);
    sum.add(entry);
    crossChecks.version(entry);
    if (builder != null) {
      builder.add(entry);
    }
    if (listener != null) {
      listener.entry(entry);
    }
    return entry;
  }

  static boolean isAfter(Bytes key, Bytes before) {
    return Arrays.compareUnsigned(
            key.array(),
            key.offset(),
            key.offset() + key.length(),
            before.array(),
            before.offset(),
            before.offset() + before.length())
        > 0;
  }

  private void takeSession(ByteReader reader) {
    boolean expected = sessions < head().sessions() && entries == head().entries();
    MalformedInput.unless(expected && completedMissing == 0, "a session where none is expected");
    Session session = Session.read(reader, head().index());
    boolean ascends = session.createIndex > lastOpened;
    MalformedInput.unless(ascends, "sessions are not in the order in which they were opened");
    lastOpened = session.createIndex;
    sessions++;
    completedMissing = reader.fourBytes();
    if (accounts.areInUse() && !reader.isAtEnd()) {
      session.readOwner(reader);
    }
    sum.add(session.hash());
    crossChecks.session(session);
    MalformedInput.unless(completedMissing >= 0, "a number of completed requests is negative");
    lastNumber = session.floor;
    slot = builder == null ? new SessionSlot(session, SessionSlot.NOWHERE) : builder.slot(session);
    if (listener != null) {
      listener.session(
          new StateListener.SessionFacts(
              session.clientId,
              session.kind,
              session.createIndex,
              session.lastUsedIndex,
              session.floor,
              session.highest));
    }
  }

  private void takeCompleted(ByteReader reader) {
    SessionSlot owner = slot;
    if (owner == null || completedMissing == 0) {
      throw MalformedInput.because("there are more completed requests than their session says");
    }
    CompletedRequest done = CompletedRequest.read(owner, reader);
    boolean ascends = done.seqNum > lastNumber && done.seqNum <= owner.session.highest;
    MalformedInput.unless(ascends, "numbers of a session do not ascend from floor to highest");
    boolean within =
        done.index >= owner.session.createIndex && done.index <= owner.session.lastUsedIndex;
    MalformedInput.unless(within, "a completed request is not of its session's life");
    lastNumber = done.seqNum;
    completedMissing--;
    sum.add(done.hash());
    crossChecks.completed(done);
    if (builder != null) {
      builder.add(done);
    }
    if (listener != null) {
      String what = done.isSealed() ? "sealed" : done.hasStoredAnswer() ? "stored" : "dropped";
      listener.completed(new StateListener.CompletedFacts(done.seqNum, done.index, what));
    }
  }

  private void takeFilterPage(ByteReader reader) {
    EvictedIds filter = evictedIds;
    if (filter == null || filter.pageCount() == head().filterPages()) {
      throw MalformedInput.because("a page of the filter is not expected");
    }
    int number = reader.fourBytes();
    boolean ascends = number > lastPage && number < filter.endOfPages();
    MalformedInput.unless(ascends, "pages of the filter are not in the order of their numbers");
    lastPage = number;
    filter.setPage(number, reader.raw(EvictedIds.PAGE_BYTES).toByteArray());
  }

  private StateHead head() {
    if (head == null) {
      throw MalformedInput.because("the state does not begin with its head");
    }
    return head;
  }
}
