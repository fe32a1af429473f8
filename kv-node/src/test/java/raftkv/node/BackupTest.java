package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.Backup;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.SnapshotFile;

/** Which snapshot a client gets as a backup. */
class BackupTest {
  private final FixedCluster cluster = SnapshotFixture.formed(221, SnapshotPolicy.DEFAULT);

  private Answer<Outcome<Backup>> backup(KvNode node) {
    Answer<Outcome<Backup>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 5_000 * VirtualTime.MILLI;
    node.requests().backup(new SnapshotRequest(deadline), answer);
    return answer;
  }

  private static long index(Outcome<Backup> outcome) {
    return outcome.get().file().meta().lastIncluded().index();
  }

  @Test
  void aFollowersBackupHasWhatTheLeaderHasAcknowledged() {
    SnapshotFixture.fill(cluster, 5);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    long acknowledged = cluster.await(leader.write("k=late")).get().position().index();

    assertThat(index(cluster.await(backup(follower)))).isGreaterThanOrEqualTo(acknowledged);
  }

  /** A snapshot that is being written already lacks the newest writes. */
  @Test
  void aSnapshotThatWasBegunBeforeIsTooOld() {
    SnapshotFixture.fill(cluster, 5);
    KvNode leader = cluster.leaderNow();
    leader.snapshotNanos = 500 * VirtualTime.MILLI;
    Answer<Outcome<SnapshotFile>> before = leader.snapshot(5_000);
    cluster.pass(100);
    long acknowledged = cluster.await(leader.write("k=late")).get().position().index();
    assertThat(before.isThere()).isFalse();

    Outcome<Backup> taken = cluster.await(backup(leader));

    assertThat(before.get().get().meta().lastIncluded().index()).isLessThan(acknowledged);
    assertThat(index(taken)).isGreaterThanOrEqualTo(acknowledged);
  }

  @Test
  void twoBackupsAreOpenAtATime() {
    SnapshotFixture.fill(cluster, 5);
    KvNode node = cluster.leaderNow();
    Outcome<Backup> first = cluster.await(backup(node));
    cluster.await(backup(node));

    assertThat(cluster.await(backup(node)).isRefusedFor(Reason.OVERLOADED)).isTrue();
    first.get().source().close();
    first.get().source().close();
    assertThat(cluster.await(backup(node)).isDone()).isTrue();
    assertThat(cluster.await(backup(node)).isRefusedFor(Reason.OVERLOADED)).isTrue();
  }

  @Test
  void withoutAMajorityThereIsNoBackup() {
    SnapshotFixture.fill(cluster, 5);
    KvNode node = cluster.leaderNow();
    cluster.running().stream().filter(other -> other != node).toList().forEach(KvNode::kill);

    assertThat(cluster.await(backup(node)).isDone()).isFalse();
  }
}
