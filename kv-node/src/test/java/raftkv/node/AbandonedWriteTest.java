package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** A write whose caller goes away, in each place where it can wait inside a node (ADR 86). */
final class AbandonedWriteTest extends ValueCluster {
  private static final Refusal LINK_LOST = Refusal.unknown(Refusal.Cause.LINK_LOST, false);

  /** Reserves 1 MiB for its response, of the leader's 16. */
  private static final TxnStep TAKE_RANGE = new TxnStep.Remove(KeyRange.prefix(key("x")), true);

  private static final TxnStep PUT_OWNER = TxnStep.Store.of(key("owner"), KvValue.text("old"));

  private boolean gone;

  @BeforeEach
  void startNodes() {
    start();
  }

  @Test
  void inTheInbox() {
    var old = sendAbandonable(leader, PUT_OWNER);

    gone = true;

    assertDropped(old, Refusal.abandoned());
  }

  @Test
  void whileThereIsNoLeader() {
    leader.kill();
    third.kill();
    pass(2_000);
    var old = sendAbandonable(second, PUT_OWNER);
    pass(100);

    gone = true;
    leader.start();
    third.start();

    assertDropped(old, Refusal.abandoned());
  }

  @Test
  void whileItWaitsForAForwardingSlot() {
    hangDisksBehind(Transport.MAX_FORWARDS, second, TxnStep.Store.of(key("k"), KvValue.text("")));
    var old = sendAbandonable(second, PUT_OWNER);
    pass(10);

    gone = true;
    // If the write were forwarded now, this would be its refusal.
    network.failsForwards = Refusal.diskFull();
    nodes.forEach(node -> node.unhang(Job.DISK));

    assertDropped(old, Refusal.abandoned());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whileTheLeaderHoldsIt(boolean forwarded) {
    hangDisksBehind(16, leader, TAKE_RANGE);
    var old = sendAbandonable(forwarded ? second : leader, TAKE_RANGE, PUT_OWNER);
    pass(10);

    gone = true;
    nodes.forEach(node -> node.unhang(Job.DISK));

    assertDropped(old, Refusal.abandoned());
  }

  @Test
  void aLostCopyIsNotResent() {
    network.failsForwards = LINK_LOST;
    var old = sendAbandonable(second, PUT_OWNER);
    pass(10);

    gone = true;
    pass(150);

    assertThat(old.isThere()).isTrue();
    assertDropped(old, LINK_LOST);
  }

  @Test
  void aProposedWriteIsStillApplied() {
    nodes.forEach(node -> node.hang(Job.DISK));
    var old = sendAbandonable(second, PUT_OWNER);
    pass(10);

    gone = true;
    nodes.forEach(node -> node.unhang(Job.DISK));

    assertThat(await(old)).matches(Outcome::isDone);
  }

  private void hangDisksBehind(int writes, KvNode node, TxnStep step) {
    nodes.forEach(each -> each.hang(Job.DISK));
    Stream.generate(() -> txn(step)).limit(writes).forEach(node::submit);
    pass(10);
  }

  private void assertDropped(Answer<Outcome<Written>> old, Refusal expected) {
    assertThat(await(old).refusal()).isEqualTo(expected);
    network.failsForwards = null;
    pass(2_000);
    assertThat(nodes).allMatch(node -> node.machine.get(key("owner")) == null);
  }

  private Answer<Outcome<Written>> sendAbandonable(KvNode node, TxnStep... steps) {
    Answer<Outcome<Written>> answer = new Answer<>();
    node.requests()
        .write(
            new WriteRequest(
                CommandCodec.encode(txn(steps)),
                false,
                WriteRequest.Routing.ANY,
                deadline(),
                () -> gone),
            answer);
    return answer;
  }

  private static Txn txn(TxnStep... steps) {
    return new Txn(null, new TxnBranches(List.of(), List.of(steps), List.of()));
  }
}
