package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.boot.RequestLayer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.raft.Bytes;
import raftkv.service.Callbacks;
import raftkv.service.KvService;
import raftkv.service.activity.Activity;
import raftkv.service.auth.Credentials;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Compare;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Counts the writes of a heavy client that get into the log ahead of a bystander's (ADR 78). */
@Tag("long")
final class FairnessTest extends ValueCluster {
  private static final int BYSTANDER = 0;
  private static final int HEAVY = 1;
  private static final Refusal OVERLOADED = Refusal.overloaded("writes waiting for their turn");

  /** Its two writes in flight fill the window. */
  private static final int MANY_KEYS = 9_000;

  private final Set<Integer> closed = new HashSet<>();

  private record Caller(Client client) implements Credentials {
    @Override
    public Principal principal(KvStateMachine machine) {
      return Principal.ANONYMOUS;
    }
  }

  @BeforeEach
  void startNodes() {
    nodes.forEach(node -> node.wal = KvNode.segmentsOf(2 << 20));
    start();
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 1", "0, 1, 1", "1, 0, 1", "1, 1, 1", "1, 2, 1", "0, 0, 30", "1, 1, 30"})
  void aPutWaitsForTwoLargeTransactions(int heavyNode, int bystanderNode, int connections) {
    fill("data", MANY_KEYS, 0);
    List<Answer<Outcome<Long>>> heavy =
        repeat(30, i -> send(nodes.get(heavyNode), HEAVY + i % connections, compareAll("data")));

    long put = indexOf(send(nodes.get(bystanderNode), BYSTANDER, smallPut()));

    assertThat(countBefore(put, heavy)).isLessThanOrEqualTo(2);
  }

  @Test
  void aLargePutWaitsForThreeLargeTransactionsOfManyConnections() {
    fill("data", MANY_KEYS, 0);
    var heavy = repeat(30, i -> send(leader, HEAVY + i, compareAll("data")));

    long put = indexOf(send(leader, BYSTANDER, putOf(200_000)));

    assertThat(countBefore(put, heavy)).isLessThanOrEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "revoke", "read", "read the past", "compare values"})
  void keysAndValuesCountThatTheCommandDoesNotName(String kind) {
    long past = leader.machine.revision();
    write(new GrantLease(null, 7, 60_000));
    fill("data", 2 * MANY_KEYS, 7);
    for (int i = 0; kind.equals("compare values") && i < 9; i++) {
      write(new Put(null, key("large" + i), KvValue.bytes(new byte[1 << 20])));
    }
    KeyRange data = KeyRange.prefix(key("data"));
    KeyRange large = KeyRange.prefix(key("large"));
    KvCommand command =
        switch (kind) {
          case "delete" -> txn(new TxnStep.Remove(data, false));
          case "revoke" -> new RevokeLease(null, 7);
          case "read" -> txn(new TxnStep.Read(RangeQuery.all(data), 0));
          case "read the past" -> txn(new TxnStep.Read(RangeQuery.all(large), past));
          default -> txnIf(Compare.value(large, Compare.Relation.EQUAL, Bytes.EMPTY));
        };
    send(leader, HEAVY, command);
    var next = send(leader, HEAVY, putOf(200_000));

    long put = indexOf(send(leader, BYSTANDER, smallPut()));

    assertThat(put).isLessThan(indexOf(next));
  }

  @Test
  void aPutWaitsForEightMegabytesOfLargeValues() {
    KvCommand large = putOf(1 << 20);
    var heavy = repeat(12, i -> send(leader, HEAVY, large));

    long put = indexOf(send(leader, BYSTANDER, smallPut()));

    assertThat(countBefore(put, heavy)).isEqualTo(8);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aPipelineKeepsThousandsOfPutsInFlightAndInOrder(int node) {
    var heavy = repeat(6_000, i -> send(nodes.get(node), HEAVY, smallPut()));

    long put = indexOf(send(nodes.get(node), BYSTANDER, smallPut()));

    assertThat(countBefore(put, heavy)).isBetween(3_000L, 4_000L);
    assertThat(heavy.stream().map(this::indexOf).toList()).isSorted();
  }

  @Test
  void aSmallWriteDoesNotOvertakeItsOwnClientsLargeOnes() {
    fill("data", MANY_KEYS, 0);

    var writes = repeat(12, i -> send(leader, HEAVY, i % 4 < 3 ? compareAll("data") : smallPut()));

    assertThat(writes.stream().map(this::indexOf).toList()).isSorted();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aQueuedWriteOfAClosedConnectionDoesNotUndoALaterOne(int node) {
    fill("data", MANY_KEYS, 0);
    repeat(20, i -> send(nodes.get(node), HEAVY, compareAll("data")));
    var old = send(nodes.get(node), HEAVY, new Put(null, key("owner"), KvValue.text("old")));

    closed.add(HEAVY);
    indexOf(send(nodes.get(node), BYSTANDER, new Put(null, key("owner"), KvValue.text("new"))));

    assertThat(await(old).refusal()).isEqualTo(Refusal.abandoned());
    pass(100);
    assertThat(nodes).allMatch(each -> "new".equals(each.value("owner")));
  }

  @Test
  void aWriteThatExpiresInTheQueueIsNeverAppliedAndHoldsNobodyUp() {
    fillWindowWithoutQuorum();
    var late = send(leader, HEAVY, new Put(null, key("late"), KvValue.text("")), 10);
    var patient = send(leader, HEAVY, smallPut());

    assertThat(await(late).refusal()).isEqualTo(OVERLOADED);
    second.start();

    assertThat(await(patient).refusal()).isNull();
    assertThat(leader.value("late")).isNull();
  }

  @Test
  void aWriteThatExpiresInTheQueueOfANodeWithoutALeaderSaysSo() {
    fillWindowWithoutQuorum();

    var late = send(leader, HEAVY, smallPut(), 10_000);

    assertThat(await(late).refusal()).isEqualTo(Refusal.noLeader());
  }

  @ParameterizedTest
  @CsvSource({"256, 16", "1024, 48", "8192, 48"})
  void aFullQueueRefusesItsClientButTakesTheFirstWriteOfAnother(long heapMib, int queueMib) {
    nodes.forEach(KvNode::kill);
    nodes.forEach(node -> node.requestLimits = RequestLayer.Limits.of(heapMib << 20, 32 << 20));
    start();
    fillWindowWithoutQuorum();
    KvCommand large = putOf((1 << 20) - 2_000);

    var heavy = repeat(queueMib + 1, i -> send(leader, HEAVY, large, 10));
    var other = send(leader, BYSTANDER, large);

    assertThat(heavy.subList(0, queueMib)).noneMatch(Answer::isThere);
    assertThat(heavy.get(queueMib).get().refusal()).isEqualTo(OVERLOADED);
    pass(10);
    second.start();
    assertThat(await(other).refusal()).isNull();
    fillWindowWithoutQuorum();
    assertThat(repeat(2, i -> send(leader, HEAVY, large))).noneMatch(Answer::isThere);
  }

  @Test
  void queuedWritesAreAnsweredWhenTheNodeStops() {
    fillWindowWithoutQuorum();
    var queued = repeat(10_000, i -> send(leader, HEAVY, smallPut()));

    leader.stop(() -> {});
    pass(2_000);

    assertThat(queued).allMatch(Answer::isThere);
  }

  @Test
  void theLoadOfATransactionIncludesTheRangeThatItCompares() {
    fill("put/data/", MANY_KEYS, 0);
    Activity activity = leader.layer().service().activity();
    activity.start();

    indexOf(send(leader, HEAVY, compareAll("put/data/")));

    var row = activity.report(1, false).prefixes().get(0);
    assertThat(row.load.keys()).isEqualTo(MANY_KEYS + 1);
    assertThat(row.mainKey()).as("the key that it writes is not the cause").isEmpty();
  }

  /** Leaves two large transactions in flight, and a third in the queue. */
  private void fillWindowWithoutQuorum() {
    fill("data", MANY_KEYS, 0);
    nodes.stream().filter(node -> node != leader && node.isUp()).forEach(KvNode::kill);
    repeat(3, i -> send(leader, HEAVY, compareAll("data")));
  }

  private void fill(String prefix, int keys, long lease) {
    var change = lease == 0 ? TxnStep.LeaseChange.NONE : TxnStep.LeaseChange.ATTACH;
    for (int first = 0; first < keys; first += 125) {
      List<TxnStep> puts = new ArrayList<>();
      for (int i = first; i < first + 125; i++) {
        puts.add(new TxnStep.Store(key(prefix + i), KvValue.text(""), false, change, lease, false));
      }
      write(new Txn(null, new TxnBranches(List.of(), puts, List.of())));
    }
    pass(100);
  }

  private static KvCommand smallPut() {
    return putOf(1);
  }

  private static KvCommand putOf(int valueBytes) {
    return new Put(null, key("put"), KvValue.bytes(new byte[valueBytes]));
  }

  private static KvCommand compareAll(String prefix) {
    KeyRange range = KeyRange.prefix(key(prefix));
    return txnIf(
        new Compare(range, Compare.Property.VERSION, Compare.Relation.GREATER, Bytes.EMPTY, 0));
  }

  private static KvCommand txnIf(Compare condition) {
    TxnStep put = TxnStep.Store.of(key("put"), KvValue.text(""));
    return new Txn(null, new TxnBranches(List.of(condition), List.of(put), List.of()));
  }

  private static KvCommand txn(TxnStep step) {
    return new Txn(null, new TxnBranches(List.of(), List.of(step), List.of()));
  }

  private static <T> List<T> repeat(int count, IntFunction<T> action) {
    return IntStream.range(0, count).mapToObj(action).toList();
  }

  private long countBefore(long index, List<Answer<Outcome<Long>>> writes) {
    return writes.stream().filter(write -> indexOf(write) < index).count();
  }

  private long indexOf(Answer<Outcome<Long>> write) {
    return await(write).get();
  }

  private Answer<Outcome<Long>> send(KvNode node, int connection, KvCommand command) {
    return send(node, connection, command, 30_000);
  }

  private Answer<Outcome<Long>> send(KvNode node, int connection, KvCommand command, long millis) {
    Answer<Outcome<Long>> answer = new Answer<>();
    node.layer()
        .service()
        .write(
            command,
            Routing.ANY,
            KvService.Acknowledge.COMMITTED,
            time.nowNanos() + millis * VirtualTime.MILLI,
            new Callbacks<Long>(
                new Caller(new Client("host", connection)),
                index -> answer.accept(Outcome.of(index)),
                refusal -> answer.accept(Outcome.refused(refusal)),
                failure -> {
                  throw failure;
                },
                () -> closed.contains(connection)),
            result -> ((KvAnswer.Result) result).index());
    return answer;
  }
}
