package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;

/** The death of a leader, seen by a node that processes it late. */
class LeaderEndTest {
  /**
   * A late node processes in one turn both the broken link and the pre-vote request of a faster
   * node.
   */
  @Test
  void grantsAPreVoteInTheTurnInWhichTheLeadersLinkBreaks() {
    FixedCluster cluster = FixedCluster.formed(3, 91);
    KvNode leader = cluster.node(3);
    cluster.await(cluster.leaderNow().transfer(leader.id));
    cluster.pass(200);
    List<RaftMessage.PreVoteReply> replies = new ArrayList<>();
    cluster.network.tap =
        message -> {
          if (message instanceof PeerMessage.Core core
              && core.envelope().message() instanceof RaftMessage.PreVoteReply reply) {
            replies.add(reply);
          }
        };
    KvNode late = cluster.node(2);

    late.pause();
    leader.kill();
    cluster.pass(20);
    late.resume();
    cluster.pass(10);

    assertThat(replies).isNotEmpty().allMatch(RaftMessage.PreVoteReply::granted);
    assertThat(cluster.leaderNow()).isSameAs(cluster.node(1));
  }
}
