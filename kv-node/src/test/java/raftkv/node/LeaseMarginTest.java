package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.turn.NodeConfig;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvCommand;

/** A lease never ends early, and ends soon after its time, however slow its renewals (ADR 113). */
class LeaseMarginTest {
  private static final long LEASE = 7;
  private static final long TTL = 3_000;

  private final FixedCluster cluster = new FixedCluster(3, 7);

  private KvNode start() {
    cluster.startAll();
    cluster.pass(10_000);
    KvNode leader = cluster.awaitLeader();
    apply(new GrantLease(null, LEASE, TTL));
    return leader;
  }

  private void useElectionTimeoutsOfUpTo10Seconds() {
    cluster.tuning =
        config ->
            NodeConfig.of(config.raft().withTimes(5_000 * MILLI, 10_000 * MILLI, 500 * MILLI));
  }

  private void apply(KvCommand command) {
    assertThat(cluster.await(cluster.leaderNow().command(CommandCodec.encode(command))))
        .matches(Outcome::isDone);
  }

  private Answer<Outcome<LeaseTime>> renew(KvNode node) {
    Answer<Outcome<LeaseTime>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 2_000 * MILLI;
    node.requests().lease(new LeaseRequest(LEASE, true, deadline), answer);
    return answer;
  }

  private long millisUntilItEndsOn(KvNode node) {
    long began = cluster.time.nowNanos();
    cluster.until(() -> node.machine.leases().get(LEASE) == null);
    return (cluster.time.nowNanos() - began) / MILLI;
  }

  @ParameterizedTest
  @ValueSource(longs = {170, 400})
  void isRenewedThroughEveryNodeAndExpiresAtLongRoundTrips(long roundTripMillis) {
    KvNode leader = start();
    cluster.network.latencyNanos = roundTripMillis * MILLI / 2;
    for (int i = 0; i < 6; i++) {
      cluster.pass(1_000);
      assertThat(cluster.await(renew(cluster.node(1 + i % 3))).result())
          .isEqualTo(new LeaseTime(TTL, TTL));
    }
    cluster.pass(1_000);
    cluster.await(renew(leader));

    assertThat(millisUntilItEndsOn(leader) - roundTripMillis).isBetween(TTL + 290, TTL + 310);
  }

  @Test
  void aRenewalThatRacesWithTheExpiryIsEitherKeptOrNotAcknowledged() {
    KvNode leader = start();
    cluster.network.latencyNanos = 85 * MILLI;
    millisUntilItEndsOn(leader);
    Set<Boolean> outcomes = new HashSet<>();
    for (long millis = TTL - 500; millis < TTL + 1_500; millis += 100) {
      apply(new GrantLease(null, LEASE, TTL));
      cluster.pass(millis);

      Outcome<LeaseTime> renewal = cluster.await(renew(leader));

      boolean isRenewed = renewal.isDone() && renewal.result().equals(new LeaseTime(TTL, TTL));
      assertThat(millisUntilItEndsOn(leader) >= TTL).as("after %d ms", millis).isEqualTo(isRenewed);
      outcomes.add(isRenewed);
    }
    assertThat(outcomes).containsOnly(true, false);
  }

  @Test
  void aLateRenewalIsNotAcknowledgedButLogged() {
    useElectionTimeoutsOfUpTo10Seconds();
    KvNode leader = start();
    cluster.network.latencyNanos = 550 * MILLI;

    assertThat(
            MemberCluster.warningsDuring(
                () -> assertThat(cluster.await(renew(leader)).isDone()).isFalse()))
        .singleElement()
        .asString()
        .contains("a lease request is repeated", "but the limit is");
  }

  /**
   * Pauses the leader when the answers that confirm a renewal are on their way, and cuts it off.
   */
  private Answer<Outcome<LeaseTime>> renewOnADeposedLeader(KvNode leader, long pauseMillis) {
    Answer<Outcome<LeaseTime>> answer = renew(leader);
    cluster.time.pass(cluster.network.latencyNanos);
    leader.pause();
    cluster.pass(1);
    cluster.cutOff(leader);
    cluster.pass(pauseMillis);
    assertThat(cluster.leaderNow()).isNotSameAs(leader);
    leader.resume();
    cluster.await(answer);
    return answer;
  }

  @Test
  void theNextLeaderCoversTheLatestRenewalOfItsPredecessor() {
    KvNode old = start();

    assertThat(renewOnADeposedLeader(old, 990).get().isDone()).isTrue();

    assertThat(millisUntilItEndsOn(cluster.leaderNow())).isBetween(TTL + 300, TTL + 700);
  }

  @Test
  void aLaterRenewalIsNotAcknowledged() {
    KvNode old = start();

    assertThat(renewOnADeposedLeader(old, 1_010).get().isDone()).isFalse();
  }

  /** The lease has 500 ms left when no renewal can succeed any more. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aOneWayPartitionOfTheLeaderEndsNoLease(boolean isDeaf) {
    KvNode old = start();
    KvNode follower = cluster.otherThan(old);
    cluster.await(renew(follower));
    cluster.pass(TTL - 500);

    for (int peer = 1; peer <= 3; peer++) {
      cluster.network.cutOneWay(isDeaf ? peer : old.id.value(), isDeaf ? old.id.value() : peer);
    }
    cluster.awaitLeaderOtherThan(old);

    assertThat(cluster.await(renew(follower)).result()).isEqualTo(new LeaseTime(TTL, TTL));
    assertThat(millisUntilItEndsOn(follower)).isBetween(TTL + 290, TTL + 1_400);
  }

  @Test
  void aLongElectionTimeoutDoesNotProlongALease() {
    useElectionTimeoutsOfUpTo10Seconds();
    KvNode leader = start();

    assertThat(millisUntilItEndsOn(leader)).isBetween(TTL + 290, TTL + 310);
  }
}
