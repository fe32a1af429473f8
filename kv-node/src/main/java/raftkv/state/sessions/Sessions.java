package raftkv.state.sessions;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Bytes;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.ExpiryCause;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;

/**
 * The sessions of all clients, which make each request take effect at most once (safety rules 4.1
 * to 4.7). Owned by the loop.
 *
 * <p>A client whose write gets no response cannot know whether it was applied, so it sends the
 * write again, with the same client id and sequence number. Both copies may reach the log. {@link
 * #answer} therefore runs when an entry is applied: it executes the first copy, stores the answer
 * in the client's {@link Session}, and returns that answer for every later copy. A refusal is not
 * stored, so a later copy is checked again. {@link #cancel} seals a number, so that no copy can
 * take effect any more.
 *
 * <p>Memory is limited, so something must be forgotten. What is forgotten must never make an old
 * request look new. Each step therefore leaves a smaller record, from which a late copy is refused:
 *
 * <pre>
 * forgotten    when                           what stays                   a late copy gets
 * an answer    the answers exceed a budget,   the completed request        ANSWER_FORGOTTEN
 *              unless it is a rejection
 * a request    the client acknowledges it,    the session's floor          SEQ_NUM_TOO_OLD
 *              or a simple session is full
 * a session    there are too many sessions    evictedThrough, and its id   SESSION_EXPIRED
 *                                             in a filter
 * </pre>
 *
 * <p>Once a session has been evicted, an unknown id may be new or evicted. It opens a session only
 * if it is provably new: its {@code session_start} is above {@code evictedThrough}, or it has none
 * and the filter of {@link EvictedIds} rules it out. Without a filter, as after a restore, all ids
 * of the second kind are {@linkplain #isBarred barred}. Only an operator can give up this
 * protection, with {@link #forgetEvictedIds}.
 *
 * <p>The victim is the least recently used session of one of two rings. Sessions with a single
 * write have a ring of their own, so that a loop of short-lived clients does not evict long-running
 * ones.
 *
 * <p>All of this is replicated state. Only committed entries change it, its limits come from the
 * log, and "recently" is a log index, so every replica forgets the same thing at the same entry.
 */
public final class Sessions {
  /** The heap of a session, its slot, its client id and its places in table and ring. */
  private static final long SESSION_HEAP_BYTES = 400;

  /** The size of an encoded {@link KvAnswer.Rejected}. */
  private static final long REJECTION_BYTES = 20;

  private final HashSum hash;

  /** For look-ups only. Iteration uses the rings, whose order is the same on all replicas. */
  private final Map<Bytes, SessionSlot> byClient = new HashMap<>();

  private final CapturedTable<Session> table;

  private final SessionRing singleWrite = new SessionRing();
  private final SessionRing others = new SessionRing();
  private final AnswerBudget answers = new AnswerBudget();

  /** The answers above {@value ModelLimits#LARGE_ANSWER_BYTES} bytes. */
  private final AnswerBudget largeAnswers = new AnswerBudget();

  /**
   * Rejections are never dropped: without its answer, a rejected request would count as applied.
   * They are as small as the completed requests, whose number is limited.
   */
  private final AnswerBudget rejections = new AnswerBudget();

  private KvLimits limits = KvLimits.DEFAULTS;

  /** Null at level 1, where all answers share one budget. */
  private @Nullable ModelLimits modelLimits;

  /** From level 5 on, the most heap that the answers take, apart from rejections (ADR 119). */
  private long answerHeapBudget = Long.MAX_VALUE;

  /** From level 5 on, the heap that the rest may take before it counts as data. */
  private long sessionHeapBudget;

  /**
   * The number of completed requests of all sessions, including sealed ones and those without an
   * answer.
   */
  private long completed;

  /** The highest creation index of an evicted session, 0 if there is none. */
  private long evictedThrough;

  /** The number of filters that the state's level has, and that its first eviction begins. */
  private int filtersOfLevel;

  private final FilterDemand demand = new FilterDemand();

  /**
   * The ids of evicted sessions. Null before the first eviction, and while the state {@linkplain
   * #isBarred is barred} (ADR 133).
   */
  private @Nullable EvictedIds evictedIds;

  /** Creates an empty table of sessions that updates the hash. */
  public Sessions(HashSum hash) {
    this(hash, new CapturedTable<>(), 0);
  }

  /**
   * Creates sessions from a snapshot. They are in the table and in the hash, and have to be added
   * with {@link #admit}.
   */
  public Sessions(HashSum hash, CapturedTable<Session> table, long evictedThrough) {
    this.hash = hash;
    this.table = table;
    this.evictedThrough = evictedThrough;
  }

  /** Adds a session from a snapshot, in order of last use. */
  public void admit(SessionSlot slot) {
    completed += slot.session.completed.size();
    ringOf(slot.session).add(slot);
    byClient.put(slot.clientId, slot);
  }

  /** Adds a stored answer of an admitted session, in log order. */
  public void admitAnswer(CompletedRequest done) {
    budgetOf(done).add(done);
  }

  /** Adds the filter from a snapshot. It is in the hash. */
  public void admitEvictedIds(EvictedIds filter) {
    evictedIds = filter;
  }

  /** Sets the limits from SETTINGS. Sessions and answers above them are removed at the next use. */
  public void limit(KvLimits agreed) {
    limits = agreed;
  }

  /** Sets the limits from level 2 on. From level 5 on, answers above them are dropped at once. */
  public void limit(ModelLimits agreed, int level) {
    modelLimits = agreed;
    FormatLevel format = FormatLevel.of(level);
    filtersOfLevel = format.remembersHexIds() ? 2 : format.remembersEvictedIds() ? 1 : 0;
    if (format.budgetsSessions()) {
      answerHeapBudget = MemoryPlan.storedAnswers(agreed.online().smallestHeap());
      sessionHeapBudget = MemoryPlan.sessions(agreed.online().smallestHeap());
      keepWithinBudget();
    }
  }

  public int count() {
    return singleWrite.size() + others.size();
  }

  /** All sessions, in the same order on all replicas. */
  private List<Session> all() {
    List<Session> all = new ArrayList<>(count());
    for (SessionRing ring : List.of(singleWrite, others)) {
      for (SessionSlot slot = ring.oldest(); slot != null; slot = slot.after) {
        all.add(slot.session);
      }
    }
    return all;
  }

  public long evictedThrough() {
    return evictedThrough;
  }

  /** Whether sessions have ended whose ids are unknown, so that any id may have had one. */
  public boolean isBarred() {
    return evictedThrough > 0 && evictedIds == null;
  }

  /** How close new ids without {@code session_start} are to being refused, from 0 to 1. */
  public double usedShareOfIds() {
    return evictedThrough == 0 ? 0 : demand.usedShare(evictedIds);
  }

  /** Returns a copy of the filters that any thread may read, or null if there is none. */
  public @Nullable EvictedIds captureEvictedIds() {
    return evictedIds == null ? null : evictedIds.copy();
  }

  /** Lifts the bar, and empties the filters. */
  public void forgetEvictedIds() {
    if (evictedThrough > 0) {
      beginFilter();
    }
  }

  private void beginFilter() {
    if (evictedIds != null) {
      hash.subtract(evictedIds.hash());
    }
    evictedIds = new EvictedIds(filtersOfLevel);
    hash.add(evictedIds.hash());
  }

  /** The approximate heap that sessions, completed requests, answers and the filter take. */
  public long heapBytes() {
    return recordBytes(count(), completed)
        + rejections.heapBytes()
        + answerHeapBytes()
        + filterBytes();
  }

  private long filterBytes() {
    return evictedIds == null ? 0 : evictedIds.heapBytes();
  }

  private static long recordBytes(long sessions, long requests) {
    return sessions * SESSION_HEAP_BYTES + requests * CompletedRequest.HEAP_BYTES;
  }

  private long answerHeapBytes() {
    return answers.heapBytes() + largeAnswers.heapBytes();
  }

  /** The part of {@link #heapBytes} that has no budget of its own, and so counts as data. */
  public long unbudgetedHeapBytes() {
    return answerHeapBudget == Long.MAX_VALUE
        ? heapBytes()
        : Math.max(0, heapBytes() - answerHeapBytes() - sessionHeapBudget);
  }

  /** An upper bound for the size of the sessions in a snapshot. */
  public long sizeBytes() {
    return recordBytes(count(), completed)
        + rejections.bytes()
        + storedAnswerBytes()
        + filterBytes();
  }

  /** The most that the limits let {@link #sizeBytes} become. */
  public long maxSizeBytes() {
    long requests = (long) limits.maxSessions() * limits.sessionWindow();
    return recordBytes(limits.maxSessions(), requests)
        + requests * REJECTION_BYTES
        + limits.maxStoredAnswerBytes()
        + (modelLimits == null ? 0 : modelLimits.maxLargeAnswerBytes())
        + filtersOfLevel * EvictedIds.MAX_HEAP_BYTES;
  }

  /** The size of the stored answers that may be dropped. */
  public long storedAnswerBytes() {
    return answers.bytes() + largeAnswers.bytes();
  }

  /**
   * Applies the operation if the request is new, and stores its result. Returns the stored answer
   * to a duplicate, or a refusal.
   *
   * @param user the caller's id, or {@link Session#NO_USER} while authentication is off
   * @param print the fingerprint of the operation
   * @param operation returns a {@link KvAnswer.Result}, or a refusal, which is not stored
   */
  public Bytes answer(
      RequestIdentity request,
      long user,
      ItemHash print,
      long index,
      Supplier<KvAnswer> operation) {
    SessionSlot slot = use(request, user, index);
    if (slot == null) {
      return AnswerCodec.encode(new KvAnswer.SessionExpired(index, causeOfExpiry(request)));
    }
    Bytes answer = answerIn(slot, request, user, print, index, operation);
    hash.add(slot.session.hash());
    keepWithinBudget();
    return answer;
  }

  /** Seals the request's sequence number, unless the request was answered (safety rule 4.6). */
  public Bytes cancel(RequestIdentity request, long user, long index) {
    SessionSlot slot = use(request, user, index);
    if (slot == null) {
      return outcome(RequestOutcome.of(RequestOutcome.Kind.EXPIRED));
    }
    Bytes answer = sealIn(slot, request, user, index);
    hash.add(slot.session.hash());
    return answer;
  }

  /**
   * Returns the outcome of a request.
   *
   * @param nextIndex the index after the last applied one
   */
  public RequestOutcome outcome(OutcomeQuery query, long user, long nextIndex) {
    SessionSlot slot = byClient.get(query.clientId());
    Session session = slot == null ? null : slot.session;
    boolean forgotten =
        session == null
            ? mayBeEvicted(query.clientId(), query.sessionStart(), nextIndex)
            : session.mayPrecede(query.sessionStart());
    if (forgotten || (session != null && session.isClosedTo(user))) {
      return RequestOutcome.of(RequestOutcome.Kind.EXPIRED);
    }
    if (session == null) {
      return RequestOutcome.of(RequestOutcome.Kind.NOT_YET_APPLIED);
    }
    CompletedRequest done = session.completed.find(query.seqNum());
    if (done != null) {
      return session.visibleTo(user, done).outcome();
    }
    return RequestOutcome.of(
        query.seqNum() <= session.floor
            ? RequestOutcome.Kind.EXPIRED
            : RequestOutcome.Kind.NOT_YET_APPLIED);
  }

  /**
   * Returns the answer that a duplicate would get. Changes nothing.
   *
   * @param print the fingerprint of the operation
   * @return null if there is no completed request with that sequence number
   */
  @Nullable
  public Bytes answerTo(@Nullable RequestIdentity request, long user, ItemHash print) {
    SessionSlot slot = request == null ? null : byClient.get(request.clientId());
    if (request == null || slot == null || slot.session.mayPrecede(request.sessionStart())) {
      return null;
    }
    CompletedRequest done = slot.session.completed.find(request.seqNum());
    return done == null || slot.session.isClosedTo(user)
        ? null
        : slot.session.visibleTo(user, done).answerTo(print);
  }

  /** Whether the condition of the request that was applied at the index held, if that is known. */
  public Optional<Boolean> succeeded(RequestIdentity request, long index, long user) {
    SessionSlot slot = byClient.get(request.clientId());
    if (slot == null || slot.session.isClosedTo(user)) {
      return Optional.empty();
    }
    CompletedRequest done = slot.session.completed.find(request.seqNum());
    return done == null || done.index != index
        ? Optional.empty()
        : slot.session.visibleTo(user, done).succeeded();
  }

  /** Returns the size of the stored answer to the request. */
  public int storedBytes(@Nullable RequestIdentity request) {
    SessionSlot slot = request == null ? null : byClient.get(request.clientId());
    CompletedRequest done =
        request == null || slot == null ? null : slot.session.completed.find(request.seqNum());
    return done == null ? 0 : done.answerBytes();
  }

  /** Captures all sessions in O(1). The capture never changes and is readable by any thread. */
  public CapturedTable.View<Session> capture() {
    return table.capture();
  }

  /** Adds the recomputed hashes of all sessions to the sum. */
  public void addTo(HashSum sum) {
    for (Session session : all()) {
      sum.add(session.hash());
      for (int i = 0; i < session.completed.size(); i++) {
        sum.add(session.completed.at(i).hash());
      }
    }
    if (evictedThrough > 0) {
      sum.add(evictedThroughHash());
    }
    if (evictedIds != null) {
      sum.add(evictedIds.hash());
    }
  }

  private Bytes answerIn(
      SessionSlot slot,
      RequestIdentity request,
      long user,
      ItemHash print,
      long index,
      Supplier<KvAnswer> operation) {
    Session session = slot.session;
    if (!session.accepts(request)) {
      return AnswerCodec.encode(new KvAnswer.WrongSessionKind(session.kind));
    }
    raiseFloor(session, request.ackSeq());
    CompletedRequest done = session.completed.find(request.seqNum());
    if (done != null) {
      return session.visibleTo(user, done).answerTo(print);
    }
    KvAnswer.Refused refusal = session.refusalOf(request.seqNum(), limits.sessionWindow());
    if (refusal != null) {
      return AnswerCodec.encode(refusal);
    }
    KvAnswer result = operation.get();
    Bytes answer = AnswerCodec.encode(result);
    if (result instanceof KvAnswer.Result) {
      CompletedRequest answered = CompletedRequest.answered(slot, request, index, print, answer);
      budgetOf(answered).add(answered);
      add(slot, answered);
    }
    return answer;
  }

  private Bytes sealIn(SessionSlot slot, RequestIdentity request, long user, long index) {
    Session session = slot.session;
    if (request.isWindowed() && !session.accepts(request)) {
      return AnswerCodec.encode(new KvAnswer.WrongSessionKind(session.kind));
    }
    raiseFloor(session, request.ackSeq());
    CompletedRequest done = session.completed.find(request.seqNum());
    if (done != null) {
      return outcome(session.visibleTo(user, done).outcome());
    }
    if (request.seqNum() <= session.floor) {
      return outcome(RequestOutcome.of(RequestOutcome.Kind.EXPIRED));
    }
    if (session.isAhead(request.seqNum(), limits.sessionWindow())) {
      return AnswerCodec.encode(new KvAnswer.SeqNumAhead(session.floor, limits.sessionWindow()));
    }
    // Gaps of a simple session can be sealed too: a number above the floor without a completed
    // request was never applied.
    add(slot, CompletedRequest.sealed(slot, request, index));
    return outcome(RequestOutcome.of(RequestOutcome.Kind.NOT_APPLIED));
  }

  /**
   * Raises the floor. Runs first for every request, even if the request is refused (safety rule
   * 4.2).
   */
  private void raiseFloor(Session session, long ackSeq) {
    session.floor = Math.max(session.floor, ackSeq);
    forgetRequests(session);
  }

  private void add(SessionSlot slot, CompletedRequest done) {
    Session session = slot.session;
    boolean wasLongLived = session.longLived;
    session.add(done);
    completed++;
    hash.add(done.hash());
    forgetRequests(session);
    if (session.longLived != wasLongLived) {
      singleWrite.remove(slot);
      others.add(slot);
    }
  }

  private void forgetRequests(Session session) {
    while (session.hasRequestToForget(limits.sessionWindow())) {
      forget(session.forgetFirst());
      completed--;
    }
  }

  private void forget(CompletedRequest done) {
    hash.subtract(done.hash());
    budgetOf(done).remove(done);
  }

  private AnswerBudget budgetOf(CompletedRequest done) {
    if (done.isRejected()) {
      return rejections;
    }
    return done.answerBytes() > ModelLimits.LARGE_ANSWER_BYTES ? largeAnswers : answers;
  }

  /**
   * Drops the oldest answers until the rest fits the limit. Completed requests stay (safety rule
   * 4.3).
   */
  private void keepWithinBudget() {
    for (CompletedRequest oldest = toDrop(); oldest != null; oldest = toDrop()) {
      forget(oldest);
      CompletedRequest rest = oldest.withOnlySuccess();
      owned(oldest.slot).completed.replace(rest);
      hash.add(rest.hash());
    }
  }

  /** Returns the oldest answer of a budget that is exceeded, or null. */
  private @Nullable CompletedRequest toDrop() {
    CompletedRequest small = answers.oldest();
    CompletedRequest large = largeAnswers.oldest();
    if (answerHeapBytes() > answerHeapBudget) {
      // Neither kind pushes the other below half of the budget.
      return answers.heapBytes() > largeAnswers.heapBytes() ? small : large;
    }
    if (modelLimits != null) {
      return answers.bytes() > limits.maxStoredAnswerBytes()
          ? small
          : largeAnswers.bytes() > modelLimits.maxLargeAnswerBytes() ? large : null;
    }
    if (storedAnswerBytes() <= limits.maxStoredAnswerBytes()) {
      return null;
    }
    boolean smallIsOlder = large == null || (small != null && small.index < large.index);
    return smallIsOlder ? small : large;
  }

  /**
   * As {@link #use(RequestIdentity, long)}, for a user. Another user's session looks evicted, so
   * the client opens a new one and learns nothing about it (safety rule 14.5).
   */
  private @Nullable SessionSlot use(RequestIdentity request, long user, long index) {
    SessionSlot known = user == Session.NO_USER ? null : byClient.get(request.clientId());
    if (known != null && known.session.isClosedTo(user)) {
      return null;
    }
    SessionSlot slot = use(request, index);
    if (slot != null) {
      slot.session.claim(user, index);
    }
    return slot;
  }

  /**
   * Finds or opens the session and marks it as last used. Returns null if it may have been evicted.
   * Removes the session's hash from the sum, so the caller has to add the new one.
   */
  private @Nullable SessionSlot use(RequestIdentity request, long index) {
    SessionSlot slot = byClient.get(request.clientId());
    if (slot == null) {
      demand.onUnknownId(request);
      return mayBeEvicted(request.clientId(), request.sessionStart(), index)
          ? null
          : open(request, index);
    }
    if (slot.session.mayPrecede(request.sessionStart())) {
      return null;
    }
    Session session = owned(slot);
    hash.subtract(session.hash());
    ringOf(session).remove(slot);
    session.lastUsedIndex = index;
    ringOf(session).add(slot);
    return slot;
  }

  /** Returns the session of the slot for changes. It is copied if a capture shares it. */
  private Session owned(SessionSlot slot) {
    Session session = slot.session;
    if (!session.isOwnedBy(table.epoch())) {
      session = session.copyFor(table.epoch());
      slot.session = session;
      table.replace(slot.place, session);
    }
    return session;
  }

  /**
   * Whether the client's session may have been evicted. Such a session must not be taken for a new
   * one (safety rule 4.4).
   */
  private boolean mayBeEvicted(Bytes clientId, long sessionStart, long index) {
    if (sessionStart == 0) {
      return !isUnused(clientId);
    }
    boolean younger = sessionStart > evictedThrough && sessionStart < index;
    return evictedThrough > 0 && !younger;
  }

  /** Whether an id without a session has certainly never had one. */
  private boolean isUnused(Bytes clientId) {
    return evictedThrough == 0 || (evictedIds != null && !evictedIds.mayContain(clientId));
  }

  /** Ignores the id's present session, which may be another user's (safety rule 14.5). */
  private ExpiryCause causeOfExpiry(RequestIdentity request) {
    if (filtersOfLevel == 0) {
      return ExpiryCause.IDS_UNKNOWN;
    }
    if (request.sessionStart() != 0) {
      return ExpiryCause.SESSION_START;
    }
    int filters = evictedIds == null ? filtersOfLevel : evictedIds.filters();
    if (EvictedIds.filterOf(request.clientId()) >= filters) {
      return ExpiryCause.ID_FORM;
    }
    return isBarred() ? ExpiryCause.IDS_UNKNOWN : ExpiryCause.ID_USED;
  }

  private SessionSlot open(RequestIdentity request, long index) {
    Bytes clientId = Bytes.wrap(request.clientId().toByteArray());
    long openedAbove = isUnused(clientId) ? 0 : evictedThrough;
    Session session =
        Session.open(new Session.Opening(clientId, index, openedAbove), table.epoch());
    SessionSlot slot = new SessionSlot(session, table.add(session));
    byClient.put(clientId, slot);
    singleWrite.add(slot);
    while (count() > limits.maxSessions()) {
      evictOne();
    }
    return slot;
  }

  /**
   * Evicts a session: from the ring of single writes if it exceeds its share, else from the other
   * ring. The newest session is never evicted.
   */
  private void evictOne() {
    boolean above = singleWrite.size() > Math.max(1, limits.maxSessions() / 4);
    SessionRing ring = above ? singleWrite : others;
    SessionSlot slot = ring.oldest();
    if (slot == null) {
      throw new IllegalStateException("no session to evict");
    }
    Session victim = slot.session;
    ring.remove(slot);
    byClient.remove(slot.clientId);
    table.remove(slot.place);
    hash.subtract(victim.hash());
    for (int i = 0; i < victim.completed.size(); i++) {
      forget(victim.completed.at(i));
    }
    completed -= victim.completed.size();
    recordEviction(victim);
  }

  private void recordEviction(Session victim) {
    if (evictedThrough > 0) {
      hash.subtract(evictedThroughHash());
    } else if (filtersOfLevel > 0) {
      beginFilter();
    }
    if (evictedIds != null && evictedIds.hasFilterFor(victim.clientId)) {
      evictedIds.add(victim.clientId, hash);
    }
    evictedThrough = Math.max(evictedThrough, victim.createIndex);
    hash.add(evictedThroughHash());
  }

  private ItemHash evictedThroughHash() {
    return hashOfEvictedThrough(evictedThrough);
  }

  /** The part of the state hash that covers evictions, if there were any. */
  public static ItemHash hashOfEvictedThrough(long evictedThrough) {
    return new ItemHash(ItemHash.EVICTED_THROUGH).number(evictedThrough);
  }

  private SessionRing ringOf(Session session) {
    return session.longLived ? others : singleWrite;
  }

  private static Bytes outcome(RequestOutcome outcome) {
    return AnswerCodec.encode(new Cancel.Done(outcome));
  }
}
