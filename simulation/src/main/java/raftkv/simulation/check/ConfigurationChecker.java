package raftkv.simulation.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.Envelope;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.VoterIdentity;
import raftkv.raft.Write;
import raftkv.simulation.findings.Violations;

/**
 * Follows the configurations in all logs, and checks the rules for changing them: one voter at a
 * time and one change at a time, so that the committed configurations form one chain (safety rules
 * 13.1, 13.3 and 13.9). Only voters campaign and receive uncommitted entries (13.4 and 13.10).
 */
final class ConfigurationChecker {
  private static final String CHECKER = "configurations";

  private final Violations violations;
  private final NodeLogs logs;

  /** In the order of their proposal. Log Matching makes each position unique. */
  private final List<ProposedChange> proposals = new ArrayList<>();

  /** By term: the index of its first entry. For look-up only. */
  private final Map<Long, Long> firstIndexes = new HashMap<>();

  private final ConfigurationHistory committed = new ConfigurationHistory();
  private Consumer<ProposedChange> listener = change -> {};

  ConfigurationChecker(Violations violations, NodeLogs logs) {
    this.violations = violations;
    this.logs = logs;
  }

  ConfigurationHistory committed() {
    return committed;
  }

  void onProposal(Consumer<ProposedChange> proposed) {
    listener = proposed;
  }

  // The logs.

  void started(NodeId node, DurableState found) {
    SnapshotMeta snapshot = found.snapshot();
    ConfigurationHistory history = logs.of(node).configurations;
    reset(node, snapshot);
    for (LogEntry entry : found.entries()) {
      if (ObservedConfiguration.isChangedBy(entry)) {
        history.add(Objects.requireNonNull(proposalAt(entry.position())).after());
      }
    }
  }

  private void reset(NodeId node, @Nullable SnapshotMeta snapshot) {
    ConfigurationHistory history = logs.of(node).configurations;
    history.clear();
    if (snapshot != null) {
      history.add(committed.at(snapshot.lastIncluded().index()));
    }
  }

  /** Follows a write, from which the node acts on the configurations in it. */
  void writing(NodeId node, Write write) {
    ConfigurationHistory history = logs.of(node).configurations;
    if (write.reset() != null) {
      reset(node, write.reset());
    } else if (write.cutAt() > 0) {
      history.cutAt(write.cutAt());
    }
    for (LogEntry entry : write.entries()) {
      firstIndexes.putIfAbsent(entry.term(), entry.index());
      if (ObservedConfiguration.isChangedBy(entry)) {
        ProposedChange known = proposalAt(entry.position());
        history.add(known == null ? propose(node, history.latest(), entry) : known.after());
      }
    }
  }

  private @Nullable ProposedChange proposalAt(LogPosition position) {
    for (ProposedChange proposal : proposals) {
      if (proposal.after().position().equals(position)) {
        return proposal;
      }
    }
    return null;
  }

  private ObservedConfiguration propose(
      NodeId leader, ObservedConfiguration before, LogEntry entry) {
    ObservedConfiguration after = before.after(entry);
    ProposedChange change = new ProposedChange(leader, before, after);
    proposals.add(change);
    if (entry.kind() != EntryKind.SETTINGS) {
      String proposal = "leader " + leader + " proposes " + after + " after " + before + ": ";
      checkStep(proposal, before, after);
      require(after.isVoter(leader), proposal + "it removes itself");
      checkSettled(proposal, before, entry.term());
      listener.accept(change);
    }
    return after;
  }

  private void checkStep(
      String proposal, ObservedConfiguration before, ObservedConfiguration after) {
    require(
        Math.abs(after.voters().size() - before.voters().size()) <= 1,
        proposal + "more than one voter changes");
    for (NodeId voter : after.voters().keySet()) {
      require(!after.replicas().contains(voter), proposal + "replica " + voter + " is a voter");
      require(before.isMember(voter), proposal + "node " + voter + " was not a member");
    }
  }

  /** Checks that the previous change and an entry of the leader's term can be committed. */
  private void checkSettled(String proposal, ObservedConfiguration before, long term) {
    long index = Math.max(before.index(), firstIndexes.getOrDefault(term, 0L));
    LogPosition needed = new LogPosition(index, term);
    require(
        before.hasMajority(voter -> logs.hasHeld(voter, needed)),
        proposal + needed + " is not committed");
  }

  /** Whether an entry that can still be committed names another incarnation of the node. */
  boolean maySupersede(NodeId node, Incarnation incarnation, LogPosition lastCommitted) {
    return proposals.stream()
        .map(ProposedChange::after)
        .filter(after -> after.index() > lastCommitted.index())
        .filter(after -> after.position().term() >= lastCommitted.term() && after.listedAt() > 0)
        .anyMatch(after -> after.isVoter(node) && !after.names(node, incarnation));
  }

  // Commits.

  /** Whether a majority holds the entry, under its own configuration or a later one. */
  boolean isOnMajority(LogPosition entry) {
    Predicate<NodeId> holds = voter -> logs.hasHeld(voter, entry);
    long since = committed.latest().index();
    return committed.latest().hasMajority(holds)
        || proposals.stream()
            .anyMatch(each -> each.after().index() > since && each.after().hasMajority(holds));
  }

  /** The chain from that index on, and newer configurations that a majority holds durably. */
  List<ObservedConfiguration> decidedSince(long index) {
    List<ObservedConfiguration> decided = new ArrayList<>(committed.since(index));
    for (ProposedChange proposal : proposals) {
      ObservedConfiguration after = proposal.after();
      if (after.index() > committed.latest().index()
          && after.hasMajority(voter -> logs.hasHeld(voter, after.position()))) {
        decided.add(after);
      }
    }
    return decided;
  }

  /** Extends the chain by an entry that was applied for the first time. */
  void applied(LogEntry entry) {
    if (ObservedConfiguration.isChangedBy(entry)) {
      ProposedChange proposal = Objects.requireNonNull(proposalAt(entry.position()));
      require(
          proposal.before().equals(committed.latest()),
          proposal.after() + " was based on " + proposal.before() + ", not " + committed.latest());
      committed.add(proposal.after());
    }
  }

  /** Checks that a snapshot carries the configuration that was committed at its index. */
  void stored(NodeId node, SnapshotMeta snapshot) {
    ObservedConfiguration expected = committed.at(snapshot.lastIncluded().index());
    SortedMap<NodeId, VoterIdentity> voters = new TreeMap<>();
    for (Membership.Named named : snapshot.membership().members()) {
      voters.put(named.node(), new VoterIdentity(named.incarnation(), named.byAdmission()));
    }
    require(
        voters.equals(expected.voters()),
        "node " + node + " stores a snapshot with " + voters + " instead of " + expected.voters());
  }

  // Messages.

  void sent(Envelope envelope) {
    ConfigurationHistory history = logs.of(envelope.from()).configurations;
    RaftMessage message = envelope.message();
    if (message instanceof RaftMessage.AppendEntries append) {
      long last = append.prev().index() + append.entries().size();
      boolean uncommitted = !append.entries().isEmpty() && last > append.leaderCommit();
      if (uncommitted && history.since(last).stream().noneMatch(c -> c.isVoter(envelope.to()))) {
        throw violations.violated(
            CHECKER, envelope + ": uncommitted entries for a node outside " + history.latest());
      }
    } else if (message instanceof RaftMessage.PreVote
        || message instanceof RaftMessage.RequestVote) {
      ObservedConfiguration own = history.latest();
      boolean forms = own.index() == 0 && envelope.from().value() <= logs.founders();
      require(forms || own.isVoter(envelope.from()), envelope + ": campaigns outside " + own);
    }
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw violations.violated(CHECKER, otherwise);
    }
  }
}
