package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.Written;
import raftkv.state.model.RequestIdentity;

/** Writes that reach a leader whose snapshot is overdue (ADR 53). */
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
    SnapshotPolicy policy =
        new SnapshotPolicy(
            1_000,
            1_000,
            2_000,
            1 << 30,
            heapBytes,
            8,
            500_000_000,
            100_000_000,
            new SnapshotPolicy.Checkpoints(1_000, 2));
    cluster = SnapshotFixture.formed(214, policy, 128 << 10);
    leader = cluster.leaderNow();
    leader.rejectSnapshots();
    cluster.await(leader.write("k=" + "x".repeat(2_000)));
  }

  @Test
  void writesWaitAndAreAppliedInArrivalOrder() {
    List<String> commands = IntStream.range(0, 1_500).mapToObj(i -> "k=" + i).toList();
    List<Answer<Outcome<Written>>> answers = commands.stream().map(leader::write).toList();
    Answer<Outcome<Written>> forwarded = cluster.otherThan(leader).write("k=last");
    cluster.pass(500);
    assertThat(answers).noneMatch(Answer::isThere);

    leader.acceptSnapshots();

    assertThat(cluster.await(forwarded)).matches(Outcome::isDone);
    assertThat(answers).allMatch(answer -> answer.get().isDone());
    assertThat(leader.commands()).containsSequence(commands).endsWith("k=last");
  }

  @Test
  void valuesThatOnlyASnapshotInProgressHoldsStillCount() {
    FixedCluster large =
        SnapshotFixture.formed(
            215,
            new SnapshotPolicy(
                900_000,
                900_000,
                2_000_000,
                1 << 30,
                4_000_000,
                1,
                500_000_000,
                100_000_000,
                new SnapshotPolicy.Checkpoints(900_000, 2)),
            512 << 10);
    KvNode node = large.leaderNow();
    node.snapshotNanos = 1_000_000_000;
    for (int i = 0; i < 8; i++) {
      large.await(node.write("k" + i + "=" + "x".repeat(100_000)));
    }
    for (int i = 0; i < 8; i++) {
      large.await(node.write("k" + i + "=", false, Routing.ANY, 5_000));
    }
    large.await(node.write("new=" + "x".repeat(150_000)));
    large.await(node.write("new=" + "x".repeat(300_000)));
    assertThat(node.probe.taken).isZero();

    assertThat(large.await(node.write("late=1", true, Routing.ANY, 100))).isEqualTo(OVERLOADED);
  }

  @Test
  void aWriteThatExpiresIsNeverAppliedAndFreesItsMemory() {
    String large = "x".repeat(60_000);
    Answer<Outcome<Written>> patient = leader.write("patient=1");
    assertThat(cluster.await(leader.write("expired=" + large, true, Routing.ANY, 100)))
        .isEqualTo(OVERLOADED);
    Answer<Outcome<Written>> next = leader.write("next=" + large);
    cluster.pass(1);

    leader.acceptSnapshots();

    assertThat(cluster.await(patient)).matches(Outcome::isDone);
    assertThat(cluster.await(next)).matches(Outcome::isDone);
    assertThat(leader.value("expired")).isNull();
  }

  @Test
  void largeWritesAboveTheLimitAreRejectedWhileSmallOnesStillWait() {
    String half =
        "k="
            + "x"
                .repeat(
                    50_000 - TextCommands.encode("k=x", RequestIdentity.of("c0", 1)).length() + 1);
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
