package raftkv.monitoring.health;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.monitoring.health.HealthState.DEGRADED;
import static raftkv.monitoring.health.HealthState.HEALTHY;
import static raftkv.monitoring.health.HealthState.UNAVAILABLE;
import static raftkv.monitoring.health.ObservationFixture.COMMITTED;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.node.contract.Condition;
import raftkv.node.contract.MemberRole;
import raftkv.ports.Transport;

class HealthRulesTest {
  private static final long NOW = 1_800_000_000_000L;
  private static final long DUE = COMMITTED - 100;

  private ObservationFixture cluster = new ObservationFixture(3);

  private ClusterHealth health() {
    return HealthRules.evaluate(
        cluster.observation(), new HealthRules.Context(DUE, NOW, BackupStatus.NONE));
  }

  private void assertHealth(HealthState state, int spareVoters, String... problems) {
    ClusterHealth health = health();
    assertThat(health.problems())
        .extracting(problem -> problem.kind().word() + ": " + problem.description())
        .containsExactly(problems);
    assertThat(health.state()).isEqualTo(state);
    assertThat(health.spareVoters()).isEqualTo(spareVoters);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1 | 0 | 1 of 1 voter available, tolerates no further failure",
        "3 | 1 | 3 of 3 voters available, tolerates 1 more failure",
        "4 | 1 | 4 of 4 voters available, tolerates 1 more failure",
        "5 | 2 | 5 of 5 voters available, tolerates 2 more failures"
      })
  void healthyClusterToleratesTheLossOfAMinority(int voters, int spare, String summary) {
    cluster = new ObservationFixture(voters);

    assertHealth(HEALTHY, spare);
    assertThat(health().summary()).isEqualTo(summary);
  }

  @Test
  void followerReportsADeadMemberWithoutInventingItsLag() {
    cluster.node(3).fail("refused");

    assertHealth(DEGRADED, 0, "member_down: node 3 is down (link: refused)");
    assertThat(health().members())
        .extracting(MemberHealth::lagEntries)
        .containsExactly(0L, 0L, null);
  }

  @Test
  void watchesThatExceedTheHeapAreAWarning() {
    cluster.node(3).watchesExceedHeap = true;

    assertHealth(
        HEALTHY,
        1,
        "watches_exceed_heap: node 3 has more watches and streams than fit beside its data, so writes"
            + " may stall: raise KV_HEAP, close watches, or delete keys");
  }

  @Test
  void founderThatCannotRejoinIsAWarning() {
    cluster.node(1).wouldFormSecondCluster = true;

    assertHealth(
        HEALTHY,
        1,
        "founder_cannot_rejoin: node 1 would form a second cluster if it lost its disk: restart it"
            + " with --join-required kv2,kv3");
  }

  @Test
  void movedMemberIsAWarning() {
    cluster.node(3).movedTo = "kv9";

    assertHealth(HEALTHY, 1, "member_moved: node 3 runs at kv9, but is recorded at kv3");
  }

  @Test
  void memberThatOnlyAcceptsConnectionsIsStalled() {
    cluster.node(3).fail(Transport.CONNECTED);
    assertHealth(DEGRADED, 0, "member_down: node 3 does not respond");

    cluster.node(3).fail(Transport.UNRESPONSIVE);
    assertHealth(
        DEGRADED,
        0,
        "loop_stalled: node 3 is stalled: it accepts connections but does not respond");
  }

  @Test
  void leaderThatHasNotNoticedItsLossHasNoQuorum() {
    cluster.node(1).fail("refused");
    cluster.node(3).fail("no answer");
    cluster.node(2).leads = true;

    assertHealth(
        UNAVAILABLE,
        0,
        "no_quorum: no quorum: 1 of 3 voters available, 2 needed",
        "member_down: node 1 is down (link: refused)",
        "member_down: node 3 is down (link: no answer)");
    assertThat(health().members()).noneMatch(MemberHealth::isLeader);
  }

  @Test
  void votersWithoutALeaderAreUnavailableAndHaveNoLag() {
    cluster.node(1).condition = "no contact with the leader";
    cluster.node(2).condition = "no leader";
    cluster.node(3).condition = "no leader";

    assertHealth(UNAVAILABLE, 0, "no_quorum: no member is serving requests");
    assertThat(health().members()).allMatch(member -> member.lagEntries() == null);
  }

  @Test
  void leaderVouchesForAQuorumThatTheObserverCannotReach() {
    cluster = new ObservationFixture(5);
    List.of(3, 4, 5).forEach(id -> cluster.node(id).fail("no answer"));
    assertThat(health().state()).isEqualTo(DEGRADED);

    cluster.node(2).term++;
    assertThat(health().state()).isEqualTo(UNAVAILABLE);
  }

  @Test
  void followerLagsOnceItMissesTheDueIndex() {
    cluster.node(3).reached = DUE;
    assertHealth(HEALTHY, 1);
    assertThat(health().members().get(2).lagEntries()).isEqualTo(100);

    cluster.node(3).reached = DUE - 1;
    assertHealth(DEGRADED, 0, "member_lagging: node 3 is 101 entries behind the leader");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "disk full           | 0 | disk_full: node 3 is out of disk space",
        "store is full       | 1 | store_full: the store is full: only reads and deletes work",
        "too many open files | 0 | member_unhealthy: node 3: too many open files",
        "values are damaged  | 1 | member_unhealthy: node 3: values are damaged",
        "no leader           | 0 | member_unhealthy: node 3: no leader",
        "a future condition  | 0 | member_unhealthy: node 3: a future condition"
      })
  void everyConditionDegrades(String condition, int spare, String problem) {
    cluster.node(3).condition = condition;

    assertHealth(DEGRADED, spare, problem);
  }

  @Test
  void onlyVotersThatCountAreSpare() {
    cluster.node(4).become(MemberRole.REPLICA);
    assertHealth(HEALTHY, 1);

    cluster.node(5).become(MemberRole.LEARNER);
    cluster.node(5).reached = 0;
    cluster.node(3).counts = false;
    assertHealth(
        DEGRADED,
        0,
        "member_not_voting: node 3 lost its data and does not vote yet",
        "member_not_voting: node 5 is a learner and does not vote yet");
    assertThat(health().members().get(2).role()).isEqualTo(MemberRole.WIPED);
  }

  @Test
  void warningsLeaveTheClusterHealthy() {
    cluster.node(1).certificateEndMillis = NOW + TimeUnit.DAYS.toMillis(30);
    cluster.node(2).certificateEndMillis = NOW + TimeUnit.DAYS.toMillis(30) - 1;
    cluster.node(3).certificateEndMillis = NOW - 1;
    cluster.node(3).acceptsPlaintextPasswords = true;

    assertHealth(
        HEALTHY,
        1,
        "certificate_expiring: node 2's certificate expires in 29 days",
        "certificate_expiring: node 3's certificate has expired",
        "auth_without_tls: authentication is on without TLS: passwords and tokens can be read on"
            + " the network");
  }

  @Test
  void removedNodeDoesNotJudge() {
    Observation removed =
        new Observation(
            ObservationFixture.OBSERVER, new Condition(Condition.Kind.REMOVED), List.of());

    assertThat(HealthRules.evaluate(removed, new HealthRules.Context(0, NOW, BackupStatus.NONE)))
        .isEqualTo(ClusterHealth.unknown("this node is not a member: removed"));
  }

  @Test
  void anyMemberCanWarnOfClientIds() {
    String remedies =
        ": use one id per process, send session_start, or see 'kv-cli help forget-client-ids'";
    String start = "client_ids_running_out: client ids without session_start are ";
    cluster.node(3).clientIdsPercent = 49;
    assertHealth(HEALTHY, 1);
    cluster.node(3).clientIdsPercent = 50;
    assertHealth(HEALTHY, 1, start + "50% used up" + remedies);
    cluster.node(2).clientIdsPercent = 100;
    assertHealth(HEALTHY, 1, start + "being refused" + remedies);
  }
}
