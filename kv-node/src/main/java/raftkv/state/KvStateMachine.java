package raftkv.state;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.ports.FormatLevel;
import raftkv.ports.LeaseBook;
import raftkv.ports.LimitBook;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.StateReader;
import raftkv.raft.Admission;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.Roster;
import raftkv.raft.Settings;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.RequestWalk;
import raftkv.state.auth.Rights;
import raftkv.state.auth.TokenKey;
import raftkv.state.image.KvCapture;
import raftkv.state.image.KvImage;
import raftkv.state.image.KvStateReader;
import raftkv.state.image.StateFormat;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.model.SetLimits;
import raftkv.state.model.SettingsHash;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvView;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/**
 * The replicated state: keys, values, sessions, membership and limits. Only committed log entries
 * change it. Results of commands are {@link KvAnswer}s, encoded by {@link AnswerCodec}. Owned by
 * the loop, including queries; only the result of {@link #capture} may be passed to other threads.
 */
public final class KvStateMachine implements StateMachine {
  private HashSum hash = new HashSum();
  private Operations operations = new Operations(hash);
  private Sessions sessions = new Sessions(hash);
  private PastReads past = new PastReads();
  private final ValueCache valueCache = new ValueCache();
  private final LocalResults localResults = new LocalResults();
  private final WriteCounts writes = new WriteCounts();
  private final LeaseCommands leaseBook = new LeaseCommands(operations.leases, this::level);

  private KvLimits limits = KvLimits.DEFAULTS;
  private @Nullable Membership membership;
  private long appliedIndex;
  private long releasedRevision = 1;
  private final int servedLevel;
  private final int newestLevel;
  private final long historyBytes;
  private final long historyFloorBytes;

  /**
   * Creates an empty state.
   *
   * @param servedLevel see {@link #servedLevel}
   * @param newestLevel the level to which this node would raise it as leader
   * @param historyBytes the size of the history that it would then have
   * @param historyFloorBytes see {@link LimitBook#floorBytes}. It affects the result of applying
   *     the log, so all nodes of a cluster need the same
   */
  public KvStateMachine(
      int servedLevel, int newestLevel, long historyBytes, long historyFloorBytes) {
    this.servedLevel = servedLevel;
    this.newestLevel = newestLevel;
    this.historyBytes = historyBytes;
    this.historyFloorBytes = historyFloorBytes;
  }

  /** Returns an empty state that proposes no level of its own, as tools and tests need it. */
  public static KvStateMachine empty() {
    return new KvStateMachine(1, 1, 0, LimitBook.MIN_BYTES_ON_FULL_DISK);
  }

  /** Also checks the command against the cluster's limits. */
  @Override
  public Examined examine(Bytes command) {
    try {
      KvCommand decoded = CommandCodec.decode(command);
      if (!(decoded instanceof KvCommand.Operation operation)) {
        // A cancel changes only its session, as every delete may.
        return new Examined(null, true, sessions.storedBytes(decoded.identity()));
      }
      KvAnswer.Refused refused = operations.refusalOf(operation);
      int level = operation.neededLevel();
      if (refused != null || level > operations.level()) {
        Refusal refusal = refused == null ? null : refused.refusal();
        return new Examined(refusal, operation.freesSpace(), 0, level);
      }
      boolean needsValues = storedValueBytes() > 0 && NeededValues.mayExist(operation);
      return new Examined(
          null,
          operation.freesSpace(),
          answerBytes(operation),
          level,
          needsValues,
          operation.newLeases());
    } catch (MalformedInput malformed) {
      return new Examined(Refusal.invalid(String.valueOf(malformed.getMessage())), false, 0);
    }
  }

  /** A duplicate gets the stored answer of the earlier copy, so its size counts too. */
  private int answerBytes(KvCommand.Operation operation) {
    int answerBytes = operation.answerBytes(operations);
    return answerBytes == 0 ? 0 : Math.max(sessions.storedBytes(operation.identity()), answerBytes);
  }

  /**
   * Applies the next entry.
   *
   * @throws StorageFailure with {@link ExitCode#NEWER_FORMAT} if this version does not know the
   *     entry's kind or format; nothing was changed
   * @throws IllegalStateException if anything else fails; the message names index, term and kind.
   *     The state may be half changed, so the node has to stop
   */
  @Override
  public Bytes apply(LogEntry entry) {
    operations.historyFloorBytes = historyFloorBytes;
    Check.that(
        entry.index() == appliedIndex + 1,
        "entries are applied without gaps",
        entry.index(),
        appliedIndex);
    Bytes answer = applyOrNameEntry(entry);
    appliedIndex = entry.index();
    History history = operations.history();
    if (history != null) {
      past.forgetBefore(history.oldest());
    }
    return answer;
  }

  /** Like {@link #apply}, but also accepts {@link ArchivedEntries}. For offline tools only. */
  public Bytes applyArchived(LogEntry entry) {
    LogEntry ordinary = ArchivedEntries.withDigestAsSecret(entry);
    return ordinary == null ? apply(entry) : operations.auth.withDigests(() -> apply(ordinary));
  }

  @Override
  public @Nullable Bytes answerTo(Bytes command) {
    try {
      if (!(CommandCodec.decode(command) instanceof KvCommand.Operation operation)) {
        return null;
      }
      long user = auth().rightsOf(CommandCodec.callerOf(command)).userId();
      return sessions.answerTo(operation.identity(), user, operation.fingerprint());
    } catch (Rejection | MalformedInput notAnswerable) {
      return null;
    }
  }

  /**
   * Returns why this state would deny a command to its caller, or null. For a write that was
   * refused before apply, so the refusal says nothing about earlier copies (safety rule 14.4).
   */
  public @Nullable Refusal denialOf(Bytes encoded) {
    KvCommand command = CommandCodec.decode(encoded);
    Rejection.Reason reason = Rejection.Reason.PERMISSION_DENIED;
    try {
      if (RequestWalk.allows(rightsFor(command, encoded), command, leases())) {
        return null;
      }
    } catch (Rejection unknownCaller) {
      reason = unknownCaller.reason();
    }
    return refusedOutsideSession(command, reason, 0).refusal();
  }

  /** The users, roles and token keys. Every change of them replaces the object. */
  public AuthState auth() {
    return operations.auth.state();
  }

  @Override
  public boolean isAuthEnabled() {
    return auth().isEnabled();
  }

  @Override
  public long tokenKeyIndex() {
    return auth().tokenKeys().isEmpty() ? 0 : auth().settings().keyIndex();
  }

  @Override
  public long tokenKeyCreatedMillis() {
    return auth().tokenKeys().isEmpty() ? 0 : auth().tokenKeys().get(0).createdMillis();
  }

  @Override
  public Bytes tokenKeyCommand(RandomGenerator secure, long wallMillis) {
    Bytes secret = TokenKey.newSecret(secure, wallMillis);
    long replaced = auth().settings().keyIndex();
    return CommandCodec.encode(new AuthCommand(new AuthChange.RotateTokenKey(replaced, secret)));
  }

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public StateHash hash() {
    return hash.value();
  }

  @Override
  public StateCapture captureState() {
    return new KvCapture(
        appliedIndex,
        hash.value(),
        formedMembership(),
        limits,
        sessions.evictedThrough(),
        sessions.captureEvictedIds(),
        operations.store.capture(),
        sessions.capture(),
        operations.captureModel());
  }

  @Override
  public StateReader reader() {
    return KvStateReader.building();
  }

  @Override
  public StateReader checker() {
    return KvStateReader.checking();
  }

  @Override
  public void restore(StateImage image) {
    KvImage state = (KvImage) image;
    KvImage.Parts parts =
        Check.present(state.parts(), "a state that was only checked cannot be restored");
    hash = parts.sum();
    sessions = parts.sessions();
    operations = Operations.of(parts, state.limits());
    leaseBook.replace(operations.leases);
    past = new PastReads();
    limits = state.limits();
    membership = state.membership();
    appliedIndex = state.index();
    valueCache.clear();
  }

  @Override
  public void release() {
    releasedRevision = revision();
    localResults.forget();
    hash = new HashSum();
    sessions = new Sessions(hash);
    operations = operations.emptied(hash);
    leaseBook.replace(operations.leases);
    past = new PastReads();
    appliedIndex = 0;
    valueCache.clear();
  }

  @Override
  public ValueCache valueCache() {
    return valueCache;
  }

  @Override
  public List<ValueHandle> valuesLikelyRead(LogEntry entry) {
    return NeededValues.likely(entry, now());
  }

  @Override
  public List<ValueHandle> valuesNeeded(Bytes command) {
    return CommandCodec.decode(command) instanceof KvCommand.Operation operation
        ? NeededValues.of(operation, operations, view(NeededValues.MAX_WORK))
        : List.of();
  }

  @Override
  public List<Bytes> valuesWritten(LogEntry entry, Bytes key) {
    return entry.kind() == EntryKind.COMMAND
            && CommandCodec.decode(entry.body()) instanceof KvCommand.Operation operation
        ? operation.valuesWritten(key)
        : List.of();
  }

  @Override
  public @Nullable Bytes findValueRead(Bytes command, Predicate<ValueHandle> wanted) {
    History.View history = history();
    return history != null && CommandCodec.decode(command) instanceof KvCommand.Operation operation
        ? new ValueSearch(now(), history, wanted).keyReadBy(operation)
        : null;
  }

  @Override
  public long heapBytes() {
    return operations.dataBytes() + sessions.heapBytes() + historyHeapBytes();
  }

  public long historyHeapBytes() {
    return operations.historyBytes();
  }

  @Override
  public long allocatedBytes() {
    return operations.allocatedBytes();
  }

  @Override
  public void pin() {
    operations.pin(appliedIndex, sessions.heapBytes());
  }

  @Override
  public long retainedBytes() {
    return operations.retainedBytes();
  }

  @Override
  public long dataBytes() {
    return operations.dataBytes() + sessions.unbudgetedHeapBytes();
  }

  @Override
  public long storedValueBytes() {
    return operations.storedValueBytes();
  }

  @Override
  public boolean releaseHistory(boolean evenUnread) {
    History history = operations.history();
    return history != null && history.release(evenUnread);
  }

  @Override
  public long checkpointBytes() {
    History.View history = FormatLevel.of(level()).hasOnlineLimits() ? history() : null;
    long changes = history == null ? 0 : history.end - history.first;
    long bytes = operations.dataBytes() + sessions.sizeBytes() + historyHeapBytes();
    return StateFormat.estimateBytes(bytes, operations.store.count(), changes);
  }

  @Override
  public long maxSessionBytes() {
    return sessions.maxSizeBytes();
  }

  /** The size of the present keys, values and leases, in memory and on disk. */
  public long liveBytes() {
    return operations.dataBytes()
        + (FormatLevel.of(level()).storesValuesOnDisk() ? operations.store.storedBytes() : 0);
  }

  /** The size of the history, in memory and on disk. */
  public long historyBytes() {
    History history = operations.history();
    return history == null ? 0 : history.sizeBytes();
  }

  @Override
  public @Nullable LimitBook limitBook() {
    History history = operations.history();
    return history == null || !FormatLevel.of(level()).hasOnlineLimits()
        ? null
        : new LimitCommands(
            onlineLimits(), history, liveBytes(), sessions.sizeBytes(), historyFloorBytes);
  }

  @Override
  public int level() {
    return operations.level();
  }

  @Override
  public int newestLevel() {
    return newestLevel;
  }

  @Override
  public int servedLevel() {
    return servedLevel;
  }

  @Override
  public Bytes raiseCommand(int level) {
    return CommandCodec.encode(RaiseLevel.withDefaults(level, historyBytes));
  }

  @Override
  public int levelRaisedBy(Bytes command) {
    return CommandCodec.levelRaisedBy(command);
  }

  @Override
  public Bytes marked(Bytes command, Mark mark) {
    return CommandCodec.marked(command, mark);
  }

  @Override
  public @Nullable Mark markOf(Bytes command) {
    return CommandCodec.markOf(command);
  }

  @Override
  public LeaseBook leaseBook() {
    return leaseBook;
  }

  @Override
  public String summary() {
    return String.format(Locale.ROOT, "%,d keys", keyCount());
  }

  /** Computes the hash from all contents. It equals {@link #hash} unless there is a fault. */
  public StateHash recomputeHash() {
    HashSum sum = new HashSum();
    operations.addTo(sum);
    sessions.addTo(sum);
    if (membership != null) {
      sum.add(SettingsHash.of(membership, limits));
    }
    return sum.value();
  }

  /** The entry of a key, or null. */
  public @Nullable KvEntry get(Bytes key) {
    return now().get(key);
  }

  /** The number of keys with a prefix, in logarithmic time. */
  public long count(Bytes prefix) {
    return now().count(prefix);
  }

  /** The present entries. Valid on the loop until the next entry is applied. */
  public KvView now() {
    return operations.store.current();
  }

  /** Returns a view for one read of bounded work. Valid until the next entry is applied. */
  public ReadView view(long maxWork) {
    return new ReadView(now(), this::capture, history(), past, maxWork);
  }

  /** Captures a view for one read of any size, in O(1). */
  public ReadView captureView() {
    KvView entries = capture();
    History history = operations.history();
    return new ReadView(
        entries, () -> entries, history == null ? null : history.capture(), past, Long.MAX_VALUE);
  }

  /** Estimates the values in a command's result from the present state; 0 if it returns none. */
  public long expectedResultBytes(KvCommand command) {
    return command instanceof KvCommand.Operation operation && operation.neededLevel() <= level()
        ? answerBytes(operation)
        : 0;
  }

  public LocalResults localResults() {
    return localResults;
  }

  /** The index of the newest change, or 1 at level 1. A {@link #release} does not lower it. */
  public long revision() {
    History history = operations.history();
    return history == null || appliedIndex == 0 ? releasedRevision : history.newest();
  }

  /** The leases. */
  public LeaseTable leases() {
    return operations.leases;
  }

  /** The newest changes; null at level 1. Valid until the next entry is applied. */
  public History.@Nullable View history() {
    History history = operations.history();
    return history == null ? null : history.current();
  }

  /** Returns the outcome of a request, as far as this state knows it and the caller may. */
  public RequestOutcome requestOutcome(OutcomeQuery query, Rights caller) {
    return sessions.outcome(query, caller.userId(), appliedIndex + 1);
  }

  /**
   * Whether the condition of a request that was applied at the index held, if this node knows. The
   * result may differ between nodes, so apply must not use it (safety rule 4.3).
   */
  public Optional<Boolean> succeeded(RequestIdentity request, long index, Rights caller) {
    return sessions.succeeded(request, index, caller.userId());
  }

  /** Captures all entries in O(1). The capture never changes and is readable by any thread. */
  public KvView capture() {
    return operations.store.capture();
  }

  /** The number of keys. */
  public long keyCount() {
    return operations.store.count();
  }

  /** The writes that this process has applied. */
  public WriteCounts.Totals writes() {
    return writes.totals();
  }

  /** The number of sessions. */
  public int sessionCount() {
    return sessions.count();
  }

  /** Whether every new client id needs a {@code session_start} (ADR 133). */
  public boolean barsNewClientIds() {
    return sessions.isBarred();
  }

  /** See {@link Sessions#usedShareOfIds}. It may differ between nodes. */
  public double usedShareOfClientIds() {
    return sessions.usedShareOfIds();
  }

  /** The size of the answers stored in sessions. */
  public long storedAnswerBytes() {
    return sessions.storedAnswerBytes();
  }

  /** The cluster's limits. Until SETTINGS is applied, these are the defaults. */
  public KvLimits limits() {
    return operations.limits();
  }

  /** The limits that an operator can change; none below level 3. */
  public OnlineLimits onlineLimits() {
    return operations.onlineLimits();
  }

  /**
   * The limits that the APIs check. Only the leader checks those in force: this node may lag, and
   * what was stored under a higher limit must stay readable.
   */
  public KvLimits requestLimits() {
    return operations.highestLimits();
  }

  /** The cluster's id, or null until SETTINGS is applied. */
  public @Nullable ClusterId clusterId() {
    return membership == null ? null : membership.clusterId();
  }

  /** The members as of the last applied entry, or null until SETTINGS is applied. */
  public @Nullable Membership membership() {
    return membership;
  }

  private Bytes applyOrNameEntry(LogEntry entry) {
    try {
      return applyKind(entry);
    } catch (MalformedBody malformed) {
      throw new StorageFailure(
          ExitCode.NEWER_FORMAT, "entry " + entry + ": " + malformed.getMessage(), malformed);
    } catch (MalformedInput malformed) {
      ExitCode code = malformed.isNewerFormat() ? ExitCode.NEWER_FORMAT : ExitCode.INVARIANT;
      throw new StorageFailure(code, "entry " + entry + ": " + malformed.getMessage(), malformed);
    } catch (StorageFailure | ValuesNotLoaded failure) {
      throw failure;
    } catch (RuntimeException bug) {
      throw new IllegalStateException("entry " + entry + ": " + bug.getMessage(), bug);
    }
  }

  private Bytes applyKind(LogEntry entry) {
    return switch (entry.kind()) {
      case NOOP -> Bytes.EMPTY;
      case COMMAND -> applyCommand(entry);
      case SETTINGS -> applySettings(Settings.decode(entry.body()));
      case ADMIT -> changeMembership(formedMembership().with(Admission.decode(entry.body())));
      case CONFIG -> applyConfig(Roster.decode(entry.body()), entry.index());
      case MEMBERS ->
          throw new StorageFailure(
              ExitCode.NEWER_FORMAT,
              "entry " + entry + ": this entry type is not known to this version");
    };
  }

  private Bytes applyCommand(LogEntry entry) {
    KvCommand command = CommandCodec.decode(entry.body());
    long index = entry.index();
    Membership members = formedMembership();
    Rights rights;
    try {
      rights = rightsFor(command, entry.body());
    } catch (Rejection unknownCaller) {
      return refusedOutsideSession(command, unknownCaller.reason(), index).encode();
    }
    if (command instanceof Cancel cancel) {
      return sessions.cancel(cancel.identity(), rights.userId(), index);
    }
    if (!RequestWalk.allows(rights, command, leases())) {
      KvAnswer denied = new Rejection(Rejection.Reason.PERMISSION_DENIED, 0).answer(index);
      return answer((KvCommand.Operation) command, rights, index, () -> denied);
    }
    if (command instanceof SetLimits set && members.roster() != null) {
      // A heap report may commit after its sender's removal, and nothing would drop it again.
      command = new SetLimits(set.change().withHeapsOf(members.allMembers()));
    }
    operations.prepare((KvCommand.Operation) command, entry, valueCache);
    Bytes answer = applyOperation((KvCommand.Operation) command, rights, index);
    if (command instanceof RaiseLevel || command instanceof SetLimits) {
      limitSessions();
    } else if (command instanceof ForgetClientIds) {
      sessions.forgetEvictedIds();
    }
    return answer;
  }

  /** Takes the limits from the state, because of two raises of the level only the first counts. */
  private void limitSessions() {
    sessions.limit(Check.present(operations.modelLimits(), "the state has level 2"), level());
  }

  private Rights rightsFor(KvCommand command, Bytes encoded) throws Rejection {
    return !isAuthEnabled() || RequestWalk.isInternal(command)
        ? Rights.UNCHECKED
        : auth().rightsOf(CommandCodec.callerOf(encoded));
  }

  private static KvAnswer.Refused refusedOutsideSession(
      KvCommand command, Rejection.Reason reason, long index) {
    return command.identity() == null
        ? new Rejection(reason, 0).answer(index)
        : new KvAnswer.UnknownCaller(reason);
  }

  private Bytes applyOperation(KvCommand.Operation operation, Rights rights, long index) {
    return answer(
        operation, rights, index, () -> rights.visiblePart(applyAndCount(operation, index)));
  }

  private KvAnswer applyAndCount(KvCommand.Operation operation, long index) {
    long keys = keyCount();
    KvAnswer answer = operations.apply(operation, index);
    writes.add(operation, answer, keys - keyCount());
    return answer;
  }

  /**
   * A duplicate gets its stored answer, whatever the caller's rights are now (safety rule 14.3).
   */
  private Bytes answer(
      KvCommand.Operation operation, Rights rights, long index, Supplier<KvAnswer> ifNew) {
    RequestIdentity request = operation.identity();
    return request == null
        ? AnswerCodec.encode(localResults.report(operation, ifNew.get()))
        : sessions.answer(request, rights.userId(), operation.fingerprint(), index, ifNew);
  }

  /** Applies SETTINGS. The first one forms the cluster; later ones change only the limits. */
  private Bytes applySettings(Settings settings) {
    KvLimits agreed = KvLimits.decode(settings.limits());
    Membership named = membership;
    if (named == null) {
      named = Membership.of(settings);
    } else {
      Check.that(
          named.clusterId().equals(settings.clusterId()), "SETTINGS names the same cluster id");
      hash.subtract(SettingsHash.of(named, limits));
    }
    limits = agreed;
    operations.limit(agreed);
    sessions.limit(agreed);
    membership = named;
    hash.add(SettingsHash.of(named, limits));
    return Bytes.EMPTY;
  }

  private Bytes applyConfig(Roster roster, long index) {
    Check.that(
        FormatLevel.of(level()).changesMembers(),
        "the leader waits for the level that CONFIG needs");
    Check.that(roster.index() == index, "a CONFIG entry names its own index");
    Membership after = formedMembership().with(roster);
    operations.keepHeapsOf(after.allMembers());
    limitSessions();
    return changeMembership(after);
  }

  private Bytes changeMembership(Membership after) {
    hash.subtract(SettingsHash.of(formedMembership(), limits));
    hash.add(SettingsHash.of(after, limits));
    membership = after;
    return Bytes.EMPTY;
  }

  private Membership formedMembership() {
    Membership named = membership;
    if (named == null) {
      throw new IllegalStateException("no SETTINGS applied yet");
    }
    return named;
  }
}
