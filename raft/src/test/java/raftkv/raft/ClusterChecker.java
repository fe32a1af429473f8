package raftkv.raft;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks all nodes together whenever one of them returns a Ready: the properties of the paper's
 * Figure 3, the rules for messages that leave a node (safety rules 1.1 to 1.6), and that no read is
 * stale (safety rule 2.1). It reads the disks, not what the nodes believe about them.
 */
final class ClusterChecker {
  /** An entry, the term of the entry before it, and the disks on which it was written. */
  private record Written(LogEntry entry, long prevTerm, Set<Incarnation> on) {}

  private record Vote(Incarnation incarnation, long term) {}

  private record Spoken(Incarnation incarnation, long term) {}

  /** An offer, and its leader's latest membership at that time. */
  private record Offer(long term, long index, @Nullable Membership membership) {}

  private final SortedMap<NodeId, TestNode> nodes;
  private final List<Offer> offers = new ArrayList<>();
  private final Map<Long, NodeId> leaders = new HashMap<>();
  private final Map<LogPosition, Written> written = new HashMap<>();
  private final Map<NodeId, Spoken> spoken = new HashMap<>();
  private final Map<Vote, NodeId> votes = new HashMap<>();
  private final Map<NodeId, Long> commits = new HashMap<>();
  private final TreeMap<Long, LogEntry> committed = new TreeMap<>();

  /** The term of the leader that committed an entry. Every later leader must have the entry. */
  private final Map<Long, Long> committedIn = new HashMap<>();

  private final Map<Long, Long> committedWhenRead = new HashMap<>();

  private boolean disksAreTrusted;

  ClusterChecker(SortedMap<NodeId, TestNode> nodes) {
    this.nodes = nodes;
  }

  /** Stops checking that a majority holds what is committed. */
  void trustDisks() {
    disksAreTrusted = true;
  }

  /** Begins a new run of a node, in which the commit index may be lower again. */
  void started(TestNode node) {
    commits.remove(node.id);
  }

  /** Records a read, which must see everything that is committed now. */
  void readBegins(long readId) {
    committedWhenRead.put(readId, committed.isEmpty() ? 0L : committed.lastKey());
  }

  /** The facts that must stay true, to tell states apart. */
  List<Object> promises() {
    return List.of(leaders, committed, committedIn, votes, committedWhenRead);
  }

  /** Checks a Ready before any part of it is performed. */
  void check(TestNode node, Ready ready) {
    Write write = ready.write();
    if (write != null) {
      checkLogMatching(node, write);
    }
    checkElectionSafety(node);
    checkCommit(node, ready);
    new MemberCheck(node.core(), ready, committed).check();
    ready.notices().forEach(notice -> checkGivenUp(node, notice));
    ready.committed().forEach(entry -> checkCommitted(entry));
    ready.messages().forEach(envelope -> new WireCheck(node, envelope).check());
    ready.messages().forEach(envelope -> checkWireTerm(node, envelope));
    ready.messages().forEach(this::checkVote);
    ready.reads().forEach(this::checkRead);
    ready.messages().forEach(this::checkMatched);
    for (Envelope envelope : ready.messages()) {
      if (envelope.message() instanceof RaftMessage.AppendEntries append && append.offer() > 0) {
        Membership latest = node.core().stable().votingRules().membership();
        offers.add(new Offer(envelope.term(), append.offer(), latest));
      }
    }
  }

  /**
   * Figure 3, Log Matching: entries with the same index and term are equal, and so are the terms
   * before them.
   */
  private void checkLogMatching(TestNode node, Write write) {
    RaftLog log = node.core().log();
    for (LogEntry entry : write.entries()) {
      if (entry.index() <= log.base().index()) {
        continue;
      }
      long prevTerm = log.termAt(entry.index() - 1);
      Set<Incarnation> on = new HashSet<>(Set.of(write.hardState().incarnation()));
      Written before = written.get(entry.position());
      if (before != null) {
        Check.that(before.entry().body().equals(entry.body()), "log matching at " + entry);
        Check.that(before.prevTerm() == prevTerm, "log matching in front of " + entry);
        on.addAll(before.on());
      }
      written.put(entry.position(), new Written(entry, prevTerm, on));
    }
  }

  /** Records that a disk is lost, with every entry that was on no other disk. */
  void wiped(TestNode node) {
    Incarnation lost = node.disk().hardState().incarnation();
    for (Map.Entry<LogPosition, Written> item : written.entrySet()) {
      Written was = item.getValue();
      Set<Incarnation> left = new HashSet<>(was.on());
      left.remove(lost);
      item.setValue(new Written(was.entry(), was.prevTerm(), left));
    }
    written.values().removeIf(was -> was.on().isEmpty());
  }

  /** Figure 3, Election Safety, and Leader Completeness for a new leader. */
  private void checkElectionSafety(TestNode node) {
    if (!node.core().isLeader()) {
      return;
    }
    NodeId before = leaders.putIfAbsent(node.core().term(), node.id);
    Check.that(
        before == null || before.equals(node.id), "one leader in term " + node.core().term());
    if (before == null) {
      checkCompleteness(node.core().log(), node);
    }
  }

  private void checkCompleteness(RaftLog log, TestNode node) {
    for (LogEntry entry : committed.values()) {
      boolean before = committedIn.getOrDefault(entry.index(), 0L) < node.core().term();
      Check.that(
          !before || log.contains(entry.position()),
          "leader " + node.id + " has committed entry " + entry);
    }
  }

  /**
   * The commit index never falls in a run, and a newly committed entry is on a majority of disks.
   */
  private void checkCommit(TestNode node, Ready ready) {
    RaftLog log = node.core().log();
    long before = commits.getOrDefault(node.id, 0L);
    Check.that(log.commitIndex() >= before, "commit never falls in a run");
    for (long index = Math.max(before, log.base().index()) + 1;
        index <= log.commitIndex();
        index++) {
      if (!disksAreTrusted && !committed.containsKey(index)) {
        checkOnMajority(node, ready, log.entry(index));
      }
      checkCommitted(log.entry(index));
      committedIn.putIfAbsent(index, node.core().term());
    }
    commits.put(node.id, log.commitIndex());
  }

  /**
   * Safety rule 13.2: the majority is one of the latest membership. A change that the leader
   * appended in this very turn may have come after the commit. A follower commits under the
   * membership of the offer, whatever has been appended since.
   */
  private void checkOnMajority(TestNode node, Ready ready, LogEntry entry) {
    VotingRules log = node.core().stable().votingRules();
    boolean isHeld = isOnMajority(entry, log.membershipAt(node.core().log().lastIndex()));
    for (LogEntry change : MemberCheck.changesIn(ready)) {
      isHeld |=
          entry.index() < change.index()
              && isOnMajority(entry, log.membershipAt(change.index() - 1));
    }
    for (Offer offer : offers) {
      isHeld |=
          !node.core().isLeader()
              && offer.term() == node.core().term()
              && offer.index() >= entry.index()
              && isOnMajority(entry, offer.membership());
    }
    Check.that(isHeld, "a majority holds committed " + entry);
  }

  private boolean isOnMajority(LogEntry entry, @Nullable Membership membership) {
    return membership != null
        && nodes.values().stream()
                .filter(node -> node.hasHeld(entry.position(), membership))
                .count()
            > membership.members().size() / 2;
  }

  /** The membership by the committed entries, or null before the first one. */
  @Nullable Membership committedMembership() {
    Membership membership = null;
    for (LogEntry entry : committed.values()) {
      if (entry.kind() == EntryKind.SETTINGS) {
        membership = Membership.of(Settings.decode(entry.body()));
      } else if (entry.kind() == EntryKind.ADMIT && membership != null) {
        membership = membership.with(Admission.decode(entry.body()));
      } else if (entry.kind() == EntryKind.CONFIG && membership != null) {
        membership = membership.with(Roster.decode(entry.body()));
      }
    }
    return membership;
  }

  /** Figure 3, State Machine Safety: committed entries never differ. */
  private void checkCommitted(LogEntry entry) {
    LogEntry before = committed.putIfAbsent(entry.index(), entry);
    if (before != null) {
      Check.that(before.term() == entry.term(), "committed " + before + " is not " + entry);
      Check.that(before.body().equals(entry.body()), "committed text at " + entry);
    }
  }

  /** A node gives one vote in a term, across restarts, as long as its data does not change. */
  private void checkVote(Envelope envelope) {
    if (envelope.message() instanceof RaftMessage.RequestVoteReply reply && reply.granted()) {
      Vote vote = new Vote(reply.identity().incarnation(), envelope.term());
      NodeId before = votes.putIfAbsent(vote, envelope.to());
      Check.that(before == null || before.equals(envelope.to()), "no vote is forgotten");
    }
  }

  /** Safety rule 1.2. */
  private void checkWireTerm(TestNode node, Envelope envelope) {
    Spoken now =
        new Spoken(node.core().stable().hardState().identity().incarnation(), envelope.term());
    Spoken before = spoken.put(node.id, now);
    Check.that(
        before == null
            || !before.incarnation().equals(now.incarnation())
            || before.term() <= now.term(),
        "terms on the wire never fall");
  }

  /**
   * Safety rule 5.1: a node gives up its incarnation only if the committed log no longer names it.
   */
  private void checkGivenUp(TestNode node, Notice notice) {
    if (notice instanceof Notice.Superseded superseded) {
      Membership membership =
          node.core().stable().votingRules().membershipAt(node.core().commitIndex());
      Check.that(
          membership != null && !membership.names(node.id, superseded.old()),
          "what is given up is not named any more");
    }
  }

  /** Safety rule 2.1: a read sees everything that was committed when it began. */
  private void checkRead(ReadOutcome outcome) {
    if (outcome instanceof ReadOutcome.Confirmed confirmed) {
      long needed = committedWhenRead.getOrDefault(confirmed.readId(), 0L);
      Check.that(
          confirmed.readIndex() >= needed,
          "read " + confirmed.readId() + " is not stale",
          confirmed.readIndex(),
          needed);
    }
  }

  /** Safety rule 1.3: acknowledged entries equal the log of that term's leader. */
  private void checkMatched(Envelope envelope) {
    if (!(envelope.message() instanceof RaftMessage.AppendEntriesReply reply)) {
      return;
    }
    TestNode leader = nodeOf(envelope.to());
    TestNode follower = nodeOf(envelope.from());
    if (leader == null || follower == null || !leader.isUp()) {
      return;
    }
    if (reply.matchIndex() <= follower.disk().snapshotIndex()) {
      return;
    }
    LogEntry acknowledged = follower.disk().entryAt(reply.matchIndex());
    boolean leads = leader.core().isLeader() && leader.core().term() == envelope.term();
    if (leads && acknowledged != null) {
      Check.that(
          leader.core().log().contains(acknowledged.position()),
          "acknowledged " + acknowledged + " equals the leader's");
    }
  }

  private @Nullable TestNode nodeOf(NodeId id) {
    return nodes.get(id);
  }
}
