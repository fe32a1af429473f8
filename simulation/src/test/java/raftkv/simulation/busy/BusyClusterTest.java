package raftkv.simulation.busy;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.contract.NodeStatus;
import raftkv.simulation.time.Timeline;

/** Tests ADR 43 with whole clusters: which node leads while machines are overloaded. */
class BusyClusterTest {
  private static final long MILLI = Timeline.MILLI;
  private static final long MINUTE = 60 * Timeline.SECOND;

  @BeforeAll
  static void silenceTheNodes() {
    Configurator.setRootLevel(Level.OFF);
  }

  /** Makes a node pause again and again, for 5 to 60 ms. One pause in 50 is four times as long. */
  private static void makeBusy(BusyCluster cluster, int node) {
    cluster.pauseRepeatedly(
        node,
        () -> cluster.between(5 * MILLI, 50 * MILLI),
        () -> cluster.between(5 * MILLI, 60 * MILLI) * (cluster.between(1, 50) == 1 ? 4 : 1));
  }

  private static long leaderChanges(BusyCluster cluster, int minutes) {
    long leaderChanges = 0;
    long term = cluster.status(cluster.leader()).raft().term();
    for (int i = 0; i < minutes; i++) {
      cluster.runFor(MINUTE);
      long now = cluster.status(cluster.leader()).raft().term();
      leaderChanges += now - term;
      term = now;
    }
    return leaderChanges;
  }

  private static BusyCluster busy(long seed, boolean learns) {
    BusyCluster cluster = new BusyCluster(seed, learns);
    for (int node = 1; node <= 3; node++) {
      makeBusy(cluster, node);
    }
    return cluster;
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void overloadedClusterKeepsItsLeader(long seed) {
    assertThat(leaderChanges(busy(seed, true), 10)).isLessThanOrEqualTo(1);
  }

  /** The baseline for the other tests: the same machines with fixed election timeouts. */
  @Tag("long")
  @Test
  void withFixedTimeoutsTheLeaderChangesOften() {
    assertThat(leaderChanges(busy(1, false), 10)).isGreaterThan(12);
  }

  @Test
  void sameSeedGivesTheSameRun() {
    BusyCluster one = busy(7, true);
    BusyCluster same = busy(7, true);
    BusyCluster other = busy(8, true);
    one.runFor(MINUTE);
    same.runFor(MINUTE);
    other.runFor(MINUTE);

    assertThat(one.traceHash()).isEqualTo(same.traceHash()).isNotEqualTo(other.traceHash());
  }

  /** The pauses grow from 25 to more than 80 ms within two hours. */
  @Tag("long")
  @Test
  void leaderWithSlowlyGrowingPausesIsReplaced() {
    BusyCluster cluster = new BusyCluster(4, true);
    int slow = cluster.leader();
    double[] pause = {25 * MILLI};
    cluster.pauseRepeatedly(slow, () -> 100 * MILLI, () -> (long) pause[0]);
    int minutes = 0;
    while (cluster.leader() == slow && minutes < 120) {
      cluster.runFor(MINUTE);
      pause[0] *= 1.01;
      minutes++;
    }

    assertThat(cluster.leader()).isNotEqualTo(slow);
    assertThat(minutes).isGreaterThan(10);
  }

  /** The leader's event loop is on time, but its messages are lost for longer and longer. */
  @Tag("long")
  @Test
  void leaderWithSlowlyGrowingSilencesIsReplaced() {
    BusyCluster cluster = new BusyCluster(5, true);
    int quiet = cluster.leader();
    double silence = 70 * MILLI;
    int minutes = 0;
    while (cluster.leader() == quiet && silence < 400 * MILLI) {
      for (int second = 0; second < 60 && cluster.leader() == quiet; second++) {
        cluster.silence(quiet);
        cluster.runFor((long) silence);
        cluster.endSilence();
        cluster.runFor(Timeline.SECOND - (long) silence);
      }
      silence *= 1.01;
      minutes++;
    }

    assertThat(cluster.leader()).isNotEqualTo(quiet);
    assertThat(silence).isLessThan(300 * MILLI);
    assertThat(minutes).isGreaterThan(10);
  }

  @Test
  void lateFollowerDoesNotAffectTheOtherNodes() {
    BusyCluster cluster = new BusyCluster(6, true);
    int leader = cluster.leader();
    int late = leader % 3 + 1;
    int third = 6 - leader - late;
    cluster.pauseRepeatedly(late, () -> 50 * MILLI, () -> cluster.between(80 * MILLI, 140 * MILLI));
    cluster.runFor(5 * MINUTE);

    assertThat(cluster.leader()).isEqualTo(leader);
    assertThat(cluster.status(late).raft().latenessNanos()).isGreaterThan(80 * MILLI);
    for (int onTime : new int[] {leader, third}) {
      NodeStatus status = cluster.status(onTime);
      assertThat(status.raft().latenessNanos()).isLessThan(MILLI);
      assertThat(status.raft().longestTimeoutNanos()).isEqualTo(300 * MILLI);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13, 14, 15})
  void leaderThatIsLateForTenSecondsTransfersLeadership(long seed) {
    BusyCluster cluster = new BusyCluster(seed, true);
    int late = cluster.leader();
    // The first pauses are too short for an election, because the followers do not know of them.
    int[] pauses = {0};
    cluster.pauseRepeatedly(
        late,
        () -> 200 * MILLI,
        () -> pauses[0]++ < 5 ? 95 * MILLI : cluster.between(100 * MILLI, 140 * MILLI));
    cluster.runFor(9 * Timeline.SECOND);
    assertThat(cluster.leader()).isEqualTo(late);

    cluster.runFor(4 * Timeline.SECOND);

    assertThat(cluster.leader()).isNotEqualTo(late);
  }

  /**
   * A long pause does not change what a node has learned. A minute after the last short pause, the
   * measured lateness is back to normal.
   */
  @Test
  void latenessIsForgottenWithinAMinute() {
    BusyCluster cluster = new BusyCluster(10, true);
    int leader = cluster.leader();
    int[] rounds = {0};
    cluster.pauseRepeatedly(
        leader, () -> rounds[0]++ < 100 ? 50 * MILLI : 3_600 * Timeline.SECOND, () -> 60 * MILLI);
    cluster.runFor(10 * Timeline.SECOND);
    assertThat(cluster.status(leader).raft().latenessNanos()).isGreaterThan(25 * MILLI);

    cluster.runFor(62 * Timeline.SECOND);

    assertThat(cluster.status(leader).raft().latenessNanos()).isLessThan(MILLI);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void followersDoNotLearnToWaitForASilentLeader(long seed) {
    assertThat(SilentLeaderCheck.run(seed)).isNull();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void followersApplyAtOnceAndSlowDisksElect(long seed) {
    assertThat(PromptnessCheck.run(seed)).isNull();
  }
}
