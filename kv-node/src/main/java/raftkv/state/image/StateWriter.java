package raftkv.state.image;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.state.sessions.CompletedRequest;
import raftkv.state.sessions.EvictedIds;
import raftkv.state.sessions.Session;
import raftkv.state.store.History;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/** Writes a captured state in {@link StateFormat}, one piece at a time. For one thread. */
final class StateWriter implements Iterator<Bytes> {
  private static final int ENTRY_FIELD_BYTES = 2 * Integer.BYTES + 1 + 3 * Long.BYTES;
  private static final int MODEL_HEAD_BYTES = 4 * Long.BYTES;
  private static final byte[] FIRST_KEY = {};

  private final KvCapture state;
  private final @Nullable ModelCapture model;
  private final List<Session> sessions;
  private final List<Lease> leases;
  private final AuthState auth;
  private final Queue<User> users;
  private final Queue<Role> roles;
  private ByteBuffer piece = ByteBuffer.allocate(StateFormat.PIECE_BYTES);
  private Step step = Step.HEAD;

  /** The key of the next entry, while entries are written. */
  private byte[] nextKey = FIRST_KEY;

  private int nextSession;

  /**
   * The position of the next completed request of that session, or -1 before the session itself.
   */
  private int nextCompleted = -1;

  private int nextLease;
  private int nextPage;

  /** The number of the next change. */
  private long nextChange;

  private enum Step {
    HEAD,
    ACCOUNTS,
    LEASES,
    ENTRIES,
    SESSIONS,
    FILTER,
    CHANGES,
    DONE
  }

  StateWriter(KvCapture state) {
    this.state = state;
    this.model = state.model();
    this.sessions = state.sessions().all();
    this.leases = model == null ? List.of() : model.leasesInOrder();
    this.auth = model == null ? AuthState.NONE : model.auth();
    this.users = new ArrayDeque<>(auth.users());
    this.roles = new ArrayDeque<>(auth.roles());
    this.nextChange = model == null ? 0 : model.history().first;
    sessions.sort(Comparator.comparingLong(session -> session.createIndex));
  }

  @Override
  public boolean hasNext() {
    return step != Step.DONE;
  }

  @Override
  public Bytes next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    piece = ByteBuffer.allocate(StateFormat.PIECE_BYTES);
    if (step == Step.HEAD) {
      head();
      step = Step.ACCOUNTS;
    }
    if (step == Step.ACCOUNTS
        && writeAll(StateFormat.USER, users, User::encode)
        && writeAll(StateFormat.ROLE, roles, Role::encode)) {
      step = Step.LEASES;
    }
    if (step == Step.LEASES && writeLeases()) {
      step = Step.ENTRIES;
    }
    if (step == Step.ENTRIES && state.entries().scan(nextKey, this::writeEntry)) {
      step = Step.SESSIONS;
    }
    if (step == Step.SESSIONS && writeSessions()) {
      step = Step.FILTER;
    }
    if (step == Step.FILTER && writeFilter()) {
      step = Step.CHANGES;
    }
    if (step == Step.CHANGES && writeChanges()) {
      step = Step.DONE;
    }
    return Bytes.wrap(piece.array(), 0, piece.position());
  }

  /** Starts an item if it fits into the piece. An empty piece grows to the size of the item. */
  private boolean begin(int kind, int fieldBytes) {
    if (!reserve(1 + fieldBytes)) {
      return false;
    }
    piece.put((byte) kind);
    return true;
  }

  private boolean reserve(int itemBytes) {
    if (Integer.BYTES + itemBytes > piece.remaining()) {
      if (piece.position() > 0) {
        return false;
      }
      piece = ByteBuffer.allocate(Integer.BYTES + itemBytes);
    }
    piece.putInt(itemBytes);
    return true;
  }

  /**
   * Starts an item with an entry and {@code moreBytes} of other fields.
   *
   * @return the value to write, which is empty after a handle; null if the item does not fit
   */
  private byte @Nullable [] beginWith(int kind, KvEntry entry, int moreBytes) {
    int fieldBytes = moreBytes + ENTRY_FIELD_BYTES + entry.keyArray().length;
    ValueHandle handle = entry.handle();
    long location = handle == null ? ValueLocation.NONE : handle.location();
    if (handle == null || location == ValueLocation.NONE) {
      return begin(kind, fieldBytes + entry.valueLength()) ? entry.valueArray() : null;
    }
    if (!reserve(StateReader.HANDLE_BYTES + 1 + fieldBytes)) {
      return null;
    }
    StoredItems.putReference(piece, location, handle, entry);
    piece.put((byte) kind);
    return Bytes.EMPTY.array();
  }

  private void head() {
    Bytes limits = state.limits().encode();
    Membership membership = state.membership();
    FormatLevel level = FormatLevel.of(model == null ? 1 : model.level());
    Bytes roster = membership.roster() == null ? null : membership.roster().encode();
    begin(
        StateFormat.HEAD,
        1
            + 6 * Long.BYTES
            + (level.remembersEvictedIds() ? Integer.BYTES : 0)
            + (level.remembersHexIds() ? 1 : 0)
            + sized(limits)
            + 1
            + 18 * membership.members().size()
            + (model == null ? 0 : modelHeadBytes(model))
            + (roster == null ? 0 : sized(roster)));
    piece.put((byte) (model == null ? 1 : model.level()));
    piece.putLong(state.index()).putLong(state.evictedThrough());
    piece.putLong(state.entries().count()).putLong(sessions.size());
    putFilterHead(level);
    put(limits);
    piece.putLong(membership.clusterId().high()).putLong(membership.clusterId().low());
    piece.put((byte) membership.members().size());
    for (Membership.Named member : membership.members()) {
      piece.put((byte) member.node().value());
      piece.putLong(member.incarnation().high()).putLong(member.incarnation().low());
      piece.put((byte) (member.byAdmission() ? 1 : 0));
    }
    if (model != null) {
      putModelHead(model);
    }
    if (roster != null) {
      put(roster);
    }
  }

  private int modelHeadBytes(ModelCapture captured) {
    return captured.limits().encode(captured.level()).length()
        + MODEL_HEAD_BYTES
        + tickBytes()
        + AuthHead.of(auth).encode().length();
  }

  private void putModelHead(ModelCapture captured) {
    Bytes limits = captured.limits().encode(captured.level());
    History.View history = captured.history();
    putRaw(limits);
    piece.putLong(leases.size()).putLong(history.end - history.first);
    piece.putLong(history.start).putLong(history.compacted);
    putTicks(captured.tickedMillis());
    putRaw(AuthHead.of(auth).encode());
  }

  /** The size of a sum of lease ticks, which the format has from level 3 on. */
  private int tickBytes() {
    return model != null && FormatLevel.of(model.level()).hasLeaseTicks() ? Long.BYTES : 0;
  }

  private void putTicks(long millis) {
    if (tickBytes() > 0) {
      piece.putLong(millis);
    }
  }

  /** Writes and removes items of the queue. Returns false if the piece is full. */
  private <T> boolean writeAll(int kind, Queue<T> items, Function<T, Bytes> encoder) {
    for (; !items.isEmpty(); items.remove()) {
      Bytes fields = encoder.apply(items.element());
      if (!begin(kind, fields.length())) {
        return false;
      }
      putRaw(fields);
    }
    return true;
  }

  private boolean writeLeases() {
    for (; nextLease < leases.size(); nextLease++) {
      if (!begin(StateFormat.LEASE, 4 * Long.BYTES + tickBytes() + 1)) {
        return false;
      }
      Lease lease = leases.get(nextLease);
      piece.putLong(lease.id()).putLong(lease.ttlMillis()).putLong(lease.grantIndex());
      piece.putLong(lease.leftMillis());
      putTicks(lease.storedAtMillis());
      piece.put((byte) (lease.ofOneKey() ? 1 : 0));
    }
    return true;
  }

  private boolean writeChanges() {
    if (model == null) {
      return true;
    }
    for (; nextChange < model.history().end; nextChange++) {
      if (!writeChange(model.history().at(nextChange))) {
        return false;
      }
    }
    return true;
  }

  private boolean writeChange(History.Change change) {
    KvEntry before = change.before();
    if (before == null) {
      byte[] key = change.key();
      if (!begin(StateFormat.CHANGE, StoredItems.CHANGE_HEAD_BYTES + Integer.BYTES + key.length)) {
        return false;
      }
      putChangeHead(change);
      piece.putInt(key.length).put(key);
      return true;
    }
    byte[] value =
        beginWith(StateFormat.CHANGE, before, StoredItems.CHANGE_HEAD_BYTES + Long.BYTES);
    if (value != null) {
      putChangeHead(change);
      putEntry(before, value);
      piece.putLong(before.lease());
    }
    return value != null;
  }

  private void putChangeHead(History.Change change) {
    KvEntry after = change.after();
    piece.putLong(change.index());
    piece.putLong(after == null ? 0 : after.hashHigh());
    piece.putLong(after == null ? 0 : after.hashLow());
    piece.put((byte) (change.before() == null ? 0 : 1));
  }

  private boolean writeEntry(KvEntry entry) {
    boolean leased = entry.lease() != KvEntry.NO_LEASE;
    byte[] value = beginWith(StateFormat.ENTRY, entry, leased ? Long.BYTES : 0);
    if (value == null) {
      nextKey = entry.keyArray();
      return false;
    }
    putEntry(entry, value);
    if (leased) {
      piece.putLong(entry.lease());
    }
    return true;
  }

  private void putEntry(KvEntry entry, byte[] value) {
    byte[] key = entry.keyArray();
    piece.putInt(key.length).put(key).put((byte) entry.valueKind().code());
    piece.putInt(value.length).put(value);
    piece.putLong(entry.createIndex()).putLong(entry.modIndex()).putLong(entry.version());
  }

  /** Writes the remaining sessions. Returns false if the piece is full. */
  private boolean writeSessions() {
    while (nextSession < sessions.size()) {
      Session session = sessions.get(nextSession);
      if (nextCompleted < 0 && !writeSession(session)) {
        return false;
      }
      nextCompleted = Math.max(0, nextCompleted);
      while (nextCompleted < session.completed.size()) {
        if (!writeCompleted(session.completed.at(nextCompleted))) {
          return false;
        }
        nextCompleted++;
      }
      nextSession++;
      nextCompleted = -1;
    }
    return true;
  }

  private boolean writeSession(Session session) {
    int fieldBytes = sized(session.clientId) + 5 * Long.BYTES + 2 + Integer.BYTES;
    boolean owned = session.owner != Session.NO_USER;
    if (!begin(StateFormat.SESSION, fieldBytes + (owned ? 2 * Long.BYTES : 0))) {
      return false;
    }
    put(session.clientId);
    piece.putLong(session.createIndex).putLong(session.openedAbove);
    piece.put((byte) session.kind.code()).putLong(session.lastUsedIndex);
    piece.putLong(session.floor).putLong(session.highest);
    piece.put((byte) (session.longLived ? 1 : 0)).putInt(session.completed.size());
    if (owned) {
      piece.putLong(session.owner).putLong(session.ownedSince);
    }
    return true;
  }

  private boolean writeCompleted(CompletedRequest done) {
    byte[] answer = done.hasStoredAnswer() ? done.answer() : null;
    int answerBytes = answer == null ? 0 : Integer.BYTES + answer.length;
    if (!begin(StateFormat.COMPLETED, 4 * Long.BYTES + 1 + answerBytes)) {
      return false;
    }
    CompletedRequest.Facts facts = done.facts();
    piece.putLong(facts.seqNum()).putLong(facts.index());
    piece.putLong(facts.fingerprintHigh()).putLong(facts.fingerprintLow());
    piece.put((byte) done.what());
    if (answer != null) {
      piece.putInt(answer.length).put(answer);
    }
    return true;
  }

  private void putFilterHead(FormatLevel level) {
    EvictedIds evicted = state.evictedIds();
    if (level.remembersEvictedIds()) {
      piece.putInt(evicted == null ? StateFormat.NO_FILTER : evicted.pageCount());
    }
    if (level.remembersHexIds()) {
      piece.put((byte) (evicted != null && evicted.filters() > 1 ? 1 : 0));
    }
  }

  private boolean writeFilter() {
    EvictedIds filter = state.evictedIds();
    for (; filter != null && nextPage < filter.endOfPages(); nextPage++) {
      byte[] page = filter.page(nextPage);
      if (page == null) {
        continue;
      }
      if (!begin(StateFormat.FILTER_PAGE, Integer.BYTES + page.length)) {
        return false;
      }
      piece.putInt(nextPage).put(page);
    }
    return true;
  }

  private void put(Bytes bytes) {
    piece.putInt(bytes.length());
    putRaw(bytes);
  }

  private void putRaw(Bytes bytes) {
    piece.put(bytes.array(), bytes.offset(), bytes.length());
  }

  private static int sized(Bytes bytes) {
    return Integer.BYTES + bytes.length();
  }
}
