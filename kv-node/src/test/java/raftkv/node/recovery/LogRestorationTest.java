package raftkv.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.Answer;
import raftkv.node.KvNode;
import raftkv.node.MemoryNetwork;
import raftkv.node.VirtualTime;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogFragments;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.MemoryFragments;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.Envelope;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftMessage;
import raftkv.storage.MemoryDisk;
import raftkv.storage.snapshot.StoredStates;

/**
 * Safety rules 6.2 to 6.5. Node 1 has lost entries 3 and 4 of six; the test sets the answers of
 * nodes 2 and 3.
 */
final class LogRestorationTest {
  private static final NodeId ONE = new NodeId(1);
  private static final NodeId TWO = new NodeId(2);
  private static final NodeId THREE = new NodeId(3);
  private static final HardState HARD_STATE = new HardState(5, TWO, new Incarnation(7, 7), true);
  private static final LogPosition ANCHOR = new LogPosition(5, 4);

  private final VirtualTime time = new VirtualTime();
  private final MemoryNetwork network = new MemoryNetwork(time);
  private final List<LogRestoration.Result> outcomes = new ArrayList<>();
  private final Map<NodeId, Function<LogQuestion, LogPage>> pages = new LinkedHashMap<>();
  private final List<LogQuestion> asked = new ArrayList<>();
  private final SnapshotStore stored = KvNode.emptySnapshotStore(new MemoryDisk(), time.new Loop());
  private RaftConfig raft =
      RaftConfig.of(ONE, List.of(ONE, TWO, THREE), new EntryCodec(), Bytes.EMPTY);
  private LogRestoration restoration = restoration(found(false));

  @Test
  void takesLostEntriesFromAPeerWhoseLogContainsTheAnchor() {
    answers(TWO, question -> new LogPage.Entries(List.of(entry(3, 2), entry(4, 4)), 6));

    run();

    assertThat(asked.get(0)).isEqualTo(new LogQuestion(ANCHOR, 3));
    LogFragments text = healed();
    assertThat(text.entries()).containsExactly(all());
    assertThat(text.hardState()).isEqualTo(HARD_STATE);
    assertThat(text.last()).isEqualTo(new LogPosition(6, 5));
  }

  @Test
  void takesEntriesFromSeveralPagesAndPeers() {
    answers(
        TWO,
        question ->
            question.fromIndex() == 3
                ? new LogPage.Entries(List.of(entry(3, 2)), 4)
                : new LogPage.Entries(List.of(), 6));
    answers(THREE, question -> new LogPage.Entries(List.of(entry(4, 4)), 6));

    run();

    assertThat(healed().entries()).containsExactly(all());
  }

  /** Safety rule 6.4: every other member has answered that its log lacks the anchor. */
  @Test
  void beginsAnewWhenNoPeerHasTheAnchor() {
    answers(TWO, question -> new LogPage.NoAnchor());
    answers(THREE, question -> new LogPage.NoAnchor());

    run();

    LogRestoration.Result.Anew anew = (LogRestoration.Result.Anew) outcomes.get(0);
    assertThat(anew.log().entries()).containsExactly(entry(1, 1), entry(2, 2));
    assertThat(anew.log().last()).isEqualTo(new LogPosition(2, 2));
    assertThat(anew.log().hardState()).isEqualTo(new HardState(5, null, Incarnation.NONE, false));
    assertThat(anew.log().commitIndex()).isEqualTo(2);
  }

  @Test
  void waitsForTheMemberThatHasNotAnswered() {
    answers(TWO, question -> new LogPage.NoAnchor());

    run();

    assertThat(outcomes).isEmpty();
    assertThat(condition())
        .isEqualTo("recovering: entries 3-4 are lost: node 2 has a different log, node 3 no link");

    answers(THREE, question -> new LogPage.Entries(List.of(entry(3, 2), entry(4, 4)), 6));
    time.pass(6_000 * MILLI);
    assertThat(healed().entries()).containsExactly(all());
  }

  @Test
  void waitsWhileNoPeerHasTheEntry() {
    answers(TWO, question -> new LogPage.Entries(List.of(entry(4, 4)), 6));
    answers(THREE, question -> new LogPage.Entries(List.of(), 6));

    run();
    time.pass(60_000 * MILLI);

    assertThat(outcomes).isEmpty();
    assertThat(condition())
        .isEqualTo("recovering: entries 3 are lost: node 2 lacks them too, node 3 lacks them too");
  }

  /** This log had entry 4 of term 3, so its entry 3 is also the one from the leader of term 3. */
  @Test
  void keepsDoubtfulEntriesBeforeAPeersEntryOfTheSameTerm() {
    restoration = restoration(found(false, entry(3, 3)));
    answers(TWO, question -> new LogPage.Entries(List.of(entry(4, 3)), 6));

    run();

    assertThat(healed().entries())
        .containsExactly(
            entry(1, 1), entry(2, 2), entry(3, 3), entry(4, 3), entry(5, 4), entry(6, 5));
  }

  /** The leader of term 4 may have replaced entry 3. */
  @Test
  void dropsDoubtfulEntriesBeforeAPeersEntryOfALaterTerm() {
    restoration = restoration(found(false, entry(3, 2)));
    answers(TWO, question -> new LogPage.Entries(List.of(entry(4, 4)), 6));

    run();

    assertThat(outcomes).isEmpty();
    assertThat(condition()).contains("entries 3 are lost");
  }

  /** Safety rule 6.4: an entry that a leader with a quorum lacks was not committed. */
  @Test
  void beginsAnewWhenALeaderOfAQuorumLacksTheAnchor() {
    answers(TWO, question -> new LogPage.NoAnchor());
    run();

    leads(THREE, 0);
    leads(TWO, -1);
    time.pass(100 * MILLI);
    assertThat(outcomes).as("3 has not answered, and no majority follows 2").isEmpty();
    leads(TWO, 10 * MILLI);
    time.pass(100 * MILLI);

    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Anew.class::isInstance);
  }

  /** With such heartbeats, a leader's contact with its majority is never fresher. */
  @Test
  void aLeaderWithRareHeartbeatsAlsoHasAQuorum() {
    raft = raft.withTimes(4_000 * MILLI, 8_000 * MILLI, 2_000 * MILLI);
    restoration = restoration(found(false));
    answers(TWO, question -> new LogPage.NoAnchor());
    run();

    leads(TWO, 2_000 * MILLI);
    time.pass(100 * MILLI);

    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Anew.class::isInstance);
  }

  /** Safety rule 6.2: a snapshot that reaches the anchor replaces the lost entries. */
  @Test
  void takesASnapshotThatReachesTheAnchor() {
    hasInASnapshot(TWO, new LogPosition(5, 4));
    answers(THREE, question -> new LogPage.NoAnchor());

    run();

    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Covered.class::isInstance);
    assertThat(stored.newest().meta().lastIncluded().index()).isEqualTo(5);
    assertThat(asked).contains(new LogQuestion(ANCHOR, 3), new LogQuestion(ANCHOR, 3, true));
  }

  /** The peer's log contains the anchor, so its snapshot fits this log. */
  @Test
  void takesTheSnapshotThatAPeerWithTheAnchorNames() {
    hasInASnapshot(TWO, new LogPosition(3, 2));

    run();

    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Covered.class::isInstance);
    assertThat(stored.newest().meta().lastIncluded().index()).isEqualTo(3);
  }

  /**
   * The intact entries after the snapshot may be from another log, because no peer has confirmed
   * the anchor.
   */
  @Test
  void takesNoOtherSnapshotThatEndsBeforeTheAnchor() {
    answers(TWO, question -> new LogPage.Compacted(null));
    restoration.start();
    time.pass(100 * MILLI);
    assertThat(outcomes).isEmpty();

    offer(TWO, new LogPosition(4, 4));
    time.pass(5_000 * MILLI);

    assertThat(outcomes).isEmpty();
    assertThat(stored.newest()).isNull();
    assertThat(condition()).contains("node 2 has them only in a snapshot");
  }

  @Test
  void asksAgainForASnapshotThatDoesNotArrive() {
    hasInASnapshot(TWO, new LogPosition(6, 5));
    network.stalled = TWO;
    network.tellsReceivers = false;
    run();
    assertThat(outcomes).isEmpty();

    network.stalled = null;
    network.connected(TWO).abandonSnapshot(ONE);
    time.pass(20_000 * MILLI);

    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Covered.class::isInstance);
  }

  /**
   * A leader with a quorum returns the lost entries in a snapshot, so the node keeps its identity.
   */
  @Test
  void keepsItsIdentityWhenALeaderHasASnapshot() {
    hasInASnapshot(TWO, new LogPosition(6, 5));
    network.losesOffers = true;
    run();

    leads(TWO, 0);
    time.pass(100 * MILLI);

    assertThat(outcomes).isEmpty();
  }

  /** Safety rule 6.3: a vote may be lost, even if the peers have all entries. */
  @Test
  void beginsAnewAtOnceWithoutItsHardState() {
    restoration = restoration(found(true));
    answers(TWO, question -> new LogPage.Entries(List.of(entry(3, 2), entry(4, 4)), 6));

    run();

    assertThat(asked).isEmpty();
    assertThat(outcomes).hasSize(1).allMatch(LogRestoration.Result.Anew.class::isInstance);
  }

  @Test
  void refusesEntriesThatContradictTheLog() {
    answers(TWO, question -> new LogPage.Entries(List.of(entry(3, 2), entry(4, 5)), 6));
    answers(THREE, question -> new LogPage.Entries(List.of(entry(2, 1), entry(3, 2)), 6));

    run();

    assertThat(outcomes).isEmpty();
    assertThat(condition())
        .contains("entries 3-4 are lost", "entry 4@5 conflicts", "entry 2@1 was not requested");
  }

  /** Safety rule 6.5: a damaged node answers only other damaged nodes. */
  @Test
  void answersPeersFromIntactEntries() {
    run();

    assertThat(answerTo(ANCHOR, 1))
        .isEqualTo(new LogPage.Entries(List.of(entry(1, 1), entry(2, 2), entry(5, 4)), 6));
    assertThat(answerTo(new LogPosition(6, 5), 6))
        .isEqualTo(new LogPage.Entries(List.of(entry(6, 5)), 7));
    assertThat(answerTo(new LogPosition(5, 3), 1)).isEqualTo(new LogPage.NoAnchor());
    assertThat(answerTo(new LogPosition(9, 5), 1)).isEqualTo(new LogPage.NoAnchor());
    assertThat(answerTo(new LogPosition(4, 4), 1)).isInstanceOf(LogPage.Unanswered.class);
  }

  /** The files with the intact entries are being replaced by then. */
  @Test
  void servesNoEntriesOnceTheRepairHasEnded() {
    answers(THREE, question -> new LogPage.Entries(List.of(entry(3, 2), entry(4, 4)), 6));
    run();

    assertThat(healed().entries()).containsExactly(all());
    assertThat(answerTo(ANCHOR, 1)).isEqualTo(new LogPage.Unanswered("is starting"));
  }

  /** The lost end of the log may have contained any anchor, so the node must not deny one. */
  @Test
  void deniesNoAnchorWithoutItsHardState() {
    restoration = restoration(found(true));
    run();

    assertThat(answerTo(new LogPosition(9, 5), 1)).isInstanceOf(LogPage.Unanswered.class);
    assertThat(answerTo(new LogPosition(5, 3), 1)).isInstanceOf(LogPage.Unanswered.class);
  }

  @Test
  void refusesRequestsAsNotReady() {
    Answer<Outcome<Written>> write = new Answer<>();
    Answer<Outcome<Long>> read = new Answer<>();
    run();

    long deadline = time.nowNanos() + 1_000 * MILLI;
    restoration
        .requests()
        .write(new WriteRequest(Bytes.EMPTY, true, WriteRequest.Routing.ANY, deadline), write);
    restoration.requests().read(new ReadRequest(new ReadRequest.Linearizable(), deadline), read);
    time.pass(MILLI);

    assertThat(write.get()).isEqualTo(Outcome.refused(Refusal.notReady("recovering")));
    assertThat(read.get()).isEqualTo(Outcome.refused(Refusal.notReady("recovering")));
  }

  private void run() {
    restoration.start();
    time.pass(5_500 * MILLI);
  }

  private LogFragments healed() {
    assertThat(outcomes).hasSize(1);
    return ((LogRestoration.Result.Healed) outcomes.get(0)).log();
  }

  private LogRestoration restoration(LogFragments found) {
    return new LogRestoration(
        NodeConfig.of(raft), time.new Loop(), network.connect(ONE), found, stored, outcomes::add);
  }

  /** Entry 5 is intact, but its batch was the first after a lost header. */
  private static LogFragments found(boolean hardStateLost, LogEntry... doubtful) {
    return MemoryFragments.of(
        LogPosition.ZERO,
        List.of(entry(1, 1), entry(2, 2), entry(5, 4), entry(6, 5)),
        List.of(doubtful),
        HARD_STATE,
        hardStateLost,
        4);
  }

  private static LogEntry[] all() {
    return new LogEntry[] {
      entry(1, 1), entry(2, 2), entry(3, 2), entry(4, 4), entry(5, 4), entry(6, 5)
    };
  }

  private static LogEntry entry(long index, long term) {
    return new EntryCodec()
        .encode(new LogPosition(index, term), EntryKind.COMMAND, Bytes.wrap(new byte[] {1}));
  }

  private String condition() {
    Answer<NodeStatus> status = new Answer<>();
    restoration.requests().status(status);
    time.pass(MILLI);
    return status.get().condition().text();
  }

  private LogPage answerTo(LogPosition anchor, long fromIndex) {
    Answer<LogPage> page = new Answer<>();
    Transport transport = network.connect(TWO);
    transport.start(new Peer(question -> new LogPage.NoAnchor()));
    transport.fetchLog(ONE, new LogQuestion(anchor, fromIndex), page);
    time.pass(10 * MILLI);
    return page.get();
  }

  private void answers(NodeId peer, Function<LogQuestion, LogPage> answer) {
    pages.put(peer, answer);
    network.connect(peer).start(new Peer(answer));
  }

  /** Lets a peer name a snapshot with this end, and offer it when it is asked. */
  private void hasInASnapshot(NodeId peer, LogPosition end) {
    answers(
        peer,
        question -> {
          if (question.wantsSnapshot()) {
            offer(peer, end);
          }
          return new LogPage.Compacted(end);
        });
  }

  private void offer(NodeId peer, LogPosition end) {
    SnapshotStore store = KvNode.emptySnapshotStore(new MemoryDisk(), time.new Loop());
    store.save(
        StoredStates.at(end.index()).machine.captureState(),
        end.term(),
        saved -> {
          SnapshotFile file = ((SnapshotStore.Saved.Durable) saved).file();
          SnapshotSource source = store.open(file);
          network.connected(peer).sendSnapshot(ONE, end.term(), file, source, delivered -> {});
        });
  }

  private void leads(NodeId peer, long quorumContactAgeNanos) {
    Transport transport = network.connect(peer);
    transport.start(new Peer(pages.getOrDefault(peer, question -> new LogPage.Unanswered("?"))));
    RaftMessage.AppendEntries heartbeat =
        new RaftMessage.AppendEntries(
            LogPosition.ZERO, List.of(), 0, 1, quorumContactAgeNanos, false);
    transport.send(ONE, new PeerMessage.Core(new Envelope(peer, ONE, 6, heartbeat)));
  }

  /** A member that only answers. */
  private final class Peer implements Transport.Receiver {
    private final Function<LogQuestion, LogPage> answers;

    Peer(Function<LogQuestion, LogPage> answers) {
      this.answers = answers;
    }

    @Override
    public void received(NodeId from, PeerMessage message, int sizeBytes) {
      throw new AssertionError("a node that recovers says nothing");
    }

    @Override
    public void linkLost(NodeId peer) {
      throw new AssertionError("no link breaks here");
    }

    @Override
    public void linkEstablished(NodeId peer) {
      throw new AssertionError("links are not told here");
    }

    @Override
    public void snapshotOffered(
        NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
      throw new AssertionError("a node that recovers sends nothing");
    }

    @Override
    public void forwarded(
        NodeId from, Transport.ForwardRequest request, Consumer<Outcome<Written>> answer) {
      throw new AssertionError("a node that recovers forwards nothing");
    }

    @Override
    public void logAsked(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
      asked.add(question);
      answer.accept(answers.apply(question));
    }
  }
}
