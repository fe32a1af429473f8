package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.OnlineLimits;

/**
 * The entries that were applied. Checks State Machine Safety: at each index, all nodes apply the
 * same entry, with the same answer and state hash. The entry has to be durable on a majority.
 */
public final class CommittedLog {
  private static final String CHECKER = "state machine safety";

  /**
   * An applied entry, with the answer and state hash of the first node that applied it.
   *
   * @param committedTerm the term of that node then: the entry was committed in it or before
   */
  public record Item(
      LogEntry entry, Bytes answer, StateHash hash, long sinceNanos, long committedTerm) {}

  private final Violations violations;
  private final NodeLogs logs;
  private final ConfigurationChecker configurations;
  private final ExactlyOnce exactlyOnce;
  private final ReferenceModel reference;
  private final List<Item> items = new ArrayList<>();
  private final long[] applied;
  private final CorruptedStates corrupted;

  /** By node: the commit index that it knew when it started. */
  private final long[] known;

  CommittedLog(
      Violations violations,
      NodeLogs logs,
      ConfigurationChecker configurations,
      ExactlyOnce exactlyOnce,
      CorruptedStates corrupted,
      ReferenceModel reference) {
    this.violations = violations;
    this.corrupted = corrupted;
    this.logs = logs;
    this.configurations = configurations;
    this.exactlyOnce = exactlyOnce;
    this.reference = reference;
    this.applied = new long[logs.nodeCount() + 1];
    this.known = new long[logs.nodeCount() + 1];
  }

  /** Highest index that any node has applied. */
  public long lastIndex() {
    return items.size();
  }

  /** The entry that was applied at that index, or null. */
  public @Nullable Item at(long index) {
    return index >= 1 && index <= items.size() ? items.get((int) index - 1) : null;
  }

  /** The model that has applied the same entries. */
  public ReferenceModel reference() {
    return reference;
  }

  /** Creates a checker for the lock whose keys are in this range. */
  public LockChecker lockChecker(KeyRange keys) {
    return new LockChecker(violations, this, keys);
  }

  /** Checks what a read saw in the state at that index. */
  public void seen(Bytes key, @Nullable KvEntry entry, long index) {
    reference.seen(key, entry, index);
  }

  /** Checks that a snapshot ends with an applied entry. */
  void checkSnapshot(NodeId node, LogPosition end) {
    Item item = at(end.index());
    if (item == null || item.entry.term() != end.term()) {
      throw violations.violated(
          CHECKER, "node " + node + " has a snapshot of " + end + ", which was never applied");
    }
  }

  /**
   * Checks that a stored snapshot has the state that the other nodes had at its index. A wrong
   * state is never stored, because no majority confirms it (safety rule 7.2).
   */
  void checkStored(NodeId node, SnapshotFile file) {
    LogPosition end = file.meta().lastIncluded();
    Item item = at(end.index());
    if (item == null || !item.hash.equals(file.hash())) {
      throw violations.violated(
          CHECKER, "node " + node + " stores a snapshot of a wrong state at " + end);
    }
  }

  void started(NodeId node, long appliedIndex, long knownIndex) {
    applied[node.value()] = appliedIndex;
    known[node.value()] = knownIndex;
  }

  /** The commit index that the node knew when its current process started. */
  public long knownAtStart(NodeId node) {
    return known[node.value()];
  }

  /** Checks an installed state. Only a fenced node may install an older one (safety rule 7.1). */
  void restored(NodeId node, long index, StateHash hash) {
    if (index < applied[node.value()] && !corrupted.isFenced(node)) {
      throw violations.violated(
          CHECKER, "node " + node + " goes back from " + applied[node.value()] + " to " + index);
    }
    applied[node.value()] = index;
    Item item = at(index);
    if (item == null || !item.hash.equals(hash)) {
      throw violations.violated(
          CHECKER, "node " + node + " restores another state than was at " + index);
    }
  }

  void applied(
      NodeId node,
      LogEntry entry,
      Bytes answer,
      StateHash hash,
      OnlineLimits limits,
      long nowNanos) {
    if (entry.index() != applied[node.value()] + 1) {
      throw violations.violated(
          CHECKER, "node " + node + " applies " + entry + " behind " + applied[node.value()]);
    }
    applied[node.value()]++;
    Item before = at(entry.index());
    if (before == null && !corrupted.isRight(node)) {
      corrupted.isAhead(node, entry.index(), hash);
      return; // checked once another node applies the entry
    }
    if (before == null) {
      checkOnMajority(entry.position());
      long term = logs.of(node).written.hardState().term();
      items.add(new Item(entry, answer, hash, nowNanos, term));
      corrupted.known(entry.index(), hash, nowNanos);
      exactlyOnce.applied(entry, answer);
      boolean answers = entry.kind() == EntryKind.COMMAND;
      reference.applied(entry, answers ? AnswerCodec.decode(answer) : null);
      configurations.applied(entry);
      if (entry.kind() == EntryKind.CONFIG) {
        reference.configured(configurations.committed().latest().addresses().keySet());
      }
      reference.checkLimits(entry, limits);
      return;
    }
    boolean same =
        before.entry.term() == entry.term() && before.entry.encoded().equals(entry.encoded());
    if (!same) {
      throw violations.violated(
          CHECKER, "node " + node + " applies " + entry + ", before it was " + before.entry);
    }
    boolean sameState = before.hash.equals(hash) && before.answer.equals(answer);
    if (!sameState && corrupted.isRight(node)) {
      throw violations.violated(
          CHECKER, "node " + node + " has another state or answer behind " + entry);
    }
    corrupted.compare(node, entry.index(), before.hash.equals(hash), nowNanos);
  }

  /** Checks the commit index that a node writes. It may have committed by itself (ADR 131). */
  void checkWritten(NodeId node, long commitIndex) {
    if (commitIndex > lastIndex()) {
      checkOnMajority(new LogPosition(commitIndex, logs.of(node).written.termAt(commitIndex)));
    }
  }

  private void checkOnMajority(LogPosition entry) {
    if (!configurations.isOnMajority(entry)) {
      throw violations.violated(CHECKER, entry + " is committed, but no majority holds it durably");
    }
  }

  /**
   * Checks Leader Completeness. An entry of an old term may be committed in a later one, and
   * leaders of the terms in between need not have it.
   */
  void checkHeldBy(NodeId leader, LogCopy log, long term) {
    for (Item item : items) {
      if (item.committedTerm < term && !log.holds(item.entry.position())) {
        throw violations.violated(
            "elections", "node " + leader + " leads term " + term + " without " + item.entry);
      }
    }
  }

  /** Applied index of each node, by its number. */
  long[] appliedIndexes() {
    return Arrays.copyOf(applied, applied.length);
  }
}
