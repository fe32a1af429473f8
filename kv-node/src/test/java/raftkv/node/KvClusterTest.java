package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;

/** Each write takes effect once despite forwarding, a new leader or a restart. */
class KvClusterTest {
  private final FixedCluster cluster = new FixedCluster(3, 101);

  KvClusterTest() {
    cluster.form();
  }

  private static Bytes key(String name) {
    return Bytes.wrap(name.getBytes(StandardCharsets.UTF_8));
  }

  private static Bytes put(String key, String value, String client, long seqNum) {
    RequestIdentity identity = RequestIdentity.of(client, seqNum);
    return CommandCodec.encode(new Put(identity, key(key), KvValue.text(value)));
  }

  private Put.Done done(Answer<Outcome<Written>> answer) {
    Outcome<Written> outcome = cluster.await(answer);
    assertThat(outcome).matches(Outcome::isDone);
    return (Put.Done) AnswerCodec.decode(outcome.get().answer());
  }

  @Test
  void hundredKeysAreOnAllReplicasWithEqualHashes() {
    for (int i = 1; i <= 100; i++) {
      done(cluster.leaderNow().command(put("key" + i, "value" + i, "client", i)));
    }
    long index = cluster.leaderNow().machine.appliedIndex();
    cluster.await(
        "all applied",
        () -> cluster.running().stream().allMatch(node -> node.machine.appliedIndex() == index));

    for (KvNode node : cluster.running()) {
      assertThat(node.machine.keyCount()).isEqualTo(100);
      assertThat(node.machine.hash()).isEqualTo(cluster.node(1).machine.hash());
      assertThat(node.machine.recomputeHash()).isEqualTo(node.machine.hash());
    }
  }

  @Test
  void duplicateAfterLeaderChangeAndRestartGetsTheFirstAnswer() {
    KvNode old = cluster.leaderNow();
    Put.Done first = done(old.command(put("a", "1", "client", 1)));
    done(old.command(put("a", "2", "other", 1)));
    old.kill();
    KvNode leader = cluster.awaitLeader();

    Put.Done again = done(leader.command(put("a", "1", "client", 1)));
    cluster.running().forEach(KvNode::kill);
    cluster.startAll();
    Put.Done afterRestart = done(cluster.awaitLeader().command(put("a", "1", "client", 1)));

    assertThat(again.deduplicated()).isTrue();
    assertThat(again.index()).isEqualTo(first.index());
    assertThat(afterRestart).isEqualTo(again);
    assertThat(cluster.leaderNow().machine.get(key("a"))).isNotNull();
    assertThat(cluster.leaderNow().machine.get(key("a")).value().text()).isEqualTo("2");
  }

  /**
   * The leader dies after it has replicated the first copy, and the forwarding node sends the write
   * again.
   */
  @Test
  void writeThatIsSentTwiceByTheForwarderIsAppliedOnce() {
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    Answer<Outcome<Written>> answer = follower.command(put("a", "1", "client", 1));
    // Forwarded, appended at the followers, not yet answered.
    cluster.time.pass(750_000);
    old.kill();

    Put.Done done = done(answer);

    assertThat(answer.get().get().otherCopyUndecided()).isTrue();
    assertThat(done.version()).isEqualTo(1);
    assertThat(done.deduplicated()).isTrue();
  }

  /**
   * Safety rule 3.5. The leader dies while it replicates the writes, at every moment of their way.
   * Each of them is answered, and a counter by transactions counts each once.
   */
  @ParameterizedTest
  @ValueSource(longs = {100_000, 300_000, 500_000, 750_000, 1_000_000, 1_300_000, 2_000_000})
  void aWriteWithoutAnIdSurvivesItsLeaderAndIsAppliedOnce(long nanos) {
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      Answer<Outcome<Written>> answer = new Answer<>();
      answers.add(answer);
      long deadline = cluster.time.nowNanos() + 5_000 * VirtualTime.MILLI;
      Bytes command = CommandCodec.encode(new Put(null, key("a"), KvValue.text("" + i)));
      follower
          .requests()
          .write(new WriteRequest(command, false, WriteRequest.Routing.ANY, deadline), answer);
    }
    cluster.time.pass(nanos);
    old.kill();

    for (Answer<Outcome<Written>> answer : answers) {
      assertThat(cluster.await(answer)).matches(Outcome::isDone);
    }
    assertThat(cluster.await(follower.read("a")).isDone()).isTrue();
    assertThat(follower.machine.get(key("a")).version()).isEqualTo(5);
  }

  /** Its sender counts it as dropped as soon as the later term has an entry, and sends it again. */
  @Test
  void aCopyThatArrivesInALaterTermIsNotProposed() {
    KvNode old = cluster.leaderNow();
    long term = old.status().raft().term();
    old.kill();
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    Bytes command = CommandCodec.encode(new Put(null, key("a"), KvValue.text("late")));
    Answer<Outcome<Written>> answer = new Answer<>();

    cluster
        .network
        .of(cluster.otherThan(leader).id)
        .forward(
            leader.id,
            new Transport.ForwardRequest(command, false, 1_000 * VirtualTime.MILLI, term),
            answer);

    assertThat(cluster.await(answer).isRefusedFor(Refusal.Reason.NOT_LEADER)).isTrue();
  }
}
