package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.Platform.Job;
import raftkv.node.turn.NodeConfig;

/** Nodes that are warming up wait longer for a silent node, but not for a dead one (ADR 79). */
class PatienceTest {
  private FixedCluster cluster = new FixedCluster(3, 1);

  private KvNode start(long seed, UnaryOperator<NodeConfig> tuning) {
    cluster = new FixedCluster(3, seed);
    cluster.tuning = tuning;
    KvNode leader = cluster.form();
    cluster.pass(100);
    return leader;
  }

  private KvNode startCold(long seed) {
    return start(seed, config -> config.withColdStart(true));
  }

  private void burst(KvNode node) {
    for (int i = 0; i < 100; i++) {
      node.write("k=" + i);
    }
    cluster.pass(100);
  }

  private void load(KvNode node, int seconds) {
    for (int i = 0; i < seconds; i++) {
      burst(node);
      cluster.pass(950);
    }
  }

  private void assertTimeouts(long millis) {
    assertThat(cluster.running()).map(PatienceTest::timeoutOf).containsOnly(millis);
  }

  private static long timeoutOf(KvNode node) {
    return node.status().raft().longestTimeoutNanos() / MILLI;
  }

  private void assertStillLeads(KvNode leader) {
    cluster.pass(500);
    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(leader.status().raft().term()).isEqualTo(1);
  }

  private long millisUntilReplaced(KvNode old) {
    long began = cluster.time.nowNanos();
    cluster.awaitLeaderOtherThan(old);
    return (cluster.time.nowNanos() - began) / MILLI;
  }

  @Test
  void anIdleClusterIsSlightlyPatientForAMinute() {
    KvNode leader = startCold(1);
    cluster.pass(59_000);
    assertTimeouts(700);
    assertThat(leader.status().raft().latenessNanos()).isZero();

    cluster.pass(1_100);
    assertTimeouts(300);
  }

  @Test
  void anIdleNewClusterReplacesASilentLeaderWithinASecond() {
    KvNode leader = startCold(2);
    cluster.cutOff(leader);

    assertThat(millisUntilReplaced(leader)).isBetween(500L, 750L);
  }

  @Test
  void followersWaitForAStalledLeaderUnderLoad() {
    KvNode leader = startCold(3);
    burst(leader);
    leader.pause();
    cluster.pass(1_900);
    leader.resume();

    assertStillLeads(leader);
  }

  @Test
  void theLeaderWaitsForStalledFollowersUnderLoad() {
    KvNode leader = startCold(4);
    KvNode one = cluster.otherThan(leader);
    KvNode other = cluster.otherThan(leader, one);
    // Their links break once, and work again.
    for (KvNode follower : List.of(one, other)) {
      follower.restart();
      cluster.pass(100);
    }
    burst(leader);
    one.pause();
    other.pause();
    cluster.pass(1_900);
    one.resume();
    other.resume();

    assertStillLeads(leader);
  }

  @Test
  void aLeaderThatIsCutOffUnderLoadIsReplacedAndStepsDown() {
    KvNode leader = startCold(5);
    burst(leader);
    cluster.cutOff(leader);

    assertThat(millisUntilReplaced(leader)).isBetween(2_000L, 2_350L);
    cluster.pass(300);
    assertThat(leader.status().raft().leader()).isNull();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void aKilledLeaderIsReplacedAsFastAsInAWarmCluster(long seed) {
    assertThat(millisAfterKill(startCold(seed)))
        .isEqualTo(millisAfterKill(start(seed, UnaryOperator.identity())));
  }

  private long millisAfterKill(KvNode leader) {
    burst(leader);
    leader.kill();
    return millisUntilReplaced(leader);
  }

  @Test
  void theLeaderIsNotPatientWithKilledFollowers() {
    KvNode leader = startCold(11);
    burst(leader);
    cluster.otherThan(leader).kill();
    cluster.otherThan(leader).kill();

    cluster.pass(360);

    assertThat(leader.status().raft().leader()).isNull();
  }

  @Test
  void theLeaderWaitsLongerForItsDiskUnderLoad() {
    KvNode leader = startCold(6);
    leader.hang(Job.DISK);
    burst(leader);

    assertThat(millisUntilReplaced(leader)).isBetween(1_900L, 2_100L);
  }

  @Test
  void aLateLeaderDoesNotHandOverWhileItWarmsUp() {
    KvNode leader = startCold(7);
    cluster.pass(10_000);
    for (int i = 0; i < 30; i++) {
      burst(leader);
      leader.pause();
      cluster.pass(400);
      leader.resume();
    }

    assertStillLeads(leader);
  }

  @Test
  void aFewLargeWritesAreLoadAndFollowersLearnOfItFromTheLeader() {
    KvNode leader = startCold(8);
    cluster.pass(60_000);
    for (int i = 0; i < 16; i++) {
      leader.write("k=" + "v".repeat(8 << 10));
    }
    cluster.pass(5);
    assertTimeouts(2_300);

    cluster.pass(4_100);
    assertTimeouts(300);
  }

  @Tag("long")
  @Test
  void patienceEndsAfterThirtySecondsOfLoadAndReturnsWithARestart() {
    KvNode leader = startCold(9);
    KvNode follower = cluster.otherThan(leader);
    load(leader, 14);
    cluster.pass(60_000);
    load(leader, 14);
    assertTimeouts(2_300);

    load(leader, 3);
    assertTimeouts(300);

    follower.restart();
    load(leader, 2);
    assertThat(timeoutOf(follower)).isEqualTo(2_300);
    assertThat(timeoutOf(leader)).isEqualTo(300);
    cluster.cutOff(leader);
    assertThat(millisUntilReplaced(leader)).as("the warm follower campaigns").isLessThan(400);
  }

  @Test
  void configuredTimeoutsAllowNoPatience() {
    KvNode leader =
        start(
            10,
            config ->
                NodeConfig.of(config.raft().withTimes(150 * MILLI, 300 * MILLI, 50 * MILLI))
                    .withColdStart(true));
    leader.hang(Job.DISK);
    burst(leader);

    assertTimeouts(300);
    assertThat(millisUntilReplaced(leader)).isLessThan(1_100);
  }

  @Test
  void waitingForTheOtherNodesDoesNotUseUpThePatience() {
    cluster.tuning = config -> config.withColdStart(true);
    cluster.node(1).start();
    cluster.pass(70_000);

    assertTimeouts(700);
  }
}
