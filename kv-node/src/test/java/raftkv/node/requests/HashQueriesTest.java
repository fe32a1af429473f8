package raftkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.Answer;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.integrity.HashRing;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodeState;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftNode;
import raftkv.raft.Xoshiro256;
import raftkv.state.KvStateMachine;

/** The refusals if the requested index is not applied in time. */
class HashQueriesTest {
  private static final int REPLAY_TARGET = 2;

  private final EntryCodec codec = new EntryCodec();
  private final RaftConfig config =
      RaftConfig.of(
          new NodeId(1), List.of(new NodeId(1), new NodeId(2), new NodeId(3)), codec, Bytes.EMPTY);
  private final NodeContext context =
      new NodeContext(
          NodeConfig.of(config),
          RaftNode.restore(config, DurableState.BLANK, new Xoshiro256(1), 0),
          REPLAY_TARGET,
          null,
          () -> 0,
          () -> {});
  private final KvStateMachine machine = KvStateMachine.empty();
  private final HashQueries desk =
      new HashQueries(context, machine, new HashRing(0), new IndexWaiters());

  /** A request without an index is not refused because of a future index. */
  @Test
  void nodeThatStillReplaysIsNotReady() {
    machine.apply(codec.encode(new LogPosition(1, 1), EntryKind.NOOP, Bytes.EMPTY));

    assertThat(hashAtItsDeadline(0)).isEqualTo(Outcome.refused(NodeState.REPLAYING.refusal()));
  }

  @Test
  void indexThatIsNotReachedIsReportedAsFuture() {
    machine.apply(codec.encode(new LogPosition(1, 1), EntryKind.NOOP, Bytes.EMPTY));
    machine.apply(codec.encode(new LogPosition(2, 1), EntryKind.NOOP, Bytes.EMPTY));

    assertThat(hashAtItsDeadline(3)).isEqualTo(Outcome.refused(Refusal.futureIndex(3, 2)));
  }

  private Outcome<HashAnswer> hashAtItsDeadline(long index) {
    Answer<Outcome<HashAnswer>> answer = new Answer<>();
    desk.begin(new HashRequest(index, 10), answer);
    assertThat(answer.isThere()).isFalse();
    context.deadlines.expire(10);
    return answer.get();
  }
}
