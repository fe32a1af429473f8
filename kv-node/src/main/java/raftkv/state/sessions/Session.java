package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.SessionKind;
import raftkv.state.store.CapturedTable;

/**
 * The session of one client (safety rule 4.2). Owned by {@link Sessions}, which updates the hash,
 * the rings and the budget of answers. A session belongs to an epoch of the table of sessions:
 * after a capture a copy replaces it when it changes.
 *
 * <p>In every kind of session, a sequence number above the floor without a completed request was
 * never answered: completed requests are removed only when the floor rises above them.
 */
public final class Session {
  /** In place of a user's id: authentication is off, or the session has no owner. */
  public static final long NO_USER = 0;

  public final Bytes clientId;

  /** The log index of the entry that opened the session. It is unique. */
  public final long createIndex;

  /**
   * {@code evictedThrough} when the session was opened. A request with an older or no {@code
   * session_start} may belong to an evicted session of the same client id. 0 if there was certainly
   * no such session.
   */
  public final long openedAbove;

  public final CompletedRequests completed;

  public SessionKind kind = SessionKind.UNDECIDED;
  public long lastUsedIndex;

  /** Sequence numbers up to this one are forgotten. */
  public long floor;

  /** The highest sequence number answered or sealed, 0 if none. */
  public long highest;

  /** Whether the session has completed more than one request. Determines its ring. */
  public boolean longLived;

  /** The id of the first user that has used the session (safety rule 14.5). */
  public long owner = NO_USER;

  /** The index of the owner's first request; 0 without an owner. */
  public long ownedSince;

  private final long epoch;

  /** The fields that never change. */
  record Opening(Bytes clientId, long createIndex, long openedAbove) {}

  private Session(Opening opening, long epoch, CompletedRequests completed) {
    this.clientId = opening.clientId;
    this.createIndex = opening.createIndex;
    this.openedAbove = opening.openedAbove;
    this.epoch = epoch;
    this.completed = completed;
    this.lastUsedIndex = createIndex;
  }

  /** Opens a session in the epoch. */
  static Session open(Opening opening, long epoch) {
    return new Session(opening, epoch, new CompletedRequests());
  }

  /**
   * Reads a session from a captured state (docs/internals/storage-format.md), up to its number of
   * completed requests.
   *
   * @throws MalformedInput if it is malformed
   */
  public static Session read(ByteReader reader, long stateIndex) {
    Bytes clientId = Bytes.wrap(reader.sized().toByteArray());
    MalformedInput.unlessSized(clientId, RequestIdentity.MAX_CLIENT_ID_BYTES, "client_id");
    Opening opening = new Opening(clientId, reader.eightBytes(), reader.eightBytes());
    Session session = open(opening, CapturedTable.FIRST_EPOCH);
    session.kind = SessionKind.ofCode(reader.oneByte());
    session.lastUsedIndex = reader.eightBytes();
    session.floor = reader.eightBytes();
    session.highest = reader.eightBytes();
    session.longLived = reader.flag("ring");
    boolean lived =
        1 <= opening.createIndex
            && opening.createIndex <= session.lastUsedIndex
            && session.lastUsedIndex <= stateIndex;
    MalformedInput.unless(lived, "a session was not opened and used before the state's index");
    boolean above = 0 <= opening.openedAbove && opening.openedAbove < opening.createIndex;
    MalformedInput.unless(above, "a session was opened above what came later");
    MalformedInput.unless(session.floor >= 0 && session.highest >= 0, "numbers are negative");
    return session;
  }

  /** Reads the fields that end the item of a session with an owner. */
  public void readOwner(ByteReader reader) {
    owner = reader.eightBytes();
    ownedSince = reader.eightBytes();
    boolean inLifetime = createIndex <= ownedSince && ownedSince <= lastUsedIndex;
    MalformedInput.unless(owner != NO_USER && inLifetime, "the owner of a session is invalid");
  }

  /** Whether the session belongs to another user. */
  boolean isClosedTo(long user) {
    return user != NO_USER && owner != NO_USER && owner != user;
  }

  /** Makes the user the owner, unless there is one. */
  void claim(long user, long index) {
    if (user != NO_USER && owner == NO_USER) {
      owner = user;
      ownedSince = index;
    }
  }

  /** Returns the request as the user may see it: without entries that no user had asked for. */
  CompletedRequest visibleTo(long user, CompletedRequest done) {
    boolean anonymous = owner == NO_USER || done.index < ownedSince;
    return user != NO_USER && anonymous && done.revealsEntries() ? done.withoutAnswer() : done;
  }

  boolean isOwnedBy(long currentEpoch) {
    return epoch == currentEpoch;
  }

  /** Returns a copy for another epoch. Completed requests are immutable, so they are shared. */
  Session copyFor(long currentEpoch) {
    Opening opening = new Opening(clientId, createIndex, openedAbove);
    Session copy = new Session(opening, currentEpoch, completed.copy());
    copy.kind = kind;
    copy.lastUsedIndex = lastUsedIndex;
    copy.floor = floor;
    copy.highest = highest;
    copy.longLived = longLived;
    copy.owner = owner;
    copy.ownedSince = ownedSince;
    return copy;
  }

  /** Whether a request with this {@code session_start} may be older than this session. */
  boolean mayPrecede(long sessionStart) {
    return openedAbove > 0 && sessionStart <= openedAbove;
  }

  /** Whether the request fits the kind of the session. Determines the kind if it is undecided. */
  boolean accepts(RequestIdentity request) {
    SessionKind asked = request.isWindowed() ? SessionKind.WINDOWED : SessionKind.SIMPLE;
    if (kind == SessionKind.UNDECIDED) {
      kind = asked;
    }
    return kind == asked;
  }

  /**
   * Returns the refusal for a sequence number without a completed request, or null if the number is
   * new.
   */
  KvAnswer.@Nullable Refused refusalOf(long seqNum, int window) {
    if (isAhead(seqNum, window)) {
      return new KvAnswer.SeqNumAhead(floor, window);
    }
    boolean passed = kind == SessionKind.SIMPLE && seqNum <= highest;
    return passed || seqNum <= floor ? new KvAnswer.SeqNumTooOld(highest, floor) : null;
  }

  /** Whether the sequence number is above the window of a windowed session. */
  boolean isAhead(long seqNum, int window) {
    return kind == SessionKind.WINDOWED && seqNum > floor && seqNum - floor > window;
  }

  void add(CompletedRequest done) {
    Check.that(done.seqNum > floor, "completed requests are above the floor", done.seqNum, floor);
    completed.add(done);
    longLived |= highest > 0;
    highest = Math.max(highest, done.seqNum);
  }

  /**
   * Whether the first completed request has to be removed: it is not above the floor, or there are
   * more than the window allows.
   */
  boolean hasRequestToForget(int window) {
    if (completed.size() == 0) {
      return false;
    }
    boolean tooMany = kind != SessionKind.WINDOWED && completed.size() > window;
    return tooMany || completed.at(0).seqNum <= floor;
  }

  /** Removes the first completed request and raises the floor to its sequence number. */
  CompletedRequest forgetFirst() {
    CompletedRequest done = completed.removeFirst();
    floor = Math.max(floor, done.seqNum);
    return done;
  }

  /** The part of the state hash that covers the session without its completed requests. */
  public ItemHash hash() {
    ItemHash hash =
        new ItemHash(ItemHash.SESSION)
            .bytes(clientId)
            .number(createIndex)
            .number(openedAbove)
            .number(kind.code())
            .number(lastUsedIndex)
            .number(floor)
            .number(highest)
            .number(longLived ? 1 : 0);
    return owner == NO_USER ? hash : hash.number(owner).number(ownedSince);
  }
}
