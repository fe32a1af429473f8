package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Upgrades that involve versions of three levels (safety rule 5.7). */
class ThirdLevelTest {
  private static final long DELAY_MILLIS = 20_000;

  private final FixedCluster cluster = new FixedCluster(3, 321);

  /** Starts with data at level 1, and a leader that supports level 3. */
  ThirdLevelTest() {
    cluster.tuning = config -> config.withUpgradeDelay(DELAY_MILLIS * VirtualTime.MILLI);
    cluster.supportingLevel(1);
    cluster.node(1).newestLevel = 3;
    cluster.node(2).newestLevel = 3;
    cluster.startAll();
    cluster.await(cluster.awaitLeader().write("a=1"));
    cluster.await(cluster.leaderNow().transfer(cluster.node(1).id));
    cluster.pass(500);
  }

  @Test
  void level2IsSkippedIfAllMembersSupportLevel3() {
    replaceLastMember(3);
    assertThat(cluster.leaderNow().status().levelHeldBack()).contains("level 3");
    cluster.pass(DELAY_MILLIS);

    assertCommands("a=1", "level=3");
  }

  @Test
  void oneLeaderRaisesTheLevelTwice() {
    replaceLastMember(2);
    cluster.pass(2 * DELAY_MILLIS);
    assertCommands("a=1", "level=2");

    replaceLastMember(3);
    cluster.pass(DELAY_MILLIS);
    assertCommands("a=1", "level=2", "level=3");
  }

  @Test
  void finishingOneUpgradeKeepsTheRollbackWindowOfTheNext() {
    replaceLastMember(2);
    cluster.leaderNow().requests().finishUpgrade(heldBack -> {});
    cluster.pass(500);

    replaceLastMember(3);
    replaceLastMember(2);
    cluster.await(cluster.node(3).write("b=1"));
    cluster.pass(2 * DELAY_MILLIS);

    assertCommands("a=1", "level=2", "b=1");
  }

  private void replaceLastMember(int newestLevel) {
    cluster.node(3).kill();
    cluster.node(3).newestLevel = newestLevel;
    cluster.node(3).start();
    cluster.pass(1_000);
  }

  private void assertCommands(String... commands) {
    assertThat(cluster.running())
        .hasSize(3)
        .allSatisfy(node -> assertThat(node.commandsAndRaises()).containsExactly(commands));
  }
}
