package raftkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.Answer;
import raftkv.node.VirtualTime;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Linearizable;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodeContext;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.Envelope;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftMessage;
import raftkv.raft.RaftNode;
import raftkv.raft.ReadOutcome;
import raftkv.raft.Ready;
import raftkv.raft.Write;
import raftkv.raft.Xoshiro256;
import raftkv.state.KvStateMachine;

/** Reads that no leader confirms are refused at their deadline and then forgotten. */
class ReadRouterTest {
  private static final long MILLI = VirtualTime.MILLI;
  private static final NodeId SELF = new NodeId(1);
  private static final NodeId LEADER = new NodeId(2);

  private final EntryCodec codec = new EntryCodec();
  private final RaftNode raft = node();
  private final NodeContext context =
      new NodeContext(NodeConfig.of(config()), raft, 0, null, () -> this.now, () -> {});
  private final KvStateMachine machine = KvStateMachine.empty();
  private final ReadRouter desk = new ReadRouter(context, machine, new IndexWaiters());
  private long now;

  private RaftConfig config() {
    List<NodeId> members = List.of(SELF, LEADER, new NodeId(3));
    return RaftConfig.of(SELF, members, codec, Bytes.EMPTY);
  }

  private RaftNode node() {
    return RaftNode.restore(config(), DurableState.BLANK, new Xoshiro256(1), 0);
  }

  @BeforeEach
  void somethingIsApplied() {
    machine.apply(codec.encode(new LogPosition(1, 1), EntryKind.NOOP, Bytes.EMPTY));
  }

  private Answer<Outcome<Long>> read(long millis) {
    Answer<Outcome<Long>> answer = new Answer<>();
    desk.begin(new ReadRequest(new Linearizable(), now + millis * MILLI), answer);
    return answer;
  }

  /** Runs a turn a millisecond later, in which no timer of the core expires. */
  private Ready turn() {
    now += MILLI;
    context.tick(now);
    raft.tick(now);
    context.deadlines.expire(now);
    desk.ask();
    Ready ready = raft.takeReady();
    Write write = ready.write();
    if (write != null) {
      raft.persisted(write.ticket());
    }
    for (ReadOutcome outcome : ready.reads()) {
      desk.onOutcome(outcome);
    }
    return ready;
  }

  private void leaderSays(RaftMessage message) {
    raft.step(new Envelope(LEADER, SELF, 1, message));
  }

  private void leaderIsHeard() {
    leaderSays(new RaftMessage.AppendEntries(LogPosition.ZERO, List.of(), 0, 1, 0, false));
  }

  private static List<RaftMessage.ReadIndex> questions(Ready ready) {
    return ready.messages().stream()
        .map(Envelope::message)
        .filter(RaftMessage.ReadIndex.class::isInstance)
        .map(RaftMessage.ReadIndex.class::cast)
        .toList();
  }

  @Test
  void forgetsReadsThatWereAnsweredWithoutALeader() {
    Answer<Outcome<Long>> patient = read(3_600_000);
    for (int i = 0; i < 10_000; i++) {
      read(10);
      turn();
      assertThat(desk.held()).isLessThan(25);
    }
    for (int i = 0; i < 10; i++) {
      turn();
    }

    assertThat(context.requestLimit.used()).isEqualTo(1);
    assertThat(desk.held()).isLessThan(3);
    assertThat(patient.isThere()).isFalse();
  }

  /**
   * A learner whose leader is gone: it does not campaign, so the core does not forget the leader.
   */
  @Test
  void limitsQuestionsToALeaderThatDoesNotAnswer() {
    leaderIsHeard();
    turn();
    int asked = 0;
    for (int i = 0; i < 5_000; i++) {
      read(10);
      asked += questions(turn()).size();
    }
    for (int i = 0; i < 10; i++) {
      turn();
    }

    assertThat(asked).isBetween(1_000, 1_100);
    assertThat(desk.held()).isZero();
    assertThat(context.requestLimit.used()).isZero();
  }

  @Test
  void asksAgainAfterTheLeaderAnswers() {
    leaderIsHeard();
    turn();
    for (int i = 0; i < 5_000; i++) {
      read(10);
      turn();
    }
    Answer<Outcome<Long>> late = read(1_000);
    assertThat(questions(turn())).isEmpty();

    leaderIsHeard();
    long repeated = questions(turn()).get(0).question();
    leaderSays(new RaftMessage.ReadIndexReply(repeated, 1));
    turn();
    assertThat(late.isThere()).isFalse();
    long own = questions(turn()).get(0).question();
    leaderSays(new RaftMessage.ReadIndexReply(own, 1));
    turn();

    assertThat(late.get()).isEqualTo(Outcome.of(1L));
    assertThat(context.requestLimit.used()).isZero();
  }

  /** The read has named no index, so it is told that this node lags. */
  @Test
  void confirmedReadIsNeverRefusedForAFutureIndex() {
    leaderIsHeard();
    turn();
    Answer<Outcome<Long>> read = read(100);
    long question = questions(turn()).get(0).question();
    leaderSays(new RaftMessage.ReadIndexReply(question, 5));
    for (int i = 0; i < 200; i++) {
      turn();
    }

    assertThat(read.isThere()).isTrue();
    assertThat(read.get()).isEqualTo(Outcome.refused(Refusal.timedOut()));
    assertThat(context.requestLimit.used()).isZero();
  }

  /** The state is not fresh while the state machine lacks entries up to the read index. */
  @Test
  void refusesABoundedStaleReadUntilAReadIndexIsApplied() {
    leaderIsHeard();
    turn();
    read(100);
    leaderSays(new RaftMessage.ReadIndexReply(questions(turn()).get(0).question(), 5));
    turn();

    assertThat(readStale().get()).isEqualTo(Outcome.refused(Refusal.tooStale(-1)));

    for (long index = 2; index <= 5; index++) {
      machine.apply(codec.encode(new LogPosition(index, 1), EntryKind.NOOP, Bytes.EMPTY));
    }
    assertThat(readStale().get()).isEqualTo(Outcome.of(5L));
  }

  private Answer<Outcome<Long>> readStale() {
    Answer<Outcome<Long>> answer = new Answer<>();
    desk.begin(new ReadRequest(new Stale(0, 1_000 * MILLI), now + 1_000 * MILLI), answer);
    return answer;
  }
}
