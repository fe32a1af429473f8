package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Linearizable;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.RaftMessage;

/** Reads in a cluster of nodes (safety rules 2.1 to 2.4). */
class ReadTest {
  private static final long MILLI = VirtualTime.MILLI;

  @Test
  void leaderWithoutAMajorityConfirmsNoRead() {
    FixedCluster cluster = FixedCluster.formed(3, 41);
    KvNode leader = cluster.leaderNow();
    cluster.network.loses = (from, message) -> !from.equals(leader.id);

    ReadOf read = leader.read("x", new Linearizable(), 1_000);

    assertThat(cluster.await(read)).isEqualTo(Outcome.refused(Refusal.noLeader()));
  }

  @Test
  void aDeadlineThatIsShorterThanARoundIsNotBlamedOnTheLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 41);
    cluster.network.latencyNanos = 20 * MILLI;

    for (KvNode node : List.of(cluster.leaderNow(), cluster.otherThan(cluster.leaderNow()))) {
      ReadOf read = node.read("x", new Linearizable(), 10);

      assertThat(cluster.await(read)).isEqualTo(Outcome.refused(Refusal.timedOut()));
    }
  }

  /** A follower asks for a read index, and waits until it is applied. */
  @Test
  void followerReadSeesWhatWasAcknowledgedBefore() {
    FixedCluster cluster = FixedCluster.formed(3, 42);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    // The follower receives appends late, so it lacks writes that were acknowledged.
    cluster.network.cut(leader.id.value(), follower.id.value());
    cluster.await(leader.write("x=1"));
    assertThat(follower.value("x")).isNull();
    ReadOf read = follower.read("x");
    cluster.pass(20);
    assertThat(read.isThere()).isFalse();

    cluster.network.heal();
    cluster.await(read);

    assertThat(read.value()).isEqualTo("1");
  }

  /** Answers from before the read do not confirm it (safety rule 2.1). */
  @Test
  void readOnPausedLeaderIsNotConfirmedByAcksFromBefore() {
    for (int seed = 430; seed < 440; seed++) {
      FixedCluster cluster = FixedCluster.formed(3, seed);
      KvNode old = cluster.leaderNow();
      cluster.await(old.write("x=1"));
      Answer<Outcome<Written>> before = old.write("y=1");
      cluster.time.pass(700_000);
      old.pause();
      cluster.await(cluster.awaitLeaderOtherThan(old).write("x=2"));
      ReadOf read = old.read("x");
      old.resume();
      cluster.await(read);

      assertThat(read.value()).isEqualTo("2");
      cluster.await(before);
    }
  }

  /** A new leader's read index is at least its first entry (safety rule 2.1). */
  @Test
  void newLeaderReadsAllThatItsPredecessorAcknowledged() {
    FixedCluster cluster = FixedCluster.formed(3, 44);
    KvNode old = cluster.leaderNow();
    for (int i = 0; i < 10; i++) {
      cluster.await(old.write("x=" + i));
      KvNode follower = cluster.otherThan(old);
      old.kill();
      ReadOf read = follower.read("x");
      cluster.await(read);
      assertThat(read.value()).isEqualTo(String.valueOf(i));
      old.start();
      old = cluster.awaitLeader();
    }
  }

  /**
   * After a restart, stale reads wait until the entries that were known to be committed are applied
   * (safety rule 2.3).
   */
  @Test
  void staleReadAfterStartWaitsForTheReplay() {
    FixedCluster cluster = FixedCluster.formed(3, 45);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.await(cluster.leaderNow().write("x=1"));
    cluster.await(cluster.leaderNow().write("y=1"));
    cluster.pass(200);
    cluster.running().forEach(KvNode::kill);
    long hint = follower.storedLog().commitIndex();
    assertThat(hint).isGreaterThan(1);

    follower.start();
    ReadOf read = follower.read("x", new Stale(0, 0), 1_000);
    cluster.await(read);

    assertThat(read.value()).isEqualTo("1");
  }

  @Test
  void staleReadWithMinIndexWaitsForThatIndex() {
    FixedCluster cluster = FixedCluster.formed(3, 46);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    long next = leader.status().raft().lastIndex() + 1;
    ReadOf read = follower.read("x", new Stale(next, 0), 2_000);
    cluster.pass(300);
    assertThat(read.isThere()).isFalse();

    cluster.await(leader.write("x=1"));
    cluster.await(read);

    assertThat(read.value()).isEqualTo("1");
  }

  @Test
  void staleReadWithAnUnreachedMinIndexIsRefusedAtItsDeadline() {
    FixedCluster cluster = FixedCluster.formed(3, 47);
    KvNode leader = cluster.leaderNow();

    ReadOf read = leader.read("x", new Stale(1_000, 0), 300);

    assertThat(cluster.await(read))
        .isEqualTo(Outcome.refused(Refusal.futureIndex(1_000, leader.machine.appliedIndex())));
    assertThat(leader.status().waitingRequests()).isZero();
  }

  @Test
  void boundedStaleReadIsRefusedWithoutContactToTheLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 48);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.pass(200);
    ReadOf fresh = follower.read("x", new Stale(0, 200 * MILLI), 1_000);
    cluster.await(fresh);
    assertThat(fresh.isServed()).isTrue();

    cluster.cutOff(follower);
    cluster.pass(300);
    ReadOf late = follower.read("x", new Stale(0, 200 * MILLI), 1_000);
    ReadOf any = follower.read("x", new Stale(0, 0), 1_000);

    assertThat(cluster.await(late)).matches(outcome -> outcome.isRefusedFor(Reason.TOO_STALE));
    String lag = late.get().refusal().details().get("lag_ms");
    assertThat(lag.equals("unknown") || Long.parseLong(lag) >= 200).isTrue();
    cluster.await(any);
    assertThat(any.isServed()).isTrue();
  }

  @Test
  void aSmallBoundIsServedByEveryNodeOfAHealthyCluster() {
    FixedCluster cluster = FixedCluster.formed(3, 48);
    cluster.pass(200);
    for (int i = 0; i < 30; i++) {
      cluster.await(cluster.leaderNow().write("x=" + i));
      cluster.pass(20);

      ReadOf read = cluster.node(1 + i % 3).read("x", new Stale(0, MILLI), 1_000);

      cluster.await(read);
      assertThat(read.value()).isEqualTo("" + i);
    }
  }

  @Test
  void aNodeThatHasBeenCutOffForLongRefusesABoundedReadAtOnce() {
    FixedCluster cluster = FixedCluster.formed(3, 48);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.pass(200);
    cluster.cutOff(follower);
    cluster.pass(1_500);

    ReadOf read = follower.read("x", new Stale(0, 200 * MILLI), 9_000);
    cluster.pass(1);

    assertThat(read.get()).matches(outcome -> outcome.isRefusedFor(Reason.TOO_STALE));
  }

  /**
   * A process can be paused during a turn, so the time of the turn's beginning is not the present
   * time.
   */
  @Test
  void boundedStaleReadIsRefusedAfterAPauseDuringTheTurn() {
    FixedCluster cluster = FixedCluster.formed(3, 52);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.pass(200);
    long deadline = cluster.time.nowNanos() + 9_000 * MILLI;
    ReadRequest first = new ReadRequest(new Stale(0, 0), deadline);
    follower.requests().read(first, answer -> cluster.time.pauseProcess(3_000 * MILLI));
    ReadOf inTheSameTurn = follower.read("x", new Stale(0, 2_000 * MILLI), 9_000);

    assertThat(cluster.await(inTheSameTurn))
        .matches(outcome -> outcome.isRefusedFor(Reason.TOO_STALE));
    String lag = inTheSameTurn.get().refusal().details().get("lag_ms");
    assertThat(Long.parseLong(lag)).isGreaterThanOrEqualTo(3_000);
  }

  @Test
  void heartbeatThatWaitedDuringAPauseDoesNotMakeTheStateFresh() {
    FixedCluster cluster = FixedCluster.formed(3, 53);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.pass(200);
    follower.pause();
    cluster.pass(100);
    cluster.cutOff(follower);
    cluster.pass(3_000);
    follower.resume();
    cluster.pass(1);

    ReadOf read = follower.read("x", new Stale(0, 2_000 * MILLI), 1_000);

    assertThat(cluster.await(read)).matches(outcome -> outcome.isRefusedFor(Reason.TOO_STALE));
  }

  /** Reads are routed again when leadership moves, and not refused meanwhile. */
  @Test
  void readsSurviveTheLossOfTheLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 49);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    cluster.await(old.write("x=1"));
    ReadOf before = follower.read("x");
    cluster.time.pass(100_000);
    old.kill();
    ReadOf after = follower.read("x");

    cluster.await(before);
    cluster.await(after);

    assertThat(before.value()).isEqualTo("1");
    assertThat(after.value()).isEqualTo("1");
  }

  /** The follower repeats a question that was lost. */
  @Test
  void followerReadSurvivesLossOfItsQuestion() {
    FixedCluster cluster = FixedCluster.formed(3, 50);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().message() instanceof RaftMessage.ReadIndex;
    ReadOf read = follower.read("x", new Linearizable(), 2_000);
    cluster.pass(100);
    assertThat(read.isThere()).isFalse();
    cluster.network.loses = (from, message) -> false;

    cluster.await(read);

    assertThat(read.isServed()).isTrue();
  }

  /** One round of messages confirms all reads of a turn. */
  @Test
  void aThousandReadsNeedFewMessages() {
    FixedCluster cluster = FixedCluster.formed(3, 51);
    KvNode leader = cluster.leaderNow();
    int[] sent = new int[1];
    cluster.network.tap = message -> sent[0]++;
    ReadOf last = leader.read("x");
    for (int i = 0; i < 999; i++) {
      last = leader.read("x");
    }
    cluster.await(last);

    assertThat(last.isServed()).isTrue();
    assertThat(sent[0]).isLessThan(12);
  }
}
