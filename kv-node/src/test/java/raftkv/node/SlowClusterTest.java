package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.NodeId;

/** Clusters whose round trips or fsyncs take longer than an election timeout (ADR 112). */
@Tag("long")
class SlowClusterTest {
  private static FixedCluster formed(long seed, long roundTripMillis, long fsyncMillis) {
    FixedCluster cluster = new FixedCluster(3, seed);
    cluster.network.latencyNanos = roundTripMillis * MILLI / 2;
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).forceNanos = fsyncMillis * MILLI;
    }
    cluster.form();
    cluster.await(
        "the level rises", () -> cluster.running().stream().allMatch(SlowClusterTest::isUp));
    return cluster;
  }

  private static boolean isUp(KvNode node) {
    return node.isAtNewestLevel() && node.status().condition().isHealthy();
  }

  @ParameterizedTest
  @CsvSource({"400, 1", "2, 490", "400, 490"})
  void formsAndThenKeepsItsLeaderAndStaysReady(long roundTripMillis, long fsyncMillis) {
    FixedCluster cluster = formed(1, roundTripMillis, fsyncMillis);
    KvNode leader = cluster.leaderNow();
    long term = leader.status().raft().term();

    for (int i = 0; i < 10; i++) {
      assertThat(cluster.await(cluster.node(1 + i % 3).write("k=" + i))).matches(Outcome::isDone);
      assertThat(cluster.running()).allMatch(SlowClusterTest::isUp);
    }

    assertThat(leader.status().raft().term()).isEqualTo(term);
    assertThat(leader.status().raft().spareVoters()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"2, 340, 2000", "160, 1, 1200"})
  void replacesAKilledLeader(long roundTripMillis, long fsyncMillis, long limitMillis) {
    for (long seed = 1; seed <= 5; seed++) {
      assertThat(failoverMillis(formed(seed, roundTripMillis, fsyncMillis)))
          .isLessThan(limitMillis);
    }
  }

  /** Votes split often at this distance, so one election in 50 takes longer. */
  @Test
  void usuallyReplacesAKilledLeaderWithinFiveSecondsAtARoundTripOf400Milliseconds() {
    LongStream millis =
        LongStream.rangeClosed(1, 40).map(seed -> failoverMillis(formed(seed, 400, 1)));

    assertThat(millis.filter(each -> each >= 5_000).count()).isLessThanOrEqualTo(4);
  }

  /** The time from killing the leader until a write succeeds, which must be within 10 s. */
  private static long failoverMillis(FixedCluster cluster) {
    cluster.pass(1_000);
    KvNode old = cluster.leaderNow();
    long began = cluster.time.nowNanos();

    old.kill();

    assertThat(cluster.await(cluster.otherThan(old).write("k=v", true, Routing.ANY, 10_000)))
        .matches(Outcome::isDone);
    return (cluster.time.nowNanos() - began) / MILLI;
  }

  @ParameterizedTest
  @CsvSource({"400, 1", "2, 340"})
  void handsOverWithAWriteInFlight(long roundTripMillis, long fsyncMillis) {
    FixedCluster cluster = formed(2, roundTripMillis, fsyncMillis);
    cluster.pass(1_000);
    KvNode old = cluster.leaderNow();
    NodeId target = cluster.otherThan(old).id;

    Answer<Outcome<Written>> write = old.write("k=v");
    Outcome<NodeId> transfer = cluster.await(old.transfer(target));

    assertThat(transfer.result()).isEqualTo(target);
    assertThat(cluster.await(write)).matches(Outcome::isDone);
  }

  @ParameterizedTest
  @CsvSource({"400, 1", "2, 340"})
  void aStoppingLeaderCausesOneElection(long roundTripMillis, long fsyncMillis) {
    FixedCluster cluster = formed(2, roundTripMillis, fsyncMillis);
    cluster.pass(1_000);
    KvNode old = cluster.leaderNow();
    long term = old.status().raft().term();

    old.stop();
    cluster.awaitLeaderOtherThan(old);

    assertThat(cluster.leaderNow().status().raft().term()).isEqualTo(term + 1);
  }

  @Test
  void aBoundedReadMissesNoOlderWriteAfterTheDelayOfItsLinkHasJumped() {
    FixedCluster cluster = formed(1, 2, 1);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    Transport.Receiver receiver = cluster.network.at(MemoryHost.addressOf(follower.id)).receiver();
    cluster.network.loses =
        (from, message) -> {
          if (!(message instanceof PeerMessage.Core core
              && core.envelope().to().equals(follower.id))) {
            return false;
          }
          cluster.time.after(1_500 * MILLI, () -> receiver.received(from, message, 100));
          return true;
        };
    cluster.pass(200);
    cluster.await(cluster.leaderNow().write("k=new"));
    cluster.pass(1_400);

    ReadOf read = follower.read("k", new ReadRequest.Stale(0, 300 * MILLI), 1_000);

    assertThat(cluster.await(read)).matches(each -> each.isRefusedFor(Refusal.Reason.TOO_STALE));
  }

  @Test
  void aDistantNodeGetsASnapshotAndIsAdmitted() {
    FixedCluster cluster = SnapshotFixture.formed(3);
    SnapshotFixture.trickle(cluster, 60);
    KvNode wiped = cluster.otherThan(cluster.leaderNow());
    cluster.network.latencyNanos = 200 * MILLI;
    cluster.network.pieceBytes = 64 << 10;
    cluster.pass(1_000);

    wiped.kill();
    wiped.wipe();
    wiped.start();

    cluster.await("it counts again", () -> wiped.status().raft().counts());
    assertThat(wiped.probe.arrived).isPositive();
    SnapshotFixture.awaitEqual(cluster);
  }
}
