package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.identity.Client;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.auth.Credentials;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.SetLimits;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The refusal of one attempt does not speak for the whole write (safety rules 3.3 and 4.1). */
final class RetriedWriteTest extends MemberCluster implements Credentials {
  private static final RequestIdentity FIRST = RequestIdentity.of("shop", 1);
  private static final RequestIdentity OTHER = RequestIdentity.of("office", 1);

  /** Node 1 leads. */
  @ParameterizedTest
  @CsvSource({
    "STORE_FULL, 1",
    "STORE_FULL, 2",
    "TOO_MANY_OPERATIONS, 1",
    "TOO_MANY_OPERATIONS, 2",
    "DISK_FULL, 1",
    "DISK_FULL, 2",
    "NO_LEADER, 2",
    "OVERLOADED, 1",
    "OVERLOADED, 2"
  })
  void aRetryGetsTheFirstResponseAndNoOtherWriteIsCalledNotApplied(Reason obstacle, int through) {
    start();
    KvNode node = node(through);
    long index = await(send(node, txn(FIRST))).get().index();
    pass(100);

    cause(obstacle, node);

    KvAnswer.Result again = await(send(node, txn(FIRST))).get();
    assertThat(again.index()).isEqualTo(index);
    assertThat(again.deduplicated()).isTrue();
    refusalOf(send(node, txn(OTHER)), obstacle, Fate.UNKNOWN);
    refusalOf(send(node, txn(null)), obstacle, Fate.NOT_APPLIED);
  }

  @Test
  void theLeaderAnswersForAFollowerThatLacksTheFirstAttempt() {
    start();
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(id(2))
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty();
    long index = await(send(node(1), txn(FIRST))).get().index();
    limit(Limit.DATA_BYTES, 1);

    refusalOf(send(node(2), txn(OTHER)), Reason.STORE_FULL, Fate.UNKNOWN);
    assertThat(await(send(node(2), txn(FIRST))).get().index()).isEqualTo(index);
    assertThat(node(2).machine.appliedIndex()).isLessThan(index);
  }

  @Test
  void aCutOffNodeDoesNotDenyAWriteThatTheOthersHaveApplied() {
    start();
    cutOff(node(2));
    assertThat(await(send(node(1), txn(FIRST))).refusal()).isNull();
    pass(2_000);

    refusalOf(send(node(2), txn(FIRST)), Reason.NO_LEADER, Fate.UNKNOWN);
  }

  @Test
  void aRefusalByTheSessionStaysDefinite() {
    start();
    await(send(node(1), txn(FIRST)));
    Put different = new Put(FIRST, ValueCluster.key("other"), KvValue.text("other"));
    refusalOf(send(node(1), different), Reason.SEQ_NUM_REUSED, Fate.NOT_APPLIED);

    cause(Reason.STORE_FULL, node(1));

    refusalOf(send(node(1), different), Reason.SEQ_NUM_REUSED, Fate.NOT_APPLIED);
  }

  private void start() {
    found(3);
    // One write fills the window, and none may wait for it.
    KvService.Writes window = new KvService.Writes(1, 0);
    nodes.forEach(node -> node.requestLimits = node.requestLimits.withWrites(window));
    nodes.forEach(KvNode::start);
    lead(node(1));
    limit(Limit.TXN_OPERATIONS, 200);
  }

  private void cause(Reason obstacle, KvNode node) {
    switch (obstacle) {
      case STORE_FULL -> limit(Limit.DATA_BYTES, 1);
      case TOO_MANY_OPERATIONS -> limit(Limit.TXN_OPERATIONS, 128);
      case DISK_FULL -> nodes.forEach(one -> one.disk.capacity(0));
      case NO_LEADER -> cutOff(node);
      case OVERLOADED -> {
        network.latencyNanos = 50 * VirtualTime.MILLI;
        send(node, put("fills the window"));
        return;
      }
      default -> throw new IllegalArgumentException(obstacle.name());
    }
    pass(2_000);
  }

  private void limit(Limit limit, long value) {
    write(node(1), new SetLimits(OnlineLimits.of(Map.of(limit, value))));
  }

  private static Txn txn(@Nullable RequestIdentity identity) {
    List<TxnStep> puts =
        IntStream.range(0, 129)
            .<TxnStep>mapToObj(
                i -> TxnStep.Store.of(ValueCluster.key("key " + i), KvValue.text("value")))
            .toList();
    return new Txn(identity, new TxnBranches(List.of(), puts, List.of()));
  }

  private Answer<Outcome<KvAnswer.Result>> send(KvNode node, KvCommand command) {
    Answer<Outcome<KvAnswer.Result>> answer = new Answer<>();
    node.layer()
        .service()
        .write(
            command,
            Routing.ANY,
            KvService.Acknowledge.COMMITTED,
            time.nowNanos() + 1_000 * VirtualTime.MILLI,
            new Callbacks<KvAnswer.Result>(
                this,
                result -> answer.accept(Outcome.of(result)),
                refusal -> answer.accept(Outcome.refused(refusal)),
                failure -> {
                  throw failure;
                }),
            result -> (KvAnswer.Result) result);
    return answer;
  }

  @Override
  public Principal principal(KvStateMachine machine) {
    return Principal.ANONYMOUS;
  }

  @Override
  public Client client() {
    return new Client("host", 1);
  }
}
