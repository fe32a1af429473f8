package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.lease.Lease;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Writes without an id, whose fate the receiving node finds in its own log (safety rule 3.5). */
class UnidentifiedWriteTest {
  private static final Bytes KEY = ValueCluster.key("key");
  private static final Put PUT = new Put(null, KEY, KvValue.text("value"));
  private static final Refusal LINK_LOST = Refusal.unknown(Refusal.Cause.LINK_LOST, false);

  private final FixedCluster cluster = new FixedCluster(3, 102);
  private final KvNode leader = cluster.form();
  private final KvNode follower = cluster.otherThan(leader);

  @Test
  void aWriteThatIsProposedTwiceReturnsItsResponseBudget() {
    TxnStep deleteAll = new TxnStep.Remove(KeyRange.prefix(KEY), true);
    Txn reserves1MiB = new Txn(null, new TxnBranches(List.of(), List.of(deleteAll), List.of()));
    cluster.cutOff(leader);
    List<Answer<Outcome<Written>>> answers =
        Stream.generate(() -> write(leader, reserves1MiB)).limit(16).toList();
    KvNode next = cluster.awaitLeaderOtherThan(leader);
    answers.forEach(overwritten -> cluster.await(write(next, PUT)));
    cluster.network.failsForwards = Refusal.notReady("no link");
    cluster.network.heal();
    cluster.pass(500);

    assertThat(cluster.await(next.transfer(leader.id))).matches(Outcome::isDone);

    answers.forEach(answer -> assertThat(cluster.await(answer)).matches(Outcome::isDone));
    assertThat(cluster.await(write(leader, reserves1MiB))).matches(Outcome::isDone);
  }

  /** Safety rule 7.1. */
  @Test
  void aFencedReplicaDoesNotAnswerFromItsOwnState() {
    cluster.network.losesOffers = true;
    follower.machine.leases().add(Lease.granted(7, 60_000, 1, false));
    cluster.await("the fence", () -> follower.status().fence() != null);

    Answer<Outcome<Written>> revoke = write(follower, new RevokeLease(null, 7));
    cluster.time.pass(1);
    cluster.network.breakForwards(follower.id);

    assertThat(cluster.await(revoke))
        .matches(outcome -> outcome.isRefusedFor(Refusal.Reason.OUTCOME_UNKNOWN));
  }

  @Test
  void aForwardThatIsLostWithinOneTermIsResent() {
    cluster.network.failsForwards = LINK_LOST;
    Answer<Outcome<Written>> answer = write(follower, PUT);
    cluster.pass(250);

    cluster.network.failsForwards = null;

    assertAppliedOnce(answer);
  }

  /** The first copy is proposed, but not committed; later ones are refused, or arrive too. */
  @Test
  void aForwardWhoseReplyIsLostIsAppliedOnce() {
    cluster.running().forEach(node -> node.hang(Job.DISK));
    Answer<Outcome<Written>> answer = write(follower, PUT);
    cluster.pass(1);
    cluster.network.breakForwards(follower.id);
    cluster.network.failsForwards = Refusal.notReady("no link");
    cluster.pass(150);
    cluster.network.failsForwards = null;
    cluster.pass(250);

    cluster.running().forEach(node -> node.unhang(Job.DISK));

    assertAppliedOnce(answer);
  }

  private void assertAppliedOnce(Answer<Outcome<Written>> answer) {
    assertThat(cluster.await(answer)).matches(Outcome::isDone);
    cluster.pass(500);
    assertThat(leader.machine.get(KEY).version()).isEqualTo(1);
  }

  private Answer<Outcome<Written>> write(KvNode node, KvCommand command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = node.cluster.time.nowNanos() + 5_000 * VirtualTime.MILLI;
    WriteRequest request =
        new WriteRequest(CommandCodec.encode(command), false, WriteRequest.Routing.ANY, deadline);
    node.requests().write(request, answer);
    return answer;
  }
}
