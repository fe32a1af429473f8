package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.raft.Bytes;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** The time of leases: never too short for a holder that renews, and not for ever without one. */
class LeaseClockTest {
  private static final long TTL = 3_000;

  /** A new leader adds this to each lease, and no renewal takes it back (ADR 113). */
  private static final long INHERITED_MILLIS = 1_000;

  private final FixedCluster cluster = new FixedCluster(3, 7);

  LeaseClockTest() {
    cluster.form();
    apply(new GrantLease(null, 7, TTL));
    Bytes key = Bytes.wrap("lock".getBytes(StandardCharsets.UTF_8));
    TxnStep lock = new TxnStep.Store(key, KvValue.text(""), false, LeaseChange.ATTACH, 7, false);
    apply(new Txn(null, new TxnBranches(List.of(), List.of(lock), List.of())));
  }

  private void apply(KvCommand command) {
    Outcome<?> outcome = cluster.await(cluster.leaderNow().command(CommandCodec.encode(command)));
    assertThat(outcome).matches(Outcome::isDone);
  }

  private long keys() {
    return cluster.leaderNow().machine.keyCount();
  }

  private Answer<Outcome<LeaseTime>> ask(KvNode node, boolean renew) {
    Answer<Outcome<LeaseTime>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 4_000 * VirtualTime.MILLI;
    node.requests().lease(new LeaseRequest(7, renew, deadline), answer);
    return answer;
  }

  private LeaseTime renew(KvNode node) {
    return cluster.await(ask(node, true)).get();
  }

  @Test
  void patienceDoesNotDelayTheExpiry() {
    cluster.tuning = config -> config.withColdStart(true);
    cluster.running().forEach(KvNode::restart);
    KvNode leader = cluster.awaitLeader();
    cluster.pass(INHERITED_MILLIS);
    renew(leader);
    cluster.pass(TTL - 100);
    for (int i = 0; i < 100; i++) {
      leader.read("lock");
    }

    cluster.pass(500);

    assertThat(leader.status().raft().longestTimeoutNanos()).isGreaterThan(2_000_000_000L);
    assertThat(keys()).isZero();
  }

  /** The shorter stall ends within the leader's patience, the longer one after it. */
  @ParameterizedTest
  @ValueSource(ints = {2_000, 3_000})
  void aPatientLeaderWithoutAMajorityEndsNoLease(int stallMillis) {
    KvNode follower = stallFollowersOfAPatientLeader(stallMillis);
    cluster.pass(300);

    assertThat(renew(follower)).isEqualTo(new LeaseTime(TTL, TTL));
    assertThat(keys()).isEqualTo(1);
  }

  @Test
  void leasesGoOnCountingDownOnceAPatientLeaderHasItsMajorityBack() {
    stallFollowersOfAPatientLeader(2_000);
    cluster.pass(900);
    assertThat(keys()).isEqualTo(1);

    cluster.pass(400);

    assertThat(keys()).isZero();
  }

  /** The lease has 1.1 s left when the stall begins. Returns a follower. */
  private KvNode stallFollowersOfAPatientLeader(int millis) {
    cluster.tuning = config -> config.withColdStart(true);
    cluster.running().forEach(KvNode::restart);
    KvNode leader = cluster.awaitLeader();
    List<KvNode> followers = cluster.running().stream().filter(node -> node != leader).toList();
    cluster.pass(INHERITED_MILLIS);
    renew(followers.get(0));
    cluster.pass(TTL - 1_200);
    for (int i = 0; i < 100; i++) {
      leader.read("lock");
    }
    cluster.pass(100);
    followers.forEach(KvNode::pause);
    cluster.pass(millis);
    followers.forEach(KvNode::resume);
    return followers.get(0);
  }

  @Test
  void aLeaseEndsAfterItsTimeAndNotBefore() {
    cluster.pass(TTL - 100);
    assertThat(keys()).isEqualTo(1);

    cluster.pass(1_000);

    assertThat(keys()).isZero();
    assertThat(cluster.await(ask(cluster.leaderNow(), true)))
        .matches(outcome -> outcome.isRefusedFor(Refusal.Reason.LEASE_NOT_FOUND));
  }

  @Test
  void aHolderThatRenewsThroughAnyNodeKeepsItsLease() {
    for (int i = 1; i <= 12; i++) {
      cluster.pass(TTL / 2);
      LeaseTime time = renew(cluster.node(1 + i % 3));
      assertThat(time).isEqualTo(new LeaseTime(TTL, TTL));
    }
    assertThat(keys()).isEqualTo(1);
  }

  @Test
  void theTimeLeftIsNeverMoreThanTheLeaseHas() {
    cluster.pass(1_000);
    LeaseTime time = cluster.await(ask(cluster.otherThan(cluster.leaderNow()), false)).get();
    assertThat(time.ttlMillis()).isEqualTo(TTL);
    assertThat(time.leftMillis()).isBetween(TTL - 1_300, TTL - 900);
  }

  /**
   * Safety rule 10.3: a new leader knows nothing of the keep-alives before, so it gives the full
   * time.
   */
  @Test
  void aNewLeaderCountsFromItsBeginning() {
    cluster.pass(TTL - 200);
    renew(cluster.leaderNow());
    cluster.pass(TTL - 300);
    cluster.leaderNow().kill();
    cluster.awaitLeader();
    cluster.pass(1_500);
    assertThat(keys()).isEqualTo(1);

    cluster.pass(TTL);
    assertThat(keys()).isZero();
  }

  /**
   * Safety rule 10.4: leaders change before the lease's time is over, again and again. The holder
   * is dead, so its lease has to end all the same.
   */
  @Test
  void aDeadHolderLosesItsLeaseThoughLeadersChangeOften() {
    apply(new GrantLease(null, 8, 20_000));
    int changes = 0;
    while (cluster.leaderNow().machine.leases().get(8) != null) {
      changes++;
      assertThat(changes).isLessThan(20);
      cluster.pass(6_000);
      KvNode old = cluster.leaderNow();
      cluster.await(old.transfer(null));
      cluster.awaitLeaderOtherThan(old);
    }
    assertThat(changes).isGreaterThan(2);
  }

  /** What an earlier leader has stored must not shorten the time that a keep-alive promises. */
  @Test
  void aKeepAliveIsWorthItsFullTimeUnderTheNextLeaderToo() {
    apply(new GrantLease(null, 8, 20_000));
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(null));
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    cluster.pass(15_000);
    assertThat(leader.machine.leaseBook().find(8).leftMillis()).isLessThan(10_000);
    Answer<Outcome<LeaseTime>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 4_000 * VirtualTime.MILLI;
    leader.requests().lease(new LeaseRequest(8, true, deadline), answer);
    assertThat(cluster.await(answer).get().leftMillis()).isEqualTo(20_000);

    leader.kill();
    cluster.awaitLeader();
    cluster.pass(18_000);

    assertThat(cluster.leaderNow().machine.leases().get(8)).isNotNull();
  }

  @Test
  void aKeepAliveReplacesTheTimeThatAnEarlierLeaderHasStored() {
    apply(new GrantLease(null, 8, 20_000));
    cluster.pass(15_000);
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(null));
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    assertThat(leader.machine.leaseBook().find(8).leftMillis()).isLessThan(20_000);

    Answer<Outcome<LeaseTime>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 4_000 * VirtualTime.MILLI;
    leader.requests().lease(new LeaseRequest(8, true, deadline), answer);

    assertThat(cluster.await(answer)).matches(Outcome::isDone);
    assertThat(leader.machine.leaseBook().find(8).leftMillis()).isEqualTo(20_000);
  }

  /**
   * The time that a silent lease has left is on its way through the log when its holder comes back.
   * The next leader would count from that, so the keep-alive has to wait and store its full time.
   */
  @Test
  void aKeepAliveWaitsWhileAShorterTimeIsStored() {
    apply(new GrantLease(null, 8, 20_000));
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(null));
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    cluster.pass(1_500);
    cluster.running().forEach(node -> node.forceNanos = 400 * VirtualTime.MILLI);
    cluster.pass(700);
    Answer<Outcome<LeaseTime>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 4_000 * VirtualTime.MILLI;
    leader.requests().lease(new LeaseRequest(8, true, deadline), answer);
    assertThat(cluster.await(answer).get().leftMillis()).isEqualTo(20_000);

    cluster.pass(1_000);
    assertThat(leader.machine.leaseBook().find(8).leftMillis()).isEqualTo(20_000);
  }

  /** The leader's answer takes longer than the time after which it is asked again. */
  @Test
  void aFollowerFarFromTheLeaderRenewsLeasesToo() {
    cluster.network.latencyNanos = 40 * VirtualTime.MILLI;
    cluster.pass(500);

    assertThat(renew(cluster.otherThan(cluster.leaderNow()))).isEqualTo(new LeaseTime(TTL, TTL));
  }

  /** A pause of the leader's process does not count, because no keep-alive could reach it. */
  @Test
  void aPauseOfTheOnlyReachableLeaderEndsNoLease() {
    KvNode leader = cluster.leaderNow();
    cluster.running().stream().filter(node -> node != leader).forEach(KvNode::pause);
    leader.pause();
    cluster.pass(10_000);
    leader.resume();
    for (int id = 1; id <= 3; id++) {
      if (!cluster.node(id).isUp()) {
        cluster.node(id).resume();
      }
    }
    cluster.awaitLeader();
    cluster.pass(1_000);

    assertThat(renew(cluster.leaderNow()).leftMillis()).isEqualTo(TTL);
  }
}
