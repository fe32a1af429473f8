package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** What a node measures about itself, and when its client port is open (safety rule 2.6). */
final class ReadinessTest extends MemberCluster {
  private boolean shedsWithoutLeader;

  @Override
  KvNode create(int value) {
    KvNode node = super.create(value);
    node.clientPort = new MemoryPlatform.Port(shedsWithoutLeader);
    return node;
  }

  private void formReady() {
    form(3);
    eventually(() -> running().allMatch(node -> node.status().isReady()));
  }

  private boolean isOpen(int id) {
    return node(id).clientPort.isOpen();
  }

  private long millisUntil(BooleanSupplier holds) {
    long millis = 0;
    for (; !holds.getAsBoolean() && millis < 60_000; millis += 10) {
      pass(10);
    }
    return millis;
  }

  private int closings() {
    return running().mapToInt(node -> node.clientPort.closings).sum();
  }

  /** Hangs the disks, and gives them a write. */
  private void hang(int... ids) {
    for (int id : ids) {
      node(id).hang(Job.DISK);
    }
    leader().write("x=1");
  }

  private static boolean carriesEntries(PeerMessage message, NodeId to) {
    return message instanceof PeerMessage.Core core
        && core.envelope().to().equals(to)
        && core.envelope().message() instanceof RaftMessage.AppendEntries append
        && !append.entries().isEmpty();
  }

  @Test
  void aNodeWhoseMessagesAreLostTurnsUnreadyAndClosesUntilItHasServedForTwoSeconds() {
    formReady();
    network.loses = (from, message) -> from.equals(id(3));

    assertThat(millisUntil(() -> !node(3).status().isReady())).isBetween(2_500L, 3_010L);
    assertThat(node(3).status().condition().text()).isEqualTo("reads time out");
    assertThat(millisUntil(() -> !isOpen(3))).isBetween(1_000L, 1_100L);

    network.loses = (from, message) -> false;
    awaitCondition(node(3), "client port is closed");
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(millisUntil(() -> node(3).status().isReady())).isBetween(1_900L, 2_100L);
  }

  @Test
  void aWriteThatOnlyWaitsForItsLocalApplyIsAnsweredWhenThePortCloses() {
    formReady();
    network.loses = (from, message) -> carriesEntries(message, id(3));
    Answer<KvAnswer> response = new Answer<>();
    node(3)
        .layer()
        .service()
        .write(
            new Put(null, ValueCluster.key("k"), KvValue.text("v")),
            WriteRequest.Routing.ANY,
            KvService.Acknowledge.APPLIED_HERE,
            time.nowNanos() + 30_000 * VirtualTime.MILLI,
            new Callbacks<>(
                response, refusal -> fail(refusal.sentence()), failure -> fail(failure)),
            any -> any);

    assertThat(millisUntil(response::isThere)).isBetween(3_500L, 4_600L);
    assertThat(isOpen(3)).isFalse();
  }

  @Tag("long")
  @Test
  void anElectionMakesNoNodeUnready() {
    formReady();
    node(1).kill();

    assertThat(millisUntil(() -> !node(2).status().isReady() || !node(3).status().isReady()))
        .isEqualTo(60_000);
  }

  @Test
  void aStallOfAllVotersClosesNothingAlthoughAReplicaIsReady() {
    formReady();
    KvNode replica = joinAsReplica(4);
    hang(1, 2, 3);

    pass(20_000);

    assertThat(replica.status().isReady()).isTrue();
    assertThat(List.of(1, 2, 3)).noneMatch(id -> node(id).status().isReady());
    assertThat(closings()).isZero();
  }

  @Test
  void theLeaderSpeaksForAReadyFollower() {
    formReady();
    hang(2);
    node(1).clientPort.request(false);

    assertThat(millisUntil(() -> !isOpen(2))).isBetween(4_000L, 4_200L);
  }

  @Test
  void closedPortsReopenWithoutServingWhenNoOtherVoterIsReady() {
    formReady();
    hang(2, 3);
    eventually(() -> !isOpen(2) && !isOpen(3));

    node(1).kill();

    assertThat(millisUntil(() -> isOpen(2) && isOpen(3))).isBetween(3_900L, 4_600L);
  }

  @Test
  void aRecoveredNodeReopensAtOnceWhenNoOtherVoterIsReady() {
    formReady();
    hang(2, 3);
    eventually(() -> !isOpen(2) && !isOpen(3));
    hang(1);
    pass(3_200);

    node(2).unhang(Job.DISK);
    node(3).unhang(Job.DISK);

    assertThat(millisUntil(() -> isOpen(2) || isOpen(3))).isLessThan(700);
  }

  @Test
  void peersOfAnEarlierReleaseMakeNoPortClose() {
    formReady();
    network.alters =
        message ->
            message instanceof PeerMessage.Core core
                ? new PeerMessage.Core(core.envelope())
                : message;
    hang(3);

    pass(20_000);

    assertThat(node(3).status().isReady()).isFalse();
    assertThat(closings()).isZero();
  }

  @Tag("long")
  @Test
  void aNodeThatIsCutOffStaysOpenButOneThatRestartsThereDoesNotOpen() {
    formReady();
    cutOff(node(3));
    pass(120_000);
    assertThat(node(3).status().isReady()).isFalse();
    assertThat(closings()).isZero();

    node(3).restart();
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);

    network.heal();
    assertThat(millisUntil(() -> isOpen(3))).isLessThan(1_000);
  }

  @Test
  void withTheOptionANodeThatIsCutOffClosesUntilItReturns() {
    shedsWithoutLeader = true;
    formReady();
    cutOff(node(3));

    assertThat(millisUntil(() -> !isOpen(3))).isBetween(3_500L, 4_400L);
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);

    network.heal();
    assertThat(millisUntil(() -> isOpen(3))).isLessThan(3_000);
  }

  @Test
  void aRemovedNodeClosesForGood() {
    formReady();
    change(node(1), new MemberRequest.Remove(id(3)));

    assertThat(millisUntil(() -> !isOpen(3))).isLessThan(2_000);
    assertThat(millisUntil(() -> isOpen(3))).isEqualTo(60_000);
  }

  @Test
  void aPortThatAnotherProgramHasTakenKeepsTheNodeUnready() {
    formReady();
    node(3).clientPort.request(false);

    assertThat(node(3).status().isReady()).isFalse();
    assertThat(node(3).status().condition().text()).isEqualTo("client port is closed");
  }
}
