package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.MemberRole;
import raftkv.node.turn.JoinSettings;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;

/** A node that takes over a dead member's id with {@code --replace}. */
final class ReplacementTest extends MemberCluster {
  @Test
  void replacesAMemberOnceItHasStopped() {
    form(3);
    KvNode old = node(3);
    KvNode successor = start(joiner(3, "kv6:9001", true, false));
    awaitCondition(successor, "still responds at kv3:9001");

    old.kill();

    assertServes(awaitRole(successor, MemberRole.VOTER));
    assertThat(member(3).address()).isEqualTo("kv6:9001");
  }

  @Test
  void replaceWithAMistypedIdAddsNoMember() {
    form(3);
    node(3).kill();

    awaitCondition(start(joiner(6, "kv6:9001", true, false)), "there is no node 6 to replace");

    assertThat(list().configuration().index()).isZero();
  }

  @Test
  void aReplacementThatAdvertisesTheDeadAddressWarnsUntilThatIsCorrected() {
    form(3);
    node(3).kill();
    KvNode mistaken = joiner(3, address(3), true, false);
    mistaken.address = "kv6:9001";

    assertThat(warningsDuring(() -> awaitCondition(start(mistaken), "connect to kv3:9001")))
        .noneMatch(line -> line.startsWith("joining"));
    assertThat(warningsDuring(() -> pass(65_000)))
        .filteredOn(line -> line.startsWith("joining"))
        .hasSize(2)
        .allSatisfy(line -> assertThat(line).contains("kv3:9001", "--advertise or --peers"));

    JoinSettings corrected = new JoinSettings(List.of(address(1)), "kv6:9001", true, false);
    mistaken.tuning = config -> configWith(id(3), List.of()).withJoin(corrected);
    mistaken.restart();
    assertServes(awaitRole(mistaken, MemberRole.VOTER));
  }

  @Test
  void aReplacementThatHearsTheLeaderDoesNotDoubtItsAddress() {
    form(3);
    node(3).kill();
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(id(3))
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty();
    KvNode successor = start(joiner(3, "kv6:9001", true, false));
    awaitCondition(successor, "catching up with the leader");

    assertThat(warningsDuring(() -> pass(65_000))).noneMatch(line -> line.startsWith("joining"));

    assertThat(successor.status().raft().lastIndex()).isZero();
  }

  @Test
  void aReplacedMachineDoesNotTakeItsIdBack() {
    form(3);
    KvNode old = node(3);
    old.kill();
    awaitRole(start(joiner(3, "kv6:9001", true, false)), MemberRole.VOTER).kill();

    old.start();
    pass(5_000);

    assertThat(member(3).counts()).isFalse();
    assertThat(member(3).progress().promotionBlocker())
        .isEqualTo("not reached at its recorded address");
  }
}
