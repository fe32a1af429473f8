package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongPredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.PeerMessage;
import raftkv.raft.Envelope;
import raftkv.raft.RaftMessage;

/** Contact with a leader does not make a node up to date (safety rule 2.6). */
final class LaggingMemberTest extends MemberCluster {
  private static final ReadRequest.Stale STALE = new ReadRequest.Stale(0, 0);
  private static final String CATCHING_UP = "recovering: catching up with the leader";

  @BeforeEach
  void formCluster() {
    form(3);
    write(node(1), put("old"));
    pass(200);
  }

  @Test
  void aRestartedNodeServesNothingUntilItHasCaughtUp() {
    restartBehind();

    Refusal refusal =
        refusalOf(read(node(3), STALE), Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED);
    assertThat(refusal.details()).containsEntry("waits_for", CATCHING_UP);
    assertThat(condition()).isEqualTo(CATCHING_UP);

    Answer<Outcome<Long>> waiting = read(node(3), STALE);
    pass(100);
    withhold(index -> false);
    assertThat(await(waiting).get()).isEqualTo(node(1).machine.appliedIndex());
    assertThat(condition()).isEmpty();
  }

  @Test
  void staleReadsResumeIfTheQuorumIsLostDuringTheCatchUp() {
    restartBehind();
    pass(500);

    node(1).kill();
    node(2).kill();
    pass(6_000);

    assertThat(await(read(node(3), STALE)).refusal()).isNull();
    assertThat(condition()).isEqualTo("no leader");
  }

  @Test
  void aNodeThatStartsWithoutAQuorumServesStaleReadsUntilItHearsThatItIsBehind() {
    cutOff(node(3));
    restartBehind();
    assertThat(await(read(node(3), STALE)).refusal()).isNull();

    network.heal();

    awaitCondition(node(3), CATCHING_UP);
    refusalOf(read(node(3), STALE), Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED);
  }

  @Test
  void aNodeThatFallsFarBehindIsNotReadyButStillServesStaleReads() {
    withhold(index -> true);
    write(node(1), put("new"));
    pass(2_400);
    assertThat(condition()).isEmpty();

    pass(700);
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(condition()).isEqualTo(CATCHING_UP);
    assertThat(await(read(node(3), STALE)).refusal()).isNull();

    withhold(index -> false);
    eventually(() -> node(3).status().isReady());
    assertThat(node(3).value("new")).isEqualTo("new");
  }

  @Test
  void aNodeThatReturnsFromALongPartitionIsNotReadyUntilItHasCaughtUp() {
    cutOff(node(3));
    write(node(1), put("new"));
    pass(6_000);
    withhold(index -> true);

    network.heal();

    eventually(() -> node(3).status().raft().leader() != null);
    assertThat(condition()).isEqualTo(CATCHING_UP);
  }

  /** The follower gets each entry a second or two late, so it never has the leader's newest. */
  @Test
  void aFollowerThatTrailsASteadyLoadStaysReady() {
    long first = node(1).machine.appliedIndex();
    for (int i = 1; i <= 120; i++) {
      long allowed = first + i - 15;
      withhold(index -> index > allowed);
      write(node(1), put("key " + i));
      pass(100);

      assertThat(node(3).machine.appliedIndex()).isLessThan(node(1).machine.appliedIndex());
      assertThat(condition()).as("after write %d", i).isEmpty();
    }
  }

  private String condition() {
    return node(3).status().condition().text();
  }

  private void restartBehind() {
    node(3).kill();
    write(node(1), put("new"));
    withhold(index -> true);
    node(3).start();
  }

  /** Node 3 hears the leader, but gets no entry with one of these indexes. */
  private void withhold(LongPredicate indexes) {
    network.alters =
        message ->
            message instanceof PeerMessage.Core core && core.envelope().to().equals(id(3))
                ? new PeerMessage.Core(without(indexes, core.envelope()))
                : message;
  }

  private static Envelope without(LongPredicate indexes, Envelope envelope) {
    if (!(envelope.message() instanceof RaftMessage.AppendEntries append)) {
      return envelope;
    }
    RaftMessage.AppendEntries shorter =
        new RaftMessage.AppendEntries(
            append.prev(),
            append.entries().stream().takeWhile(entry -> !indexes.test(entry.index())).toList(),
            append.leaderCommit(),
            append.round(),
            append.quorumContactAgeNanos(),
            false,
            append.latenessNanos(),
            append.offer());
    return new Envelope(envelope.from(), envelope.to(), envelope.term(), shorter);
  }
}
