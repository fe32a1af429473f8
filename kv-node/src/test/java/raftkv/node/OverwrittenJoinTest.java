package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.contract.MemberRole;
import raftkv.ports.PeerMessage;
import raftkv.raft.EntryKind;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;

/** A joiner that has received a log under a CONFIG entry that is never committed. */
final class OverwrittenJoinTest extends MemberCluster {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void asksAgainIfItsAdditionIsOverwritten(boolean restarts) {
    form(3);

    KvNode joiner = feedUnderALostChange(joiner(4, address(4), false, false));
    if (restarts) {
      joiner.restart();
    }

    assertServes(awaitRole(joiner, MemberRole.VOTER));
  }

  @Test
  void asksAgainIfItsReplacementIsOverwritten() {
    form(3);
    joinAsVoter(4);
    joinAsVoter(5).kill();

    KvNode successor = feedUnderALostChange(joiner(5, "kv6:9001", true, false));

    assertServes(awaitRole(successor, MemberRole.VOTER));
    assertThat(member(5).address()).isEqualTo("kv6:9001");
  }

  /**
   * The leader gives the joiner its log, and dies before a member has received the CONFIG entry.
   */
  private KvNode feedUnderALostChange(KvNode joiner) {
    KvNode leader = leader();
    Set<NodeId> fed = new HashSet<>();
    network.loses =
        (from, message) -> {
          if (message instanceof PeerMessage.Core core
              && core.envelope().message() instanceof RaftMessage.AppendEntries append) {
            if (append.entries().stream().anyMatch(entry -> entry.index() == 1)) {
              fed.add(core.envelope().to());
            }
            return !core.envelope().to().equals(joiner.id)
                && append.entries().stream().anyMatch(entry -> entry.kind() == EntryKind.CONFIG);
          }
          return false;
        };
    start(joiner);
    eventually(() -> fed.contains(joiner.id));
    pass(20);
    leader.kill();
    network.loses = (from, message) -> false;
    return joiner;
  }
}
