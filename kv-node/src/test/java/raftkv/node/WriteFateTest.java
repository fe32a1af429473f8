package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.RaftMessage;
import raftkv.state.lease.Lease;
import raftkv.state.model.CommandCodec;

/** The outcomes of writes in a cluster: one test for each sentence of safety rules 3.1 to 3.4. */
class WriteFateTest {
  private static final Outcome<Written> LEADERSHIP_LOST =
      Outcome.refused(Refusal.unknown(Cause.LEADERSHIP_LOST, true));

  /**
   * Safety rule 3.1: the write is refused when an entry of another term is committed at its index.
   */
  @Test
  void writeIsDroppedOnlyWhenAnotherEntryIsCommittedInItsPlace() {
    FixedCluster cluster = FixedCluster.formed(3, 21);
    KvNode old = cluster.leaderNow();
    cluster.cutOff(old);
    Answer<Outcome<Written>> lost = old.write("x=1");
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    cluster.await(leader.write("y=2"));
    assertThat(lost.isThere()).isFalse();

    cluster.network.heal();

    assertThat(cluster.await(lost)).isEqualTo(Outcome.refused(Refusal.dropped()));
    assertThat(lost.get().refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
    cluster.pass(1_000);
    cluster.running().forEach(node -> assertThat(node.commands()).containsExactly("y=2"));
  }

  /**
   * Safety rule 3.1, the counter-example: a leader overwrites S1's proposal, but commits nothing at
   * that index. If it dies, another leader that has the proposal may still commit it.
   */
  @Test
  void truncationAloneDecidesNothing() {
    FixedCluster cluster = FixedCluster.formed(3, 22);
    KvNode s1 = cluster.leaderNow();
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().message() instanceof RaftMessage.AppendEntriesReply;
    cluster.cutOff(s1);
    long term = s1.status().raft().term();
    Answer<Outcome<Written>> x = s1.write("x=1");
    cluster.pass(1);
    int index = (int) s1.status().raft().lastIndex();
    KvNode s3 = cluster.awaitLeaderOtherThan(s1);
    cluster.network.heal();
    cluster.await(
        "S1's text is cut", () -> s1.storedLog().entries().toList().get(index - 1).term() > term);

    assertThat(s3.status().raft().commitIndex()).isLessThan(index);
    assertThat(x.isThere()).isFalse();
    assertThat(cluster.await(x)).isEqualTo(LEADERSHIP_LOST);
  }

  /** Safety rule 3.2: the entry is often committed soon after the leader has stepped down. */
  @Test
  void writeOfDeposedLeaderIsAnsweredExactlyWhenItsEntryCommitsLater() {
    FixedCluster cluster = FixedCluster.formed(3, 23);
    KvNode old = cluster.leaderNow();
    // The entry reaches the followers, but their acks are lost.
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(old.id)
                && core.envelope().message() instanceof RaftMessage.AppendEntriesReply;
    Answer<Outcome<Written>> answer = old.write("x=1");

    cluster.await("the old leader steps down", () -> cluster.leader() != old);
    assertThat(answer.isThere()).isFalse();
    cluster.network.loses = (from, message) -> false;

    assertThat(cluster.await(answer)).matches(Outcome::isDone);
  }

  /** Safety rule 3.2: the write waits for at most two election timeouts. */
  @Test
  void writeOfDeposedLeaderIsUnknownAfterTwoElectionTimeouts() {
    FixedCluster cluster = FixedCluster.formed(3, 24);
    KvNode old = cluster.leaderNow();
    cluster.cutOff(old);
    Answer<Outcome<Written>> answer = old.write("x=1", true, Routing.ANY, 10_000);
    cluster.await("the old leader steps down", () -> old.status().raft().leader() == null);
    long steppedDown = cluster.time.nowNanos();

    assertThat(cluster.await(answer)).isEqualTo(LEADERSHIP_LOST);
    long waited = (cluster.time.nowNanos() - steppedDown) / VirtualTime.MILLI;
    assertThat(waited).isBetween(500L, 620L);
  }

  /** Safety rule 3.2: the write waits at most until its deadline. */
  @Test
  void writeOfDeposedLeaderIsUnknownAtItsDeadlineIfThatIsSooner() {
    FixedCluster cluster = FixedCluster.formed(3, 25);
    KvNode old = cluster.leaderNow();
    cluster.cutOff(old);
    long began = cluster.time.nowNanos();
    Answer<Outcome<Written>> answer = old.write("x=1", true, Routing.ANY, 350);

    assertThat(cluster.await(answer))
        .isEqualTo(Outcome.refused(Refusal.unknown(Cause.DEADLINE, true)));
    assertThat((cluster.time.nowNanos() - began) / VirtualTime.MILLI).isEqualTo(350);
  }

  /** Safety rule 3.2: a request that was not proposed yet is routed again. */
  @Test
  void writeWithoutLeaderWaitsForTheElectionAndIsDone() {
    FixedCluster cluster = FixedCluster.formed(3, 26);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    old.kill();

    Answer<Outcome<Written>> answer = follower.write("x=1", false, Routing.ANY, 5_000);

    assertThat(cluster.await(answer)).matches(Outcome::isDone);
  }

  @Test
  void writeWithoutALeaderIsCertainlyNotApplied() {
    FixedCluster cluster = FixedCluster.formed(3, 27);
    KvNode lonely = cluster.otherThan(cluster.leaderNow());
    cluster.cutOff(lonely);
    cluster.pass(1_000);

    Answer<Outcome<Written>> answer = lonely.write("x=1", true, Routing.ANY, 700);

    assertThat(cluster.await(answer)).isEqualTo(Outcome.refused(Refusal.noLeader()));
    cluster.network.heal();
    cluster.pass(2_000);
    cluster.running().forEach(node -> assertThat(node.commands()).isEmpty());
  }

  /** Safety rule 3.2: a planned transfer of leadership loses no answer. */
  @Test
  void plannedHandoverLeavesNoOutcomeUnknown() {
    FixedCluster cluster = FixedCluster.formed(3, 28);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      answers.add(old.write("a" + i + "=1", false, Routing.ANY, 5_000));
      answers.add(follower.write("b" + i + "=1", false, Routing.ANY, 5_000));
      if (i == 100) {
        old.transfer(null);
      }
      cluster.pass(1);
    }

    for (Answer<Outcome<Written>> answer : answers) {
      assertThat(cluster.await(answer)).matches(Outcome::isDone);
    }
    SnapshotFixture.awaitEqual(cluster);
    assertThat(cluster.leaderNow()).isNotSameAs(old);
    assertThat(cluster.leaderNow().commands()).hasSize(400).doesNotHaveDuplicates();
  }

  /** Safety rule 3.3. A fenced follower cannot learn the outcome from its own state. */
  @Test
  void forwardedWriteWithoutIdIsUnknownWhenTheLeaderDies() {
    FixedCluster cluster = FixedCluster.formed(3, 29);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    cluster.network.losesOffers = true;
    follower.machine.leases().add(Lease.granted(7, 60_000, 1, false));
    cluster.await("the fence", () -> follower.status().fence() != null);
    old.hang(Job.DISK);
    Answer<Outcome<Written>> answer = follower.write("x=1", false, Routing.ANY, 5_000);
    cluster.time.pass(400_000);
    old.kill();

    assertThat(cluster.await(answer))
        .isEqualTo(Outcome.refused(Refusal.unknown(Cause.LINK_LOST, false)));
  }

  /** Safety rule 3.3: a write with an id is sent again, and APPLIED is then true of all copies. */
  @Test
  void forwardedWriteWithIdIsSentAgainWhenTheLeaderDies() {
    FixedCluster cluster = FixedCluster.formed(3, 29);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    old.hang(Job.DISK);
    Answer<Outcome<Written>> answer = follower.write("x=1", true, Routing.ANY, 5_000);
    cluster.time.pass(400_000);
    old.kill();

    Outcome<Written> outcome = cluster.await(answer);

    assertThat(outcome).matches(Outcome::isDone);
    assertThat(outcome.get().otherCopyUndecided()).isTrue();
  }

  /** Safety rule 3.3: the first copy may be applied although the second was not. */
  @Test
  void notAppliedIsUnknownWhileAnotherCopyIsUndecided() {
    FixedCluster cluster = FixedCluster.formed(3, 30);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    KvNode third = cluster.otherThan(old, follower);
    Answer<Outcome<Written>> answer = follower.write("x=1", true, Routing.ANY, 1_000);
    cluster.time.pass(400_000);
    old.kill();
    third.kill();

    assertThat(cluster.await(answer))
        .isEqualTo(Outcome.refused(Refusal.unknown(Cause.LINK_LOST, true)));
  }

  /** Safety rule 3.3: after NOT_LEADER even a write without an id may be sent again. */
  @Test
  void forwardedWriteWithoutIdIsRoutedAgainAfterNotLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 31);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    // The follower receives no messages, so it still forwards to the old leader.
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core && core.envelope().to().equals(follower.id);
    old.transfer(cluster.otherThan(old, follower).id);
    cluster.time.passUntil(() -> !old.id.equals(old.status().raft().leader()), 100_000_000);
    assertThat(follower.status().raft().leader()).isEqualTo(old.id);
    Answer<Outcome<Written>> answer = follower.write("x=1", false, Routing.ANY, 5_000);
    cluster.pass(10);
    cluster.network.loses = (from, message) -> false;

    assertThat(cluster.await(answer)).matches(Outcome::isDone);
  }

  /**
   * The leader limits the forwarded writes of each node. Further writes wait on this node and keep
   * their order.
   */
  @Test
  void forwardedWritesAboveTheLimitWaitAndSucceed() {
    FixedCluster cluster = FixedCluster.formed(3, 35);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    List<Answer<Outcome<Written>>> answers = writeMany(follower, 5_000);

    answers.forEach(answer -> assertThat(cluster.await(answer)).matches(Outcome::isDone));

    List<String> expected = new ArrayList<>();
    for (int i = 0; i < answers.size(); i++) {
      expected.add("k" + i + "=1");
    }
    SnapshotFixture.awaitEqual(cluster);
    assertThat(cluster.leaderNow().commands()).isEqualTo(expected);
  }

  /** A write that was never sent was certainly not applied. */
  @Test
  void forwardedWritesThatAreNeverSentAreRefusedAsOverloaded() {
    FixedCluster cluster = FixedCluster.formed(3, 36);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.running().forEach(node -> node.hang(Job.DISK));
    List<Answer<Outcome<Written>>> answers = writeMany(follower, 110);

    answers.forEach(cluster::await);

    List<Outcome<Written>> sent = outcomes(answers.subList(0, Transport.MAX_FORWARDS));
    assertThat(sent).allMatch(outcome -> outcome.refusal().fate() == Refusal.Fate.UNKNOWN);
    List<Outcome<Written>> waited =
        outcomes(answers.subList(Transport.MAX_FORWARDS, answers.size()));
    assertThat(waited).allMatch(outcome -> outcome.isRefusedFor(Reason.OVERLOADED));
  }

  /** Writes under way to an unreachable leader do not count towards the limit of the next one. */
  @Test
  void forwardedWritesDoNotWaitForTheFormerLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 37);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    cluster.cutOff(old);
    // The follower must not win the election: a leader forwards nothing.
    cluster.network.loses =
        (from, message) ->
            from.equals(follower.id)
                && message instanceof PeerMessage.Core core
                && core.envelope().message() instanceof RaftMessage.RequestVote;
    List<Answer<Outcome<Written>>> answers = writeMany(follower, 9_000);
    assertThat(cluster.awaitLeaderOtherThan(old)).isNotEqualTo(follower);

    cluster.pass(1_000);

    List<Answer<Outcome<Written>>> waited = answers.subList(Transport.MAX_FORWARDS, answers.size());
    assertThat(waited).allMatch(Answer::isThere);
    assertThat(outcomes(waited)).allMatch(Outcome::isDone);
  }

  /** The waiting writes must fit into memory, even if all values have the largest size. */
  @Test
  void refusesWritesAtOnceAboveTheLimitOfWaitingBytes() {
    FixedCluster cluster = new FixedCluster(3, 38);
    cluster.segmentsOf(2 << 20);
    KvNode follower = cluster.otherThan(cluster.form());
    cluster.running().forEach(node -> node.hang(Job.DISK));
    int overhead = TextCommands.encode("k=v", null).length() - 1;
    String megabyte = "k=" + "v".repeat((1 << 20) - overhead);
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      answers.add(follower.write(megabyte, false, Routing.ANY, 900));
      cluster.time.pass(1);
    }

    // 16 MiB are under way, 32 MiB wait.
    assertThat(answers.subList(0, 48)).noneMatch(Answer::isThere);
    assertThat(outcomes(answers.subList(48, 60)))
        .allMatch(outcome -> outcome.isRefusedFor(Reason.OVERLOADED));
  }

  private static List<Answer<Outcome<Written>>> writeMany(KvNode node, long millis) {
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int i = 0; i < 2 * Transport.MAX_FORWARDS + 50; i++) {
      answers.add(node.write("k" + i + "=1", true, Routing.ANY, millis));
    }
    return answers;
  }

  private static List<Outcome<Written>> outcomes(List<Answer<Outcome<Written>>> answers) {
    return answers.stream().map(Answer::get).toList();
  }

  /** Another copy shortly before the deadline would turn "certainly not applied" into "unknown". */
  @Test
  void refusedForwardIsNotTriedAgainOnTheDeadline() {
    FixedCluster cluster = FixedCluster.formed(3, 34);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core && core.envelope().to().equals(follower.id);
    old.transfer(cluster.otherThan(old, follower).id);
    cluster.time.passUntil(() -> !old.id.equals(old.status().raft().leader()), 100_000_000);
    cluster.network.latencyNanos = 1_500_000;
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int millis = 25; millis < 90; millis++) {
      answers.add(follower.write("x=" + millis, true, Routing.ANY, millis));
    }

    for (Answer<Outcome<Written>> answer : answers) {
      assertThat(cluster.await(answer)).isEqualTo(Outcome.refused(Refusal.timedOut()));
    }
  }

  /** Safety rule 3.4: a forwarded write has an earlier deadline than its caller. */
  @Test
  void forwarderAsksForLessTimeThanItHas() {
    assertThat(RequestDeadline.shortened(1_000_000_000)).isEqualTo(950_000_000);
    assertThat(RequestDeadline.shortened(100_000_000)).isEqualTo(90_000_000);
    assertThat(RequestDeadline.shortened(-5)).isZero();
    assertThat(RequestDeadline.answerBy(7, 100_000_000_000L)).isEqualTo(7 + 59_950_000_000L);
  }

  @Test
  void commandThatTheStateMachineRejectsIsNeverProposed() {
    FixedCluster cluster = FixedCluster.formed(3, 32);
    KvNode leader = cluster.leaderNow();
    long last = leader.status().raft().lastIndex();

    Bytes nonsense = Bytes.wrap(new byte[] {CommandCodec.FORMAT, Byte.MAX_VALUE, 0});
    Outcome<Written> here = cluster.await(leader.command(nonsense));
    Outcome<Written> there = cluster.await(cluster.otherThan(leader).command(nonsense));

    assertThat(here.refusal()).isNotNull().isEqualTo(leader.machine.examine(nonsense).refusal());
    assertThat(there).isEqualTo(here);
    assertThat(leader.status().raft().lastIndex()).isEqualTo(last);
  }

  /** Safety rule 4.7: a refused write does not influence its retry. */
  @Test
  void refusedWriteCanSucceedLater() {
    FixedCluster cluster = FixedCluster.formed(3, 33);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    cluster.await(follower.write("x=1", true, Routing.LEADER_ONLY, 1_000));

    assertThat(cluster.await(follower.write("x=1"))).matches(Outcome::isDone);
  }
}
