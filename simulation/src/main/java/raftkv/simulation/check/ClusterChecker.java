package raftkv.simulation.check;

import java.util.List;
import java.util.function.Consumer;
import raftkv.ports.Fence;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.Envelope;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.Write;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.PortObserver;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.Trace;
import raftkv.simulation.trace.TraceEvent;
import raftkv.state.model.OnlineLimits;

/** Passes all observed events to the checkers and to the trace. */
public final class ClusterChecker implements PortObserver, SimNetwork.Tap {
  private final Timeline timeline;
  private final Trace trace;
  private final EventCounts eventCounts;
  private final NodeLogs logs;
  private final DurabilityChecker promises;
  private final CorruptedStates corrupted;
  private final LeaseChecker leases;
  private final CommittedLog committed;
  private final ElectionChecker elections;
  private final ExactlyOnce exactlyOnce;
  private final VoteChecker ballots;
  private final CommitChecker commits;
  private final ReadRounds readRounds;
  private final LeaderContactChecker deposition;
  private final AdmissionChecker admitting;
  private final ConfigurationChecker configurations;

  /** By node: whether a process runs that has read its disk. */
  private final boolean[] running;

  private final boolean[] hardStateLost;

  /** By node: what was committed when its volume was blank, or when a repair cut its log. */
  private final long[] committedWhenNew;

  private Consumer<NodeId> catchUpListener = node -> {};

  /**
   * Checkers for nodes 1 to {@code nodes}, of which the first {@code founders} form the cluster.
   */
  public ClusterChecker(
      Timeline timeline,
      Trace trace,
      EventCounts eventCounts,
      Violations violations,
      int nodes,
      int founders) {
    this.timeline = timeline;
    this.trace = trace;
    this.eventCounts = eventCounts;
    this.logs = new NodeLogs(violations, nodes, founders);
    this.configurations = new ConfigurationChecker(violations, logs);
    this.commits = new CommitChecker(violations, logs);
    this.admitting = new AdmissionChecker(violations, logs, commits);
    this.promises = new DurabilityChecker(violations, logs, admitting);
    this.exactlyOnce = new ExactlyOnce(violations, eventCounts);
    this.corrupted = new CorruptedStates(violations, nodes);
    this.leases = new LeaseChecker(timeline, violations);
    ReferenceModel reference = new ReferenceModel(violations, eventCounts, leases);
    this.committed =
        new CommittedLog(violations, logs, configurations, exactlyOnce, corrupted, reference);
    this.elections = new ElectionChecker(violations, logs, committed, eventCounts);
    this.ballots = new VoteChecker(violations, logs);
    this.readRounds = new ReadRounds(violations, logs, committed);
    this.deposition = new LeaderContactChecker(violations, logs);
    this.running = new boolean[nodes + 1];
    this.hardStateLost = new boolean[nodes + 1];
    this.committedWhenNew = new long[nodes + 1];
  }

  /** The entries that were applied by any node. */
  public CommittedLog committed() {
    return committed;
  }

  /** The latest configuration that was applied by any node. */
  public ObservedConfiguration configuration() {
    return configurations.committed().latest();
  }

  /** All configurations that were applied, oldest first. */
  public List<ObservedConfiguration> chain() {
    return configurations.committed().since(0);
  }

  ConfigurationChecker configurations() {
    return configurations;
  }

  /** What the holders of leases rely on. */
  public LeaseChecker leases() {
    return leases;
  }

  /** The node's log was damaged, so the node may start with a new identity. */
  public void damaged(NodeId node) {
    promises.damaged(node);
  }

  /** The node has a former volume back. */
  public void remounted(NodeId node) {
    trace.add(TraceEvent.REMOUNTED, node.value(), 0, 0, 0);
    logs.remounted(node);
    committedWhenNew[node.value()] = 0;
    promises.remounted(node);
  }

  /** A copy of the node's volume is kept, and may be mounted later. */
  public void volumeCopied(NodeId node) {
    logs.volumeCopied(node);
  }

  /** Whether the node's state is right and not fenced. */
  public boolean isRight(NodeId node) {
    return corrupted.isRight(node) && !corrupted.isFenced(node);
  }

  /** Whether the states of all nodes have been right since that time. */
  public boolean areAllRightSince(long nanos) {
    return corrupted.areAllRightSince(nanos);
  }

  /** Whether everything that the node has written to its log is known to be committed. */
  public boolean isAllCommitted(NodeId node) {
    LogPosition last = logs.of(node).written.last();
    CommittedLog.Item item = committed.at(last.index());
    return item != null && item.entry().term() == last.term();
  }

  /** Number of the node that began to lead last, 0 if none has yet. */
  public int leader() {
    return elections.lastLeader();
  }

  /**
   * Whether the node runs with a durable identity that counts, as far as the committed log says.
   */
  public boolean counts(NodeId node) {
    return running[node.value()]
        && configuration().counts(node, logs.of(node).durable.hardState().identity());
  }

  /** Whether the node counts, or runs as a replica, which never does. */
  public boolean isSettled(NodeId node) {
    return counts(node) || (running[node.value()] && configuration().replicas().contains(node));
  }

  /** Whether the node's data may stop counting, because an ADMIT for its successor is pending. */
  public boolean mayBeSuperseded(NodeId node) {
    CommittedLog.Item last = committed.at(committed.lastIndex());
    Incarnation own = logs.of(node).durable.hardState().incarnation();
    return last != null && configurations.maySupersede(node, own, last.entry().position());
  }

  /** Calls the listener whenever a leader writes a CONFIG or ADMIT entry, during its turn. */
  public void onProposal(Consumer<ProposedChange> listener) {
    configurations.onProposal(listener);
  }

  /** The oldest state that the node may serve, even after restarts (safety rule 2.5). */
  public long committedWhenNew(NodeId node) {
    return committedWhenNew[node.value()];
  }

  /** Calls the listener whenever a node with new data has stored a part of what it lacks. */
  public void onCatchingUp(Consumer<NodeId> listener) {
    catchUpListener = listener;
  }

  /** Whether all these nodes have applied the log up to that index. */
  public boolean haveApplied(List<NodeId> nodes, long index) {
    long[] applied = committed.appliedIndexes();
    for (NodeId node : nodes) {
      if (applied[node.value()] < index) {
        return false;
      }
    }
    return true;
  }

  /** The index at which a request took effect; 0 if it has not. */
  public long effectOf(Bytes clientId, long seqNum) {
    return exactlyOnce.indexOf(clientId, seqNum);
  }

  /** Adds the checkers' counts to the event counts; called once, at the end. */
  public void report() {
    List<ObservedConfiguration> chain = chain();
    for (int i = 1; i < chain.size(); i++) {
      eventCounts.count(chain.get(i).changeFrom(chain.get(i - 1)));
    }
    eventCounts.count(EventCounts.Kind.TRUNCATION, logs.truncations());
  }

  @Override
  public void started(NodeId node, DurableState found) {
    trace.add(
        TraceEvent.STARTED,
        node.value(),
        found.hardState().term(),
        found.entries().size(),
        found.commitIndex());
    running[node.value()] = true;
    elections.started(node);
    promises.started(node, found);
    if (found.hardState().incarnation().isNone()) {
      committedWhenNew[node.value()] = committed.lastIndex();
    }
    SnapshotMeta snapshot = found.snapshot();
    if (snapshot != null) {
      committed.checkSnapshot(node, snapshot.lastIncluded());
    }
    configurations.started(node, found);
    long restored = snapshot == null ? 0 : snapshot.lastIncluded().index();
    committed.started(node, restored, Math.max(restored, found.commitIndex()));
  }

  @Override
  public void ended(NodeId node) {
    running[node.value()] = false;
    hardStateLost[node.value()] = false;
    corrupted.replaced(node, timeline.nowNanos());
  }

  @Override
  public void wiped(NodeId node) {
    trace.add(TraceEvent.WIPED, node.value(), 0, 0, 0);
    corrupted.fenceEnds(node);
    logs.wiped(node);
  }

  @Override
  public void healed(NodeId node, boolean asPromised) {
    trace.add(TraceEvent.HEALED_LOG, node.value(), asPromised ? 1 : 0, 0, 0);
    eventCounts.count(asPromised ? EventCounts.Kind.LOG_HEALED : EventCounts.Kind.BEGUN_ANEW);
    promises.healed(node, asPromised);
  }

  @Override
  public void hardStateLost(NodeId node) {
    hardStateLost[node.value()] = true;
  }

  /** Whether this run of the node began with a log whose newest hard state was damaged. */
  public boolean hasLostHardState(NodeId node) {
    return hardStateLost[node.value()];
  }

  @Override
  public void writing(NodeId node, Write write) {
    configurations.writing(node, write);
  }

  @Override
  public void appended(NodeId node, Write write) {
    elections.appended(node, write);
    ballots.appended(node, write);
    admitting.appended(node, write);
    logs.appended(node, write);
    committed.checkWritten(node, write.commitIndex());
    trace.add(
        TraceEvent.APPENDED,
        node.value(),
        write.ticket(),
        write.cutAt(),
        logs.of(node).written.lastIndex());
  }

  @Override
  public void claimedDurable(NodeId node, boolean clean) {
    promises.claimedDurable(node, "log", clean);
  }

  @Override
  public void persisted(NodeId node, long ticket) {
    logs.persisted(node, ticket);
    trace.add(TraceEvent.PERSISTED, node.value(), ticket, 0, 0);
    long stored = logs.of(node).durable.reach();
    if (stored > 0 && stored < committedWhenNew(node)) {
      catchUpListener.accept(node);
    }
  }

  @Override
  public void snapshotDurable(NodeId node, SnapshotFile file, boolean received, boolean clean) {
    LogPosition end = file.meta().lastIncluded();
    promises.claimedDurable(node, "snapshot " + end, clean);
    trace.add(TraceEvent.SNAPSHOT, node.value(), end.index(), end.term(), received ? 1 : 0);
    eventCounts.count(
        received ? EventCounts.Kind.SNAPSHOT_RECEIVED : EventCounts.Kind.SNAPSHOT_TAKEN);
    committed.checkStored(node, file);
    configurations.stored(node, file.meta());
    logs.snapshotDurable(node, end, received);
  }

  @Override
  public void snapshotComplete(NodeId node, SnapshotFile file) {
    logs.of(node).pendingSnapshot = file.meta().lastIncluded();
  }

  @Override
  public void compacted(NodeId node, long throughIndex) {
    promises.compacted(node, throughIndex);
  }

  @Override
  public void fenced(NodeId node, Fence fence) {
    trace.add(TraceEvent.FENCED, node.value(), fence.index(), 0, 0);
    eventCounts.count(EventCounts.Kind.FENCED);
    corrupted.fenced(node, fence);
  }

  @Override
  public void fileDurable(NodeId node, String file, boolean clean) {
    promises.claimedDurable(node, file, clean);
  }

  @Override
  public void fenceLowered(NodeId node) {
    corrupted.fenceEnds(node);
  }

  @Override
  public void fenceFound(NodeId node) {
    corrupted.fenceFound(node);
  }

  @Override
  public void flipped(NodeId node) {
    corrupted.flipped(node);
  }

  @Override
  public void restored(NodeId node, long index, StateHash hash) {
    trace.add(TraceEvent.RESTORED, node.value(), index, 0, 0);
    eventCounts.count(EventCounts.Kind.SNAPSHOT_INSTALLED);
    committed.restored(node, index, hash);
    corrupted.replaced(node, timeline.nowNanos());
  }

  @Override
  public void applied(
      NodeId node, LogEntry entry, Bytes answer, StateHash hash, OnlineLimits limits) {
    trace.add(TraceEvent.APPLIED, node.value(), entry.index(), entry.term(), hash.low());
    commits.applied(entry.index());
    committed.applied(node, entry, answer, hash, limits, timeline.nowNanos());
  }

  @Override
  public void sent(NodeId from, NodeId to, PeerMessage message) {
    if (message instanceof PeerMessage.Core core) {
      Envelope envelope = core.envelope();
      traceMessage(envelope);
      commits.sent(envelope);
      promises.sent(envelope);
      elections.sent(envelope);
      ballots.sent(envelope);
      readRounds.sent(envelope);
      deposition.sent(envelope, timeline.nowNanos());
      configurations.sent(envelope);
    } else if (message instanceof PeerMessage.Digest digest) {
      trace.add(TraceEvent.DIGEST, from.value(), 0, to.value(), digest.index());
    }
  }

  @Override
  public void logPageSent(NodeId from, NodeId to, LogQuestion question, LogPage page) {
    if (page instanceof LogPage.Entries) {
      logs.checkHolds(from, question.anchor());
    }
  }

  private void traceMessage(Envelope envelope) {
    switch (envelope.message()) {
      case RaftMessage.AppendEntries append ->
          traced(TraceEvent.APPEND, envelope, append.prev().index());
      case RaftMessage.AppendEntriesReply reply ->
          traced(TraceEvent.APPEND_REPLY, envelope, reply.matchIndex());
      case RaftMessage.PreVote(long term, _) -> traced(TraceEvent.PRE_VOTE, envelope, term);
      case RaftMessage.PreVoteReply reply -> {
        eventCounts.count(EventCounts.Kind.PRE_VOTE_REFUSED, reply.granted() ? 0 : 1);
        traced(TraceEvent.PRE_VOTE_REPLY, envelope, reply.granted() ? 1 : 0);
      }
      case RaftMessage.RequestVote(var last, _) ->
          traced(TraceEvent.REQUEST_VOTE, envelope, last.index());
      case RaftMessage.RequestVoteReply(boolean granted, _) -> {
        eventCounts.count(EventCounts.Kind.VOTE_REFUSED, granted ? 0 : 1);
        traced(TraceEvent.REQUEST_VOTE_REPLY, envelope, granted ? 1 : 0);
      }
      case RaftMessage.TimeoutNow _ -> {
        eventCounts.count(EventCounts.Kind.TRANSFER_SENT, 1);
        traced(TraceEvent.OTHER_MESSAGE, envelope, 1);
      }
      case RaftMessage.ReadIndex _, RaftMessage.ReadIndexReply _ ->
          traced(TraceEvent.OTHER_MESSAGE, envelope, 2);
    }
  }

  private void traced(TraceEvent kind, Envelope envelope, long number) {
    trace.add(kind, envelope.from().value(), envelope.term(), envelope.to().value(), number);
  }

  @Override
  public void delivered(NodeId from, NodeId to, PeerMessage message) {
    trace.add(TraceEvent.DELIVERED, to.value(), from.value(), 0, 0);
    if (message instanceof PeerMessage.Core core) {
      if (core.envelope().message() instanceof RaftMessage.AppendEntries append) {
        logs.delivered(to, append);
      }
      ballots.delivered(core.envelope());
      readRounds.delivered(core.envelope());
      deposition.delivered(core.envelope(), timeline.nowNanos());
    }
  }

  @Override
  public void linkChanged(NodeId from, NodeId to, boolean established) {
    trace.add(
        established ? TraceEvent.LINK_UP : TraceEvent.LINK_DOWN, from.value(), to.value(), 0, 0);
  }
}
