package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;

/** When the early writes of a new cluster delay its level (safety rule 5.7). */
class NewClusterLevelTest {
  private final FixedCluster cluster = new FixedCluster(3, 316);

  @Test
  void writeThatOvertakesTheSecondLeadersRaiseCausesNoDelay() {
    KvNode second = writeToTheSecondLeader();

    cluster.network.heal();
    cluster.pass(2_000);

    assertThat(second.machine.level()).isEqualTo(2);
  }

  /** The member may have run an older program meanwhile. */
  @Test
  void memberThatStaysSilentForLongCausesTheDelay() {
    KvNode second = writeToTheSecondLeader();
    cluster.pass(10_000);

    cluster.network.heal();
    cluster.pass(2_000);

    assertDelayed(second);
  }

  @Test
  void memberThatRanAnOlderProgramCausesTheDelay() {
    start(2, 2, 1);
    KvNode leader = cluster.node(1);
    cluster.await(cluster.leaderNow().transfer(leader.id));
    assertThat(cluster.await(leader.write("a=1"))).matches(Outcome::isDone);
    cluster.pass(500);

    cluster.node(3).kill();
    cluster.node(3).newestLevel = 2;
    cluster.node(3).start();
    cluster.pass(2_000);

    assertDelayed(leader);
  }

  @Test
  void dataOfAnEarlierTermCausesTheDelay() {
    KvNode second = writeToTheSecondLeader();
    KvNode third =
        cluster.running().stream()
            .filter(node -> node != second && node.commands().contains("a=1"))
            .findFirst()
            .orElseThrow();
    cluster.await(second.transfer(third.id));

    cluster.network.heal();
    cluster.pass(2_000);

    assertDelayed(third);
  }

  private void start(int... newestLevels) {
    cluster.tuning = config -> config.withUpgradeDelay(60_000 * VirtualTime.MILLI);
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).newestLevel = newestLevels[id - 1];
    }
    cluster.startAll();
    cluster.awaitLeader();
  }

  /** The first leader is cut off before its raise reaches a follower. */
  private KvNode writeToTheSecondLeader() {
    cluster.network.loses = (from, message) -> StateLevelTest.isRaise(message);
    start(2, 2, 2);
    KvNode first = cluster.leaderNow();
    cluster.pass(100);
    cluster.cutOff(first);
    KvNode second = cluster.awaitLeaderOtherThan(first);
    cluster.network.loses = (from, message) -> false;
    assertThat(cluster.await(second.write("a=1"))).matches(Outcome::isDone);
    cluster.pass(100);
    assertThat(second.machine.level()).isEqualTo(1);
    return second;
  }

  private static void assertDelayed(KvNode leader) {
    assertThat(leader.machine.level()).isEqualTo(1);
    assertThat(leader.status().levelHeldBack()).startsWith("all members support level 2");
  }
}
