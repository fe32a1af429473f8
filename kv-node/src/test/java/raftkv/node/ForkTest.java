package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.ExitCode;
import raftkv.errors.Outcome;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeView;
import raftkv.storage.ForkMarker;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

/**
 * One node has the only copy of acknowledged writes, because the other one that had them was rolled
 * back. No repair may overwrite it (safety rule 5.12).
 */
class ForkTest {
  private static final int ONLY_WRITES = 20;

  private final FixedCluster cluster = new FixedCluster(3, 5);
  private KvNode keeper;
  private List<LogEntry> onlyCopy;

  /**
   * Leaves the keeper down, and the other two with a leader.
   *
   * @param reusesTerm whether both sides of the fork have the same term
   */
  private void fork(boolean reusesTerm) {
    cluster.retainedLogBytes = 0;
    cluster.segmentsOf(16 << 10);
    keeper = cluster.form();
    SnapshotFixture.fill(cluster, 3);
    cluster.pass(300);
    KvNode absent = cluster.otherThan(keeper);
    KvNode reverted = cluster.otherThan(keeper, absent);
    absent.kill();
    MemoryDisk oldCopy = reverted.disk.afterPowerCut(PowerCutOutcome.none());
    if (reusesTerm) {
      keeper.restart();
      cluster.awaitLeader();
    }
    for (int i = 0; i < ONLY_WRITES; i++) {
      assertThat(cluster.await(keeper.write("only" + i + "=1"))).matches(Outcome::isDone);
    }
    cluster.pass(300);
    long term = keeper.status().raft().term();
    keeper.kill();
    reverted.kill();
    onlyCopy = keeper.storedLog().entries().toList();
    reverted.disk = oldCopy;
    reverted.start();
    absent.start();
    assertThat(cluster.awaitLeader().status().raft().term() == term).isEqualTo(reusesTerm);
  }

  /** Writes that many keys, and drops the log up to the previous checkpoint, or else all of it. */
  private void writeAndCompact(int writes) {
    long previous = cluster.leaderNow().probe.snapshotIndex();
    SnapshotFixture.fill(cluster, writes);
    cluster.pass(100);
    cluster.running().forEach(KvNode::checkpoint);
    cluster.pass(300);
    NodeView leader = cluster.leaderNow().status().raft();
    assertThat(leader.firstIndex()).isGreaterThan(previous > 0 ? previous : leader.lastIndex());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 40})
  void aLeadersEntriesDoNotReplaceCommittedOnes(int writes) {
    fork(false);
    SnapshotFixture.fill(cluster, writes);

    assertKeeperStops("this node has committed entry");
    assertThat(keeper.storedLog().entries().toList()).isEqualTo(onlyCopy);
  }

  /** The leader's log begins in the middle of the keeper's writes, or after them. */
  @ParameterizedTest
  @ValueSource(ints = {10, 40})
  void aSnapshotDoesNotReplaceThem(int writes) {
    fork(false);
    writeAndCompact(writes);
    SnapshotFixture.fill(cluster, 30);

    assertKeeperStops("this node has committed entry");
    assertThat(keeper.storedLog().entries().toList()).isEqualTo(onlyCopy);
  }

  @Test
  void aSnapshotOfALaterLeaderDoesNotEither() {
    fork(false);
    writeAndCompact(40);
    KvNode old = cluster.leaderNow();
    cluster.await(old.transfer(null));
    cluster.awaitLeaderOtherThan(old);
    writeAndCompact(10);
    writeAndCompact(1);

    assertKeeperStops("this node has committed entry");
  }

  /** The offer may arrive before the keeper has applied its own log. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSnapshotOfAReusedTermDoesNotEither(boolean replaysSlowly) {
    fork(true);
    writeAndCompact(40);
    keeper.logReadNanos = replaysSlowly ? 400 * VirtualTime.MILLI : 0;

    assertKeeperStops("have different entries");
    assertThat(keeper.storedLog().entries().toList()).isEqualTo(onlyCopy);
  }

  /** All positions match, so only the state hash differs. The leader has all or half the log. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFencedStateIsNotReplacedIfTheLogsDiffer(boolean compacted) {
    fork(true);
    if (compacted) {
      writeAndCompact(ONLY_WRITES / 2);
    }
    SnapshotFixture.fill(cluster, 200);

    assertKeeperStops("have different entries");
    assertThat(keeper.storedFence()).isNotNull();
    assertThat(keeper.storedLog().entries().toList()).containsAll(onlyCopy);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDamagedLogIsNotRepairedFromTheOtherHistory(boolean compacted) {
    fork(false);
    SnapshotFixture.fill(cluster, 40);
    if (compacted) {
      writeAndCompact(1);
    }
    keeper.corruptEntry(onlyCopy.size() - ONLY_WRITES / 2);
    Map<String, Bytes> before = segments();

    assertKeeperStops(compacted ? "this node has committed entry" : "no other member's log");
    assertThat(segments()).isEqualTo(before);
  }

  /** The leader cannot explain what the keeper has, and ends. The keeper may then be elected. */
  @Test
  void aShorterLogOfAReusedTermEndsInTheSameWay() {
    fork(true);
    SnapshotFixture.fill(cluster, 5);
    KvNode leader = cluster.leaderNow();

    keeper.start();
    cluster.await("the leader's exit", () -> !leader.failures.isEmpty());
    assertThat(leader.failures.get(0).sentence()).contains("older copies of their data");
    leader.restart();
    cluster.until(() -> !keeper.failures.isEmpty());

    assertThat(keeper.failures.get(0).exitCode()).isEqualTo(ExitCode.FORKED);
    assertThat(keeper.storedLog().entries().toList()).containsAll(onlyCopy);
  }

  @Test
  void theKeeperRejoinsWithAnEmptyDirectory() {
    fork(false);
    assertKeeperStops("this node has committed entry");

    keeper.wipe();
    keeper.start();

    cluster.await("it votes again", () -> keeper.status().raft().counts());
    SnapshotFixture.awaitEqual(cluster);
  }

  private void assertKeeperStops(String evidence) {
    keeper.start();
    cluster.await("the keeper's exit", () -> !keeper.failures.isEmpty());
    keeper.kill();

    assertThat(cluster.failures).isEqualTo(keeper.failures).hasSize(1);
    assertThat(keeper.failures.get(0).exitCode()).isEqualTo(ExitCode.FORKED);
    assertThat(keeper.failures.get(0).sentence()).contains(evidence);
    assertThat(keeper.files(".snap")).isEmpty();
    assertThat(cluster.leaderNow().status().raft().peers())
        .as("the keeper is not taken for an old copy")
        .filteredOn(peer -> peer.node().equals(keeper.id))
        .noneMatch(peer -> peer.obstacle() != null);
    assertThat(cluster.await(cluster.leaderNow().write("later=1"))).matches(Outcome::isDone);

    assertThatThrownBy(keeper::start)
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.FORKED))
        .hasMessageContaining(ForkMarker.NAME);
    keeper.kill();
  }

  private Map<String, Bytes> segments() {
    Map<String, Bytes> contents = new TreeMap<>();
    for (String name : keeper.files(".wal")) {
      contents.put(name, Bytes.wrap(keeper.disk.contents(name)));
    }
    return contents;
  }
}
