package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The leader reads the values that a command needs before it proposes it (safety rule 12.5). */
class LoadBeforeProposalTest extends ValueCluster {
  private static final TxnStep READ_ALL = new TxnStep.Read(RangeQuery.all(KeyRange.ALL), 0);

  static Stream<KvCommand> commandsThatNeedA() {
    Compare never =
        Compare.value(KeyRange.only(key("b")), Compare.Relation.EQUAL, key("something else"));
    RangeQuery byValue =
        new RangeQuery(
            KeyRange.ALL,
            1,
            new RangeQuery.Order(RangeQuery.By.VALUE, false),
            RangeQuery.Filter.NONE,
            RangeQuery.Content.KEYS);
    TxnStep touch =
        new TxnStep.Store(key("a"), KvValue.text(""), true, TxnStep.LeaseChange.KEEP, 0, false);
    return Stream.of(
        new Delete(null, key("a")),
        new CompareAndSet(null, key("a"), new Condition.Absent(), KvValue.text("")),
        compareAndDelete("a"),
        txn(touch),
        txn(new TxnStep.Remove(KeyRange.ALL, true)),
        txn(new TxnStep.Read(byValue, 0)),
        txn(new TxnStep.Nested(new TxnBranches(List.of(never), List.of(), List.of(READ_ALL)))));
  }

  @ParameterizedTest
  @MethodSource("commandsThatNeedA")
  void commandIsRefusedIfNobodyKnewThatItsValueIsLost(KvCommand command) {
    start("a", "b");
    nodes.forEach(node -> node.corrupt("a"));
    long lastIndex = leader.status().raft().lastIndex();

    Refusal refusal = await(second.submit(command)).refusal();

    assertThat(refusal).isEqualTo(Refusal.valueDamaged("a"));
    assertThat(leader.status().raft().lastIndex()).isEqualTo(lastIndex);
    write(compareAndDelete("b"));
  }

  @Test
  void readOfALostValueInTheHistoryIsRefused() {
    start("a");
    long revision = leader.machine.revision();
    nodes.forEach(node -> node.corrupt("a"));
    write(put("a"));

    Txn past = txn(new TxnStep.Read(RangeQuery.all(KeyRange.ALL), revision));

    assertThat(await(leader.submit(past)).refusal()).isEqualTo(Refusal.valueDamaged("a"));
  }

  @Test
  void commandWaitsForTheRepairIfAPeerHasTheValue() {
    start("a");
    leader.corrupt("a");
    second.kill();

    write(new Delete(null, key("a")));

    assertThat(leader.machine.keyCount()).isZero();
  }

  @Test
  void commandIsRefusedIfTheRepairTakesTooLong() {
    start("a");
    leader.corrupt("a");
    leader.loadNanos = 700 * MILLI;
    network.loses = (from, message) -> message instanceof PeerMessage.ValueResponse;

    Answer<Outcome<Written>> delete = leader.submit(new Delete(null, key("a")));
    write(put("b"));

    assertThat(delete.get().refusal()).isEqualTo(Refusal.overloaded("values awaiting repair"));
    leader.loadNanos = MILLI;
    network.loses = (from, message) -> false;
    until(() -> leader.stores(leader.handle("a")));
    write(new Delete(null, key("a")));
  }

  @Test
  void shortageOfDescriptorsIsNotReportedAsLoss() {
    start("a");
    String file = leader.fileOf(leader.handle("a"));
    leader.disk.guard(call -> {
      if (call.startsWith("open " + file)) {
        throw new IOException("Too many open files");
      }
    });

    assertThat(await(leader.submit(new Delete(null, key("a")))).refusal())
        .isEqualTo(Refusal.notReady("a disk read has failed"));
    leader.disk.guard(call -> {});
    write(new Delete(null, key("a")));
  }

  @Test
  void commandsThatNeedNoValueAtApplyLoadNothing() {
    start("a", "b", "c");
    long revision = leader.machine.revision();
    leader.loads = 0;

    write(put("a"));
    write(new CompareAndSet(null, key("c"), new Condition.ModIndexIs(revision), KvValue.text("")));
    write(
        new Txn(
            null, txn(READ_ALL, new TxnStep.Remove(KeyRange.only(key("b")), true)).branches(), 7));
    write(txn(new TxnStep.Read(RangeQuery.page(KeyRange.ALL, 0, false, true), 0)));
    write(txn(new TxnStep.Read(RangeQuery.page(KeyRange.ALL, 1, true, false), 0)));

    assertThat(leader.loads).isZero();
  }

  @Test
  void laterWritesDoNotOvertakeOneThatWaitsForItsValue() {
    start("a", "b");
    leader.loadNanos = 50 * MILLI;

    List<Answer<Outcome<Written>>> answers =
        Stream.of(
                new Delete(null, key("a")),
                new Put(null, key("a"), KvValue.text("small")),
                new Delete(null, key("a")),
                compareAndDelete("b"),
                put("b"))
            .map(leader::submit)
            .toList();

    assertThat(answers.stream().map(answer -> await(answer).get().position().index())).isSorted();
    assertThat(leader.machine.keyCount()).isEqualTo(1);
  }

  @Test
  void queueIsBoundedAndEmptiesWhenTheDiskResponds() {
    start("a");
    leader.hang(Job.LOAD);
    int limit = configOf(leader.id).maxOpenRequests() / 2;

    List<Answer<Outcome<Written>>> held = new ArrayList<>();
    while (held.size() < limit) {
      held.add(leader.submit(new Delete(null, key("a"))));
      if (held.size() % 1_000 == 0) {
        pass(1);
      }
    }

    assertThat(await(leader.submit(put("b"))).refusal())
        .isEqualTo(Refusal.overloaded("writes waiting for values"));
    assertThat(held).noneMatch(Answer::isThere);
    leader.unhang(Job.LOAD);
    assertThat(held).allMatch(answer -> await(answer).isDone());
  }

  @Test
  void leaderWhoseDiskHangsHandsTheWriteOver() {
    start("a");
    leader.hang(Job.LOAD);

    Answer<Outcome<Written>> delete = second.submit(new Delete(null, key("a")));

    assertThat(await(delete).refusal()).isNull();
    assertThat(second.status().raft().leader()).isNotEqualTo(leader.id);
    leader.unhang(Job.LOAD);
    awaitAgreement();
  }

  private static Txn txn(TxnStep... steps) {
    return new Txn(null, new TxnBranches(List.of(), List.of(steps), List.of()));
  }
}
