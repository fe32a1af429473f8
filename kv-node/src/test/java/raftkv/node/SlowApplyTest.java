package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.Written;

/** Many small commands that commit together, each of which is expensive to apply. */
class SlowApplyTest {
  private static final List<String> COMMANDS =
      IntStream.range(0, 200).mapToObj(i -> "k=" + i).toList();

  private final FixedCluster cluster = FixedCluster.formed(3, 215);
  private final KvNode leader = cluster.leaderNow();

  @BeforeEach
  void slowDown() {
    leader.probe.onCommand = () -> cluster.time.pauseProcess(4 * MILLI);
  }

  @Test
  void theyAreSpreadOverTurnsAndCauseNoElection() {
    long term = leader.status().raft().term();

    List<Answer<Outcome<Written>>> answers = COMMANDS.stream().map(leader::write).toList();

    assertThat(answers).allMatch(answer -> cluster.await(answer).isDone());
    assertThat(leader.commands()).isEqualTo(COMMANDS);
    assertThat(leader.status().turns().longestNanos()).isLessThan(20 * MILLI);
    assertThat(cluster.awaitLeader().status().raft().term()).isEqualTo(term);
  }

  /** Each turn that waits for apply would delay the election. */
  @Test
  void aRestartedNodeReplaysInShortTurnsWhileItHasNoLeader() {
    COMMANDS.stream().map(leader::write).toList().forEach(cluster::await);
    cluster.await(leader.write("last=1"));
    cluster.running().forEach(KvNode::stop);
    leader.probe.onCommand = () -> cluster.time.pauseProcess(MILLI / 10);

    leader.start();

    cluster.await("the replay", () -> leader.commands().containsAll(COMMANDS));
    assertThat(leader.status().turns().longestNanos()).isLessThan(MILLI);
  }

  @Test
  void newWritesWaitOutsideTheLogUntilApplyHasCaughtUp() {
    cluster.await(COMMANDS.stream().map(leader::write).toList().get(0));

    Answer<Outcome<Written>> expired = leader.write("expired=1", true, Routing.ANY, 100);
    Answer<Outcome<Written>> patient = leader.write("patient=1");

    assertThat(cluster.await(expired))
        .isEqualTo(Outcome.refused(Refusal.overloaded("entries waiting to be applied")));
    assertThat(cluster.await(patient)).matches(Outcome::isDone);
    assertThat(leader.value("expired")).isNull();
  }
}
