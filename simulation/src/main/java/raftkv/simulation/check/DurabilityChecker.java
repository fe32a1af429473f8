package raftkv.simulation.check;

import java.util.Arrays;
import java.util.List;
import raftkv.raft.DurableState;
import raftkv.raft.Envelope;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.VoterIdentity;
import raftkv.raft.Write;
import raftkv.simulation.findings.Violations;

/**
 * Checks that the sender of each message has made durable what the message promises (safety rules
 * 1.1 to 1.3), and that a restarted node finds all it had promised and nothing that was never
 * written.
 */
final class DurabilityChecker {
  private static final String WIRE = "durable before it is said";
  private static final String RESTART = "promised is there after a restart";

  private final Violations violations;
  private final NodeLogs logs;
  private final AdmissionChecker admitting;
  private final long[] runCommit;
  private final Spoken[] spoken;
  private final boolean[] mayBeginAnew;
  private final boolean[] beginsAnew;

  /** The highest term in which an incarnation has sent a message. */
  private record Spoken(Incarnation incarnation, long term) {}

  DurabilityChecker(Violations violations, NodeLogs logs, AdmissionChecker admitting) {
    this.violations = violations;
    this.logs = logs;
    this.admitting = admitting;
    this.runCommit = new long[logs.nodeCount() + 1];
    this.spoken = new Spoken[logs.nodeCount() + 1];
    this.mayBeginAnew = new boolean[logs.nodeCount() + 1];
    this.beginsAnew = new boolean[logs.nodeCount() + 1];
    Arrays.fill(spoken, new Spoken(Incarnation.NONE, 0));
  }

  // Messages.

  void sent(Envelope envelope) {
    NodeId from = envelope.from();
    LogCopy durable = logs.of(from).durable;
    if (durable.hardState().term() < envelope.term()) {
      throw violations.violated(
          WIRE, envelope + ": durable is term " + durable.hardState().term() + " only");
    }
    checkTermsRise(envelope, durable.hardState().incarnation());
    RaftMessage message = envelope.message();
    switch (message) {
      case RaftMessage.RequestVoteReply reply -> checkVote(envelope, reply, durable.hardState());
      case RaftMessage.RequestVote request -> checkCandidate(envelope, request, durable);
      case RaftMessage.AppendEntriesReply reply -> checkAck(envelope, reply, durable);
      case RaftMessage.AppendEntries append -> checkLeader(envelope, append, durable);
      case RaftMessage.PreVoteReply reply ->
          checkIdentity(envelope, reply.identity(), durable.hardState());
      case RaftMessage.ReadIndex question when question.identity() != null ->
          checkIdentity(envelope, question.identity(), durable.hardState());
      case RaftMessage.ReadIndex _,
          RaftMessage.ReadIndexReply _,
          RaftMessage.PreVote _,
          RaftMessage.TimeoutNow _ -> {}
    }
  }

  private void checkTermsRise(Envelope envelope, Incarnation incarnation) {
    int node = envelope.from().value();
    Spoken before = spoken[node];
    if (before.incarnation.equals(incarnation) && before.term > envelope.term()) {
      throw violations.violated(WIRE, envelope + ": has already spoken in term " + before.term);
    }
    if (!before.incarnation.equals(incarnation) || before.term != envelope.term()) {
      spoken[node] = new Spoken(incarnation, envelope.term());
    }
  }

  private void checkIdentity(Envelope envelope, VoterIdentity said, HardState durable) {
    boolean admittedToo = durable.admitted() || !said.admitted();
    if (!durable.incarnation().equals(said.incarnation()) || !admittedToo) {
      throw violations.violated(WIRE, envelope + ": durable is " + durable);
    }
    admitting.said(envelope.from(), said);
  }

  private void checkVote(Envelope envelope, RaftMessage.RequestVoteReply reply, HardState durable) {
    checkIdentity(envelope, reply.identity(), durable);
    boolean covered = durable.term() > envelope.term() || envelope.to().equals(durable.votedFor());
    if (reply.granted() && !covered) {
      throw violations.violated(WIRE, envelope + ": durable is " + durable);
    }
  }

  private void checkCandidate(Envelope envelope, RaftMessage.RequestVote request, LogCopy durable) {
    HardState hardState = durable.hardState();
    boolean own =
        hardState.term() == envelope.term() && envelope.from().equals(hardState.votedFor());
    if (!own || !durable.holds(request.last())) {
      throw violations.violated(
          WIRE, envelope + ": durable is " + hardState + " behind " + durable.last());
    }
  }

  private void checkAck(Envelope envelope, RaftMessage.AppendEntriesReply reply, LogCopy durable) {
    checkIdentity(envelope, reply.identity(), durable.hardState());
    if (reply.matchIndex() > durable.reach()) {
      throw violations.violated(WIRE, envelope + ": durable is the log up to " + durable.last());
    }
    checkSameText(envelope, reply.matchIndex(), durable);
  }

  /**
   * Checks that the acknowledged entry is the leader's, not an older one at the same index. A
   * leader that has restarted may have lost the entry.
   */
  private void checkSameText(Envelope envelope, long index, LogCopy durable) {
    LogCopy leader = logs.of(envelope.to()).written;
    long wanted = leader.termAt(index);
    boolean known =
        leader.hardState().term() == envelope.term()
            && wanted != LogCopy.NONE
            && index > Math.max(leader.base().index(), leader.snapshot().index())
            && index > Math.max(durable.base().index(), durable.snapshot().index());
    if (known && wanted != durable.termAt(index)) {
      throw violations.violated(
          WIRE, envelope + ": the leader has term " + wanted + ", durable is " + durable.last());
    }
  }

  private void checkLeader(Envelope envelope, RaftMessage.AppendEntries append, LogCopy durable) {
    int node = envelope.from().value();
    if (append.leaderCommit() < runCommit[node]) {
      throw violations.violated(WIRE, envelope + ": the commit index was " + runCommit[node]);
    }
    runCommit[node] = append.leaderCommit();
    HardState hardState = durable.hardState();
    boolean ownVote =
        hardState.term() > envelope.term() || envelope.from().equals(hardState.votedFor());
    if (!ownVote) {
      throw violations.violated(WIRE, envelope + ": durable is " + hardState);
    }
  }

  /** Checks that data which a store reports as durable was forced. */
  void claimedDurable(NodeId node, String what, boolean clean) {
    if (!clean) {
      throw violations.violated(
          WIRE, "node " + node + " relies on data that was not forced to its disk: " + what);
    }
  }

  /** Checks that a durable snapshot covers the deleted part of the log. */
  void compacted(NodeId node, long throughIndex) {
    LogCopy durable = logs.of(node).durable;
    if (throughIndex > Math.max(durable.snapshot().index(), durable.base().index())) {
      throw violations.violated(
          WIRE,
          "node "
              + node
              + " drops its log up to "
              + throughIndex
              + " behind "
              + durable.snapshot());
    }
  }

  // Restarts.

  void damaged(NodeId node) {
    mayBeginAnew[node.value()] = true;
  }

  /** An older copy has the same incarnation, but does not know the terms since. */
  void remounted(NodeId node) {
    spoken[node.value()] = new Spoken(Incarnation.NONE, 0);
  }

  void healed(NodeId node, boolean asPromised) {
    if (!mayBeginAnew[node.value()]) {
      throw violations.violated(RESTART, "node " + node + " reports its intact log as damaged");
    }
    beginsAnew[node.value()] = !asPromised;
  }

  void started(NodeId node, DurableState found) {
    runCommit[node.value()] = 0;
    NodeLogs.NodeLog log = logs.of(node);
    if (beginsAnew[node.value()] && found.hardState().incarnation().isNone()) {
      beginsAnew[node.value()] = false;
      begin(node, found);
      return;
    }
    checkHardState(node, log, found.hardState());
    LogPosition base = found.base();
    long covered = snapshotEnd(found).index();
    // A fenced node also accepts a snapshot that is older than its own (safety rule 7.1).
    boolean replaced = snapshotEnd(found).equals(log.pendingSnapshot);
    if (covered < log.durable.snapshot().index() && !replaced && !mayBeginAnew[node.value()]) {
      throw violations.violated(RESTART, "node " + node + " lost its snapshot");
    }
    LogPosition from = covered > base.index() ? snapshotEnd(found) : base;
    checkNothingLost(node, log, base, from, found.entries().toList());
    checkNothingInvented(node, log, found);
    log.adopt(found);
  }

  /** Handles a node that starts with a new identity, without its former promises. */
  private void begin(NodeId node, DurableState found) {
    for (LogEntry entry : found.entries()) {
      if (!logs.isWritten(entry)) {
        throw violations.violated(RESTART, "node " + node + " found " + entry + ", never written");
      }
    }
    logs.wiped(node);
    logs.of(node).adopt(found);
  }

  private void checkHardState(NodeId node, NodeLogs.NodeLog log, HardState found) {
    boolean known = found.equals(log.durable.hardState());
    for (Write write : log.pending) {
      known |= found.equals(write.hardState());
    }
    if (!known) {
      throw violations.violated(
          RESTART,
          "node " + node + " starts with " + found + ", promised was " + log.durable.hardState());
    }
  }

  private static LogPosition snapshotEnd(DurableState found) {
    SnapshotMeta snapshot = found.snapshot();
    return snapshot == null ? LogPosition.ZERO : snapshot.lastIncluded();
  }

  /**
   * Checks that all durable entries were found. Entries of an earlier term than a snapshot's last
   * one were never committed, and cannot follow it.
   */
  private void checkNothingLost(
      NodeId node,
      NodeLogs.NodeLog log,
      LogPosition base,
      LogPosition covered,
      List<LogEntry> entries) {
    long safeBelow = log.durable.lastIndex() + 1;
    for (Write write : log.pending) {
      boolean changes = write.cutAt() > 0 || write.reset() != null;
      safeBelow = changes ? Math.min(safeBelow, Math.max(write.cutAt(), 1)) : safeBelow;
    }
    long from = Math.max(covered.index(), log.durable.base().index()) + 1;
    for (long index = from; index < safeBelow; index++) {
      long place = index - base.index() - 1;
      long term = place < entries.size() ? entries.get((int) place).term() : LogCopy.NONE;
      long promised = log.durable.termAt(index);
      if (term != promised && promised >= covered.term()) {
        throw violations.violated(
            RESTART, "node " + node + " lost " + index + "@" + promised + " of its log");
      }
    }
  }

  /** Checks the found entries. A restored log may start after a snapshot that was not reported. */
  private void checkNothingInvented(NodeId node, NodeLogs.NodeLog log, DurableState found) {
    LogPosition base = found.base();
    for (LogEntry entry : found.entries()) {
      boolean held = log.durable.termAt(entry.index()) == entry.term();
      boolean sameText = logs.isWritten(entry);
      // A node that has lost its snapshot may fetch the entries that it covered.
      boolean refetched =
          mayBeginAnew[node.value()]
              && entry.index()
                  <= Math.max(log.durable.snapshot().index(), log.durable.base().index());
      if (!sameText || (!held && !refetched && !isPending(log, entry))) {
        throw violations.violated(RESTART, "node " + node + " found " + entry + ", never written");
      }
    }
    boolean ofSnapshot = base.equals(snapshotEnd(found));
    if (base.index() > 0 && !ofSnapshot && !log.written.holds(base)) {
      throw violations.violated(RESTART, "node " + node + " begins behind " + base);
    }
  }

  private static boolean isPending(NodeLogs.NodeLog log, LogEntry entry) {
    for (Write write : log.pending) {
      for (LogEntry written : write.entries()) {
        if (written.index() == entry.index() && written.term() == entry.term()) {
          return true;
        }
      }
    }
    return false;
  }
}
