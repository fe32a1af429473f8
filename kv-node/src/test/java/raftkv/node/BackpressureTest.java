package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Writes that reach a leader whose checkpoint keeps too many replaced entries alive (ADR 53). */
class BackpressureTest {
  /** A sixteenth of it may be held. */
  private static final long HEAP_BYTES = 1_600_000;

  private static final Outcome<Written> OVERLOADED =
      Outcome.refused(Refusal.overloaded("log behind the last snapshot"));

  private FixedCluster cluster;
  private KvNode leader;

  @BeforeEach
  void fallBehind() {
    fallBehind(HEAP_BYTES);
  }

  private void fallBehind(long heapBytes) {
    cluster = SnapshotFixture.halfFull(214, heapBytes);
    leader = cluster.leaderNow();
    SnapshotFixture.hangInCheckpoint(cluster, leader);
    assertThat(SnapshotFixture.overwriteUntilRefused(cluster)).isEqualTo(OVERLOADED);
  }

  @Test
  void writesWaitAndAreAppliedInArrivalOrder() {
    fallBehind(2 * HEAP_BYTES); // so that their sessions do not fill the store
    List<String> commands = IntStream.range(0, 1_500).mapToObj(i -> "k=" + i).toList();
    List<Answer<Outcome<Written>>> answers = commands.stream().map(leader::write).toList();
    Answer<Outcome<Written>> forwarded = cluster.otherThan(leader).write("k=last");
    cluster.pass(500);
    assertThat(answers).noneMatch(Answer::isThere);

    leader.unhang(Job.SNAPSHOT);

    assertThat(cluster.await(forwarded)).matches(Outcome::isDone);
    assertThat(answers).allMatch(answer -> cluster.await(answer).isDone());
    SnapshotFixture.awaitEqual(cluster);
    assertThat(leader.commands()).containsSequence(commands).endsWith("k=last");
  }

  @Test
  void keysThatOnlyACheckpointInProgressHoldsStillCount() {
    FixedCluster other = SnapshotFixture.halfFull(215, HEAP_BYTES);
    KvNode node = other.leaderNow();
    SnapshotFixture.hangInCheckpoint(other, node);
    TxnStep deleteAll = new TxnStep.Remove(KeyRange.prefix(Bytes.EMPTY), false);
    other.await(
        node.submit(new Txn(null, new TxnBranches(List.of(), List.of(deleteAll), List.of()))));
    other.await(node.write("k=1"));
    other.await(node.submit(new Compact(null, node.machine.appliedIndex())));
    other.await("the heap shrinks", () -> node.machine.heapBytes() < HEAP_BYTES / 8);

    assertThat(SnapshotFixture.overwriteUntilRefused(other)).isEqualTo(OVERLOADED);
    assertThat(node.machine.heapBytes()).isLessThan(HEAP_BYTES / 3);
  }

  @Test
  void aWriteThatExpiresIsNeverAppliedAndFreesItsMemory() {
    String large = "x".repeat(60_000);
    Answer<Outcome<Written>> patient = leader.write("patient=1");
    assertThat(cluster.await(leader.write("expired=" + large, true, Routing.ANY, 100)))
        .isEqualTo(OVERLOADED);
    Answer<Outcome<Written>> next = leader.write("next=" + large);
    cluster.pass(1);

    leader.unhang(Job.SNAPSHOT);

    assertThat(cluster.await(patient)).matches(Outcome::isDone);
    assertThat(cluster.await(next)).matches(Outcome::isDone);
    assertThat(leader.value("expired")).isNull();
  }

  @Test
  void largeWritesAboveTheLimitAreRejectedWhileSmallOnesStillWait() {
    String half = "k=" + "x".repeat(49_900);
    List<Answer<Outcome<Written>>> fitting = List.of(leader.write(half), leader.write(half));
    Answer<Outcome<Written>> excess = leader.write(half);
    Answer<Outcome<Written>> small = leader.write("small=1");
    cluster.pass(1);

    assertThat(fitting).noneMatch(Answer::isThere);
    assertThat(excess.get()).isEqualTo(OVERLOADED);
    assertThat(small.isThere()).isFalse();
  }

  @Tag("long")
  @Test
  void heldWritesDoNotCrowdOutReads() {
    fallBehind(10 * HEAP_BYTES); // so that their number is the limit, not their size
    for (int i = 0; i < 17_000; i++) {
      leader.write("k=1");
      cluster.time.pass(1);
    }

    assertThat(leader.status().waitingRequests()).isEqualTo(8_192);
    assertThat(cluster.await(leader.read("k"))).matches(Outcome::isDone);
  }

  @Test
  void heldWritesGoToTheNextLeader() {
    Answer<Outcome<Written>> answer = leader.write("k=1", false, Routing.ANY, 5_000);
    cluster.pass(1);

    cluster.await(leader.transfer(null));

    assertThat(cluster.await(answer)).matches(Outcome::isDone);
  }

  @Test
  void heldWritesAreAnsweredWhenTheNodeStops() {
    Answer<Outcome<Written>> answer = leader.write("k=1");
    cluster.pass(1);
    cluster.cutOff(leader);

    leader.stop(() -> {});

    assertThat(cluster.await(answer)).isEqualTo(Outcome.refused(Refusal.notReady("stopping")));
  }
}
