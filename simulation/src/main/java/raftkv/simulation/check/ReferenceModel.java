package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.store.History;
import raftkv.values.ValueHandle;

/**
 * Compares answers with those of a simple model of the store, without sessions, hashes and most
 * limits. Each command that took effect has the same result as in the model. Reads, also of the
 * past, and the events of watches are those of the model's history.
 */
public final class ReferenceModel {
  private static final String CHECKER = "results";
  private static final String WATCHES = "watches";

  private final Violations violations;
  private final ReferenceState state;
  private final LeaseChecker leaseChecker;
  private final AccessChecker access;
  private final ReferenceClientIds clientIds;

  /** By log index: the oldest index that can be read, and the number of leases. */
  private final LongList oldest = new LongList();

  private final LongList leases = new LongList();

  /** By log index: the results that only the responding node builds. */
  private final Map<Long, Bytes> withheld = new HashMap<>();

  ReferenceModel(Violations violations, EventCounts eventCounts, LeaseChecker leaseChecker) {
    this.violations = violations;
    this.leaseChecker = leaseChecker;
    this.state = new ReferenceState(leaseChecker::ended);
    this.access = new AccessChecker(violations, eventCounts, state);
    this.clientIds = new ReferenceClientIds(violations);
  }

  public AccessChecker access() {
    return access;
  }

  /** Sets the size above which a trim may drop the newest revision. */
  public void limitHistoryFloor(long bytes) {
    state.historyFloorBytes = bytes;
  }

  /** All entries of the state after an index, in key order. */
  public List<KvEntry> entriesAt(long index) {
    return state.range(RangeQuery.all(KeyRange.ALL), index).entries();
  }

  /** Whether the key has had that value at any time. */
  public boolean hasEverHeld(Bytes key, KvValue value) {
    return state.changes(KeyRange.only(key), 1, Long.MAX_VALUE).stream()
        .map(History.Change::after)
        .anyMatch(entry -> entry != null && entry.value().equals(value));
  }

  /** The index of the newest change. */
  public long newestChange() {
    return state.newest();
  }

  /** A CONFIG entry lists these members. */
  void configured(Set<NodeId> members) {
    state.configure(members);
  }

  void applied(LogEntry entry, @Nullable KvAnswer answer) {
    clientIds.applied(entry, answer, FormatLevel.of(state.level()));
    if (entry.kind() == EntryKind.COMMAND
        && answer != null
        && !access.applied(entry, answer)
        && tookEffect(answer)) {
      KvCommand command = CommandCodec.decode(entry.body());
      if (command instanceof KvCommand.Operation) {
        KvAnswer expected =
            access.visiblePart(entry, command, state.apply(command, entry.index(), answer));
        leaseChecker.applied(command, state);
        if (expected instanceof Txn.Done done && isWithheld((Txn) command, done)) {
          withheld.put(entry.index(), done.encode());
          expected = new Txn.Withheld(entry.index());
        }
        if (!expected.equals(answer)) {
          throw violations.violated(
              CHECKER, entry + " " + command + " told " + answer + ", has to be " + expected);
        }
      }
    }
    oldest.add(state.oldest());
    leases.add(state.leaseCount());
  }

  /** A wrong limit seldom changes a result before an operator sets it again. */
  void checkLimits(LogEntry entry, OnlineLimits actual) {
    OnlineLimits expected = state.onlineLimits();
    if (!actual.equals(expected)) {
      throw violations.violated(
          CHECKER, "after " + entry + " the limits are " + actual + " instead of " + expected);
    }
  }

  private static boolean isWithheld(Txn txn, Txn.Done done) {
    return txn.ticket() != Txn.NO_TICKET
        && done.result().entries().stream()
            .anyMatch(entry -> entry.valueLength() >= ValueHandle.MIN_BYTES);
  }

  /** The result that the client of an applied entry has to receive. */
  public Bytes resultOf(CommittedLog.Item item) {
    return withheld.getOrDefault(item.entry().index(), item.answer());
  }

  /** Whether the model has to give the same answer. It has no limits on keys and answers. */
  private static boolean tookEffect(KvAnswer answer) {
    if (answer instanceof KvAnswer.Rejected rejected) {
      return !rejected.deduplicated()
          && rejected.reason() != Rejection.Reason.TOO_MANY_KEYS
          && rejected.reason() != Rejection.Reason.ANSWER_TOO_LARGE;
    }
    return answer instanceof KvAnswer.Result && !answer.deduplicated();
  }

  /** Checks the entry that a read saw in the state at that index. */
  void seen(Bytes key, @Nullable KvEntry entry, long index) {
    KvEntry held = state.entryAt(key, index);
    if (!Objects.equals(held, entry)) {
      throw violations.violated(
          CHECKER, "a read saw " + entry + " in the state of " + index + ", has to be " + held);
    }
  }

  /** Checks the range that a read saw in the state after an index. */
  public void seen(RangeQuery query, long atIndex, RangeResult told) {
    RangeResult expected = state.range(query, atIndex);
    if (!expected.equals(told)) {
      throw violations.violated(
          CHECKER, query + " at " + atIndex + " told " + told + ", has to be " + expected);
    }
  }

  /** Checks the result of a transaction that only read, in the state after an index. */
  public void seen(TxnBranches branches, long atIndex, TxnResult told) {
    TxnResult expected;
    try {
      expected = state.read(branches, atIndex);
    } catch (Rejection rejection) {
      throw violations.violated(CHECKER, branches + " has to be refused: " + rejection);
    }
    if (!expected.equals(told)) {
      throw violations.violated(
          CHECKER, branches + " at " + atIndex + " told " + told + ", has to be " + expected);
    }
  }

  /**
   * Checks whether a node in the state of one index could read an earlier one.
   *
   * @param refusedFrom the oldest index that the node named in its refusal; 0 if it answered
   */
  public void readPast(long wanted, long stateIndex, long refusedFrom) {
    long readable = oldest.at((int) stateIndex - 1);
    boolean right =
        refusedFrom == 0
            ? wanted >= readable || isEmptyBeginning(readable)
            : wanted < readable && refusedFrom == readable;
    if (!right) {
      throw violations.violated(
          CHECKER,
          "index "
              + wanted
              + " was read in the state of "
              + stateIndex
              + " and refused up to "
              + refusedFrom
              + ", but the oldest index is "
              + readable);
    }
  }

  /** Whether the history began at this index, with no change before it. */
  private boolean isEmptyBeginning(long index) {
    return oldest.at((int) index - 2) == 0 && state.changes(KeyRange.ALL, 1, index - 1).isEmpty();
  }

  /** Checks the number of leases in the state of an index. */
  public void leases(long stateIndex, long told) {
    long expected = leases.at((int) stateIndex - 1);
    if (told != expected) {
      throw violations.violated(
          CHECKER, "the state of " + stateIndex + " has " + told + " leases, not " + expected);
    }
  }

  /** Checks that a watch began between two indexes, both included. */
  public void begun(long from, long earliest, long latest) {
    if (from < earliest || from > latest) {
      String bound = from < earliest ? "before " + earliest : "after " + latest;
      throw violations.violated(WATCHES, "a watch began at " + from + ", which is " + bound);
    }
  }

  /** Checks what a watch reported about the indexes from one to another, both included. */
  public void reported(KeyRange range, long from, long through, List<History.Change> told) {
    if (through < from - 1) {
      throw violations.violated(
          WATCHES, "a watch that has reached " + from + " said that it is at " + through);
    }
    List<History.Change> expected = state.changes(range, from, through);
    if (!expected.equals(told)) {
      throw violations.violated(
          WATCHES,
          "a watch of "
              + range
              + " reported "
              + words(told)
              + " for "
              + from
              + " to "
              + through
              + ", has to be "
              + words(expected));
    }
  }

  /**
   * Checks the changes of a revision that a node has rebuilt, and returns them as they were made:
   * in the order of the operations, and with the previous entries that the client did not ask for.
   */
  public List<History.Change> asLogged(List<History.Change> rebuilt, boolean withPrevious) {
    long index = rebuilt.get(0).index();
    List<History.Change> logged = new ArrayList<>(state.changes(KeyRange.ALL, index, index));
    logged.removeIf(made -> rebuilt.stream().noneMatch(told -> isSame(made, told, withPrevious)));
    if (logged.size() != rebuilt.size()) {
      throw violations.violated(
          WATCHES, "a watch reported " + words(rebuilt) + ", but only " + words(logged) + " fit");
    }
    return logged;
  }

  private static boolean isSame(History.Change made, History.Change told, boolean withPrevious) {
    return Arrays.equals(made.key(), told.key())
        && Objects.equals(made.after(), told.after())
        && (!withPrevious || Objects.equals(made.before(), told.before()));
  }

  private static List<String> words(List<History.Change> changes) {
    List<String> words = new ArrayList<>();
    for (History.Change change : changes) {
      String key = new String(change.key(), java.nio.charset.StandardCharsets.UTF_8);
      words.add(change.index() + (change.after() == null ? " delete " : " put ") + key);
    }
    return words;
  }

  /** Checks that the messages which a node's watchers have not read fit its outbound budget. */
  public void buffered(long unreadBytes, long budgetBytes) {
    if (unreadBytes > budgetBytes) {
      throw violations.violated(
          WATCHES, "a node buffers " + unreadBytes + " bytes, but its budget is " + budgetBytes);
    }
  }

  /** Checks that a watch ended only because changes after its position are gone. */
  public void ended(long next, long oldestIndex) {
    if (next >= oldestIndex) {
      throw violations.violated(
          WATCHES, "a watch at " + next + " ended, but the history begins at " + oldestIndex);
    }
  }

  /** Checks what clients rely on whatever the model says. */
  public void claim(boolean holds, String what) {
    if (!holds) {
      throw violations.violated("transactions", "it is not true that " + what);
    }
  }

  List<History.Change> changes(KeyRange range, long from, long through) {
    return state.changes(range, from, through);
  }

  /** Whether a range has not changed from an index on. */
  public boolean isQuiet(KeyRange range, long from) {
    return state.changes(range, from, Long.MAX_VALUE).isEmpty();
  }

  /** Whether the lease of that grant exists after the newest applied entry. */
  public boolean hasLeaseOf(long grantIndex) {
    return state.hasLeaseOf(grantIndex);
  }

  /** The number of leases after the newest applied entry. */
  public int leaseCount() {
    return state.leaseCount();
  }

  /** Whether a session was evicted up to the newest applied entry. */
  public boolean hasEvicted() {
    return clientIds.hasEvicted();
  }

  /** The level after the newest applied entry. */
  public int level() {
    return state.level();
  }
}
