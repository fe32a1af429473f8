package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.node.FixedCluster;
import raftkv.node.KvNode;
import raftkv.node.VirtualTime;
import raftkv.raft.RaftConfig;

/** How a node reacts when its loop is late (ADR 43). */
class LatenessWatchTest {
  private static final long MILLI = VirtualTime.MILLI;

  /** Pauses the node's process for the given time, then lets it run for a while. */
  private static void pauseProcess(FixedCluster cluster, KvNode node, long millis) {
    node.pause();
    cluster.pass(millis);
    node.resume();
    cluster.pass(60);
  }

  /** A cluster that has run longer than the warm-up. */
  private static FixedCluster cluster(long seed) {
    FixedCluster cluster = FixedCluster.formed(3, seed);
    cluster.pass(10_000);
    return cluster;
  }

  private static long latenessOf(KvNode node) {
    return node.status().raft().latenessNanos() / MILLI;
  }

  private static long longestTimeoutOf(KvNode node) {
    return node.status().raft().longestTimeoutNanos() / MILLI;
  }

  @Test
  void anIdleNodeIsOnTime() {
    FixedCluster cluster = cluster(81);
    for (KvNode node : cluster.running()) {
      assertThat(latenessOf(node)).isZero();
      assertThat(longestTimeoutOf(node)).isEqualTo(300);
    }
  }

  /** A new process is slow without a busy machine. */
  @Test
  void theFirstTenSecondsAreNotMeasured() {
    FixedCluster cluster = FixedCluster.formed(3, 80);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    for (int i = 0; i < 5; i++) {
      pauseProcess(cluster, follower, 140);
    }
    cluster.pass(10_000);

    assertThat(latenessOf(follower)).isZero();
  }

  @Test
  void aPauseOfSecondsIsOneDelay() {
    FixedCluster cluster = cluster(82);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    pauseProcess(cluster, follower, 5_000);
    pauseProcess(cluster, follower, 3_000);

    assertThat(latenessOf(follower)).isZero();

    pauseProcess(cluster, follower, 140);
    assertThat(latenessOf(follower)).isBetween(90L, 140L);
  }

  @Test
  void followersWaitLongerForALeaderThatIsLate() {
    FixedCluster cluster = cluster(83);
    KvNode leader = cluster.leaderNow();
    for (int i = 0; i < 3; i++) {
      pauseProcess(cluster, leader, 120);
    }
    cluster.pass(100);

    assertThat(cluster.leaderNow()).isSameAs(leader);
    long late = latenessOf(leader);
    assertThat(late).isBetween(70L, 120L);
    assertThat(latenessOf(cluster.otherThan(leader))).isZero();
    assertThat(longestTimeoutOf(cluster.otherThan(leader)))
        .isBetween(300 + 8 * (late - 50), 300 + 8 * (late - 49));
  }

  /** Configured timeouts are not changed. */
  @Test
  void configuredTimeoutsAreNotAdapted() {
    FixedCluster cluster = new FixedCluster(3, 84);
    cluster.tuning = config -> NodeConfig.of(given(config.raft()));
    cluster.startAll();
    KvNode leader = cluster.awaitLeader();
    cluster.pass(10_000);
    for (int i = 0; i < 5; i++) {
      pauseProcess(cluster, leader, 100);
    }

    assertThat(latenessOf(leader)).isZero();
    assertThat(longestTimeoutOf(cluster.otherThan(leader))).isEqualTo(300);
  }

  private static RaftConfig given(RaftConfig config) {
    return config.withTimes(150 * MILLI, 300 * MILLI, 50 * MILLI);
  }

  /**
   * Pauses the process for 110 ms and lets it run for 60 ms, again and again for the given seconds.
   */
  private static void beLate(FixedCluster cluster, KvNode node, int seconds) {
    long end = cluster.time.nowNanos() + seconds * 1_000L * MILLI;
    while (cluster.time.nowNanos() < end) {
      pauseProcess(cluster, node, 110);
    }
  }

  @Test
  void aLeaderThatIsLateForTenSecondsHandsOverOnceAMinuteAtMost() {
    FixedCluster cluster = cluster(85);
    KvNode first = cluster.leaderNow();
    beLate(cluster, first, 9);
    assertThat(cluster.leaderNow()).isSameAs(first);

    beLate(cluster, first, 3);
    KvNode second = cluster.leaderNow();
    assertThat(second).isNotSameAs(first);

    beLate(cluster, second, 50);
    assertThat(cluster.leaderNow()).isSameAs(second);

    beLate(cluster, second, 12);
    assertThat(cluster.leaderNow()).isNotSameAs(second);
  }

  @Test
  void aLateLeaderStaysIfItsFollowersAreNoBetter() {
    FixedCluster cluster = cluster(86);
    KvNode leader = cluster.leaderNow();
    long term = leader.status().raft().term();
    for (int i = 0; i < 100; i++) {
      for (KvNode node : cluster.running()) {
        pauseProcess(cluster, node, 110);
      }
    }

    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(leader.status().raft().term()).isEqualTo(term);
  }
}
