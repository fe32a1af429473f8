package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Node 1 of a formed cluster. The test plays all other nodes, and what it reports about them is
 * believed. The disk is fast, the clock stands still, and the messages of the node are kept until
 * the test takes them.
 */
final class PaperNode {
  private static final long FIRST_TERM = 1;

  private final TestCluster cluster;
  private final TestNode node;
  private final List<ReadOutcome> reads = new ArrayList<>();

  /**
   * A node of a cluster of that size, with entries of these terms on disk, in the term of the last
   * one.
   */
  PaperNode(int size, long... terms) {
    cluster = new TestCluster(size, 1, new Ears(), config -> config);
    cluster.trustOthers();
    node = cluster.node(1);
    List<LogEntry> entries = new ArrayList<>();
    entries.add(entry(1, FIRST_TERM));
    for (int i = 1; i < terms.length; i++) {
      entries.add(entry(i + 1, terms[i]));
    }
    HardState hardState =
        new HardState(terms[terms.length - 1], null, identity(1).incarnation(), false);
    cluster.replaceDisk(node, TestDisk.of(hardState, entries, 1));
    cluster.start(node);
  }

  /** Records the outcomes of reads. */
  private final class Ears implements TestCluster.Trace {
    @Override
    public void ready(TestNode speaker, Ready ready) {
      reads.addAll(ready.reads());
    }

    @Override
    public void lost(Envelope envelope) {
      throw new IllegalStateException("no link is cut here");
    }
  }

  /** The outcomes of the node's reads so far. The test may clear the list. */
  List<ReadOutcome> reads() {
    return reads;
  }

  static NodeId id(int number) {
    return new NodeId(number);
  }

  static LogPosition at(long index, long term) {
    return new LogPosition(index, term);
  }

  static VoterIdentity identity(int id) {
    return new VoterIdentity(new Incarnation(0, id), false);
  }

  /** The entry that every test has at that index. The first one names the members. */
  LogEntry entry(long index, long term) {
    if (index > 1) {
      return TestFormat.command(index, term, index + "." + term);
    }
    List<Settings.Member> members = new ArrayList<>();
    for (NodeId member : cluster.ids()) {
      members.add(new Settings.Member(member, identity(member.value()).incarnation()));
    }
    Settings settings = new Settings(new ClusterId(1, 1), members, Bytes.EMPTY);
    return new TestFormat().encode(at(1, term), EntryKind.SETTINGS, settings.encode());
  }

  RaftNode core() {
    return node.core();
  }

  NodeView view() {
    return node.core().view();
  }

  NodeView.RoleName role() {
    return view().role();
  }

  List<String> applied() {
    return node.applied;
  }

  /** The terms of the entries in the log, from index 1. */
  List<Long> logTerms() {
    List<Long> terms = new ArrayList<>();
    RaftLog log = node.core().log();
    for (long index = log.firstIndex(); index <= log.lastIndex(); index++) {
      terms.add(log.termAt(index));
    }
    return terms;
  }

  void slowDisk() {
    node.slowDisk(true);
  }

  void diskDone() {
    for (int writes = 0; node.disk().hasQueued(); writes++) {
      Check.that(writes < 1000, "a node without input stops writing");
      cluster.persistOne(node);
    }
  }

  void restart() {
    cluster.crash(node);
    cluster.start(node);
  }

  void hear(int from, long term, RaftMessage message) {
    cluster.deliver(new Envelope(id(from), node.id, term, message));
  }

  /** An append in round 1, with entries of these terms after that position. */
  void hearAppend(int from, long term, LogPosition prev, long leaderCommit, long... terms) {
    hearAppend(from, term, prev, leaderCommit, 1, terms);
  }

  private void hearAppend(
      int from, long term, LogPosition prev, long leaderCommit, long round, long... terms) {
    List<LogEntry> entries = new ArrayList<>();
    for (int i = 0; i < terms.length; i++) {
      entries.add(entry(prev.index() + 1 + i, terms[i]));
    }
    hear(from, term, new RaftMessage.AppendEntries(prev, entries, leaderCommit, round, 0, false));
  }

  /** An empty append after that position, from node 2 in term 1. */
  void hearHeartbeat(LogPosition prev, long round) {
    hearAppend(2, FIRST_TERM, prev, 1, round, new long[0]);
  }

  /** An append of one entry in that round, from node 2 in term 1. Its answer may wait. */
  void hearPatientAppend(long index, long round) {
    List<LogEntry> entries = List.of(entry(index, FIRST_TERM));
    LogPosition prev = at(index - 1, FIRST_TERM);
    hear(2, FIRST_TERM, new RaftMessage.AppendEntries(prev, entries, 1, round, 0, true));
  }

  void hearAck(int from, long matchIndex, long round) {
    hear(
        from,
        core().term(),
        new RaftMessage.AppendEntriesReply(matchIndex, round, null, identity(from), Abilities.ALL));
  }

  void propose(String command) {
    cluster.turn(node, core -> core.propose(TestFormat.bytes(command)));
  }

  /** Runs one turn of the node. */
  void turn(Consumer<RaftNode> inputs) {
    cluster.turn(node, inputs);
  }

  void read(int readId) {
    cluster.read(node, List.of(readId));
  }

  void transferTo(int target) {
    cluster.turn(node, core -> core.transferLeadership(id(target)));
  }

  /** Lets the node's next timer expire. */
  void expire() {
    cluster.advance(node, node.core().nextDeadlineNanos());
  }

  void pass(long millis) {
    cluster.advance(node, node.clockNanos() + millis * 1_000_000);
  }

  /** Lets the node time out and get all pre-votes. It is then a candidate of the next term. */
  void campaign() {
    while (role() != NodeView.RoleName.PRE_CANDIDATE) {
      expire();
    }
    long term = core().term();
    for (NodeId peer : core().configuration().peersOf(core().self())) {
      if (role() == NodeView.RoleName.PRE_CANDIDATE) {
        RaftMessage yes =
            new RaftMessage.PreVoteReply(term + 1, true, null, identity(peer.value()));
        hear(peer.value(), term, yes);
      }
    }
  }

  /** Lets the node campaign and get all votes. */
  void lead() {
    campaign();
    for (NodeId peer : core().configuration().peersOf(core().self())) {
      hearVote(peer.value());
    }
    said();
  }

  void hearVote(int from) {
    hear(from, core().term(), new RaftMessage.RequestVoteReply(true, identity(from)));
  }

  /** Returns the messages of the node since the last call. */
  List<Envelope> said() {
    return cluster.network.take(envelope -> true);
  }

  /** Returns the messages of that kind to that node, and forgets all others. */
  <M extends RaftMessage> List<M> said(int to, Class<M> kind) {
    return said().stream()
        .filter(envelope -> envelope.to().value() == to && kind.isInstance(envelope.message()))
        .map(envelope -> kind.cast(envelope.message()))
        .toList();
  }

  /** Returns the last message of that kind to that node. */
  <M extends RaftMessage> M last(int to, Class<M> kind) {
    List<M> all = said(to, kind);
    Check.that(!all.isEmpty(), "something of kind " + kind.getSimpleName() + " was said");
    return all.getLast();
  }
}
