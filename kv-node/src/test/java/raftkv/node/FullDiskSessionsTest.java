package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The answers that sessions store must not take the space that a full disk needs to recover. */
@Tag("long")
final class FullDiskSessionsTest extends SmallDisks {
  /** Stands for 1.4 MB. */
  private static final int VALUE = 5_500;

  private Principal caller = Principal.ANONYMOUS;

  @Test
  void clientsThatEachDeleteOneKeyFreeTheDisk() {
    start(16);
    fill(VALUE);

    deleteOneByOne();

    assertRecovers();
  }

  @Test
  void theLeaderHasSpaceButTheMajorityHasNot() {
    start(64, 16, 16);
    cluster.await(node.transfer(node.id));
    fill(VALUE);

    repeatUntilRefused(i -> new Delete(simple(i), key(i)));

    deleteAllInASession();
    assertRecovers();
  }

  @Test
  void answersAreReleasedInTheNameOfTheirOwner() {
    start(16);
    Bytes secret = ValueCluster.key("k".repeat(AuthChange.TOKEN_SECRET_BYTES));
    writeEventually(new AuthCommand(new AuthChange.AddUser("root", ValueCluster.key("hash"))));
    writeEventually(new AuthCommand(new AuthChange.GrantRole("root", "root")));
    fill(VALUE);
    writeEventually(new AuthCommand(new AuthChange.Enable(secret)));
    caller = Principal.ofCertificate("root");

    deleteOneByOne();

    assertThat(node.machine.keyCount()).isZero();
  }

  @Test
  void deletesThatAreSentAtOnceWaitForEachOther() {
    start(16);
    fill(VALUE);

    List<Answer<Outcome<Written>>> sent = new ArrayList<>();
    for (int i = 0; i < 18; i++) {
      sent.add(submit(new Delete(windowed(0, i + 1), key(i))));
    }

    for (Answer<Outcome<Written>> answer : sent) {
      assertThat(AnswerCodec.decode(cluster.await(answer).get().answer()))
          .isInstanceOf(Delete.Done.class);
      assertThat(node.machine.storedAnswerBytes()).isLessThan(FILE / 2 + 2 * VALUE);
    }
  }

  @Test
  void aBurstCannotTakeTheReserveOfADiskThatIsNotFullYet() {
    start(1_000);
    for (; keys < 60; keys++) {
      writeEventually(put(keys, VALUE));
    }
    node.checkpoint();
    cluster.pass(2_000);
    long reserve = node.directory().values().space().last().reservedBytes();
    node.disk.capacity(node.disk.usedBytes() + reserve + FILE);
    cluster.pass(2_000);
    long free = node.directory().values().space().last().unreservedBytes();
    assertThat(free).isBetween(0L, 4L * FILE);

    for (int i = 0; i < keys; i++) {
      submit(new Delete(simple(i), key(i)));
    }
    cluster.pass(20);

    assertThat(node.machine.storedAnswerBytes()).isBetween(FILE / 2L - VALUE, free / 2 + 2 * VALUE);
  }

  @Test
  void simpleSessionsCannotTakeTheReserve() {
    start(16);
    fill(VALUE);

    repeatUntilRefused(i -> new Delete(simple(i), key(i)));
    node.restart();

    deleteAllInASession();
    assertRecovers();
  }

  @Test
  void readsInTransactionsCannotTakeTheReserve() {
    start(16);
    fill(VALUE);

    repeatUntilRefused(i -> txn(simple(i), read(0), remove(KeyRange.only(key(keys)))));

    deleteAllInASession();
    assertRecovers();
  }

  @Test
  void readsOfADeletedKeyCannotTakeTheReserve() {
    start(16);
    fill(VALUE);
    long before = node.machine.revision();
    writeEventually(new Delete(null, key(0)));

    repeatUntilRefused(i -> txn(simple(i), read(before), remove(KeyRange.only(key(i + 1)))));

    deleteAllInASession();
    assertRecovers();
  }

  @Test
  void smallAnswersCannotTakeTheReserve() {
    start(16);
    fill(VALUE);

    repeatUntilRefused(
        i -> txn(RequestIdentity.of("c" + i / 100, i + 1), remove(KeyRange.only(key(keys)))));

    deleteAllInASession();
    assertRecovers();
  }

  @Test
  void aRetryGetsItsAnswerForASecondAndIsNeverAppliedAgain() {
    start(16);
    fill(VALUE);
    for (int i = 0; i < 4; i++) {
      apply(new Delete(windowed(i, 1), key(i)));
    }

    cluster.pass(700);
    assertThat(apply(new Delete(windowed(0, 1), key(0))).deduplicated()).isTrue();

    cluster.pass(1_000);
    assertThat(apply(new Delete(windowed(0, 1), key(0)))).isInstanceOf(KvAnswer.SeqNumTooOld.class);
    assertThat(apply(new Delete(windowed(0, 2), key(4)))).isInstanceOf(Delete.Done.class);
  }

  @Test
  void aSkippedNumberStaysUsableUntilTheSessionIsIdle() {
    start(16);
    fill(VALUE);
    for (int i = 0; i < 5; i++) {
      apply(new Delete(windowed(i, 2), key(i)));
    }

    cluster.pass(5_000);
    assertThat(apply(new Delete(windowed(0, 1), key(keys)))).isInstanceOf(Delete.Done.class);

    cluster.pass(6_000);
    assertThat(node.machine.storedAnswerBytes()).isZero();
  }

  /** A resumed {@code kv-cli load} skips all numbers up to the floor. */
  @Test
  void theFloorOfALoadPassesOnlyPutsThatWereApplied() {
    start(16);
    for (int load : List.of(100, 101)) {
      apply(loaded(load, 1));
      apply(loaded(load, 3));
    }
    apply(new Cancel(windowed(101, 2)));
    fill(VALUE);
    for (int i = 0; i < 5; i++) {
      apply(new Delete(windowed(i, 2), key(i)));
    }
    cluster.pass(11_000);
    deleteAllInASession();
    assertRecovers();

    assertThat(apply(loaded(100, 1))).isEqualTo(new KvAnswer.SeqNumTooOld(3, 1));
    assertThat(apply(loaded(100, 2))).isInstanceOf(Put.Done.class);
    assertThat(apply(loaded(101, 2))).isInstanceOf(KvAnswer.CancelledByClient.class);
  }

  /** As an earlier release leaves it: the stored answers keep the checkpoint from fitting. */
  @Test
  void aDiskThatAnswersHaveJammedRecoversAfterARestart() {
    start(1_000);
    for (; keys < 40; keys++) {
      writeEventually(put(keys, VALUE));
    }
    node.checkpoint();
    deleteOneByOne();
    assertThat(node.machine.storedAnswerBytes()).isGreaterThan(3L * FILE);
    node.kill();
    node.disk.capacity(node.disk.usedBytes() + 2 * FILE);

    node.start();

    cluster.pass(5_000);
    assertThat(node.machine.storedAnswerBytes()).isLessThan(FILE / 4);
    node.checkpoint();
  }

  private void deleteOneByOne() {
    for (int i = 0; i < keys; i++) {
      assertThat(apply(new Delete(windowed(i, 1), key(i)))).isInstanceOf(Delete.Done.class);
    }
  }

  private void deleteAllInASession() {
    writeEventually(txn(RequestIdentity.of("operator", 1), remove(KeyRange.ALL)));
  }

  /** Retries once, because a delete is also refused while the WAL waits for a checkpoint. */
  private void repeatUntilRefused(IntFunction<KvCommand> commands) {
    Refusal refusal = null;
    for (int i = 0; refusal == null && i < 1_000; i++) {
      refusal = writeTwice(commands.apply(i));
    }
    assertThat(node.machine.storedAnswerBytes()).isBetween(FILE / 16L, FILE / 2L + 2 * VALUE);
    assertThat(refusal).isEqualTo(Refusal.diskFull());
  }

  private @Nullable Refusal writeTwice(KvCommand command) {
    if (write(command) == null) {
      return null;
    }
    cluster.pass(2_000);
    return write(command);
  }

  private KvAnswer apply(KvCommand command) {
    Outcome<Written> outcome = cluster.await(submit(command));
    if (!outcome.isDone()) {
      // Eight deletes fill one of these small segments, and only a checkpoint returns it.
      cluster.pass(2_000);
      outcome = cluster.await(submit(command));
    }
    assertThat(outcome.refusal()).isNull();
    return AnswerCodec.decode(outcome.get().answer());
  }

  private Answer<Outcome<Written>> submit(KvCommand command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    Bytes encoded = CommandCodec.encode(command, caller);
    node.requests()
        .write(
            new WriteRequest(encoded, true, WriteRequest.Routing.ANY, cluster.deadline()), answer);
    return answer;
  }

  private static RequestIdentity simple(int client) {
    return RequestIdentity.of("c" + client, 1);
  }

  private static RequestIdentity windowed(int client, long seqNum) {
    return RequestIdentity.of("c" + client, seqNum).withAckSeq(0);
  }

  private static Put loaded(int client, int line) {
    return new Put(windowed(client, line), ValueCluster.key("line" + line), put(0, 1).value());
  }

  private static TxnStep read(long atIndex) {
    return new TxnStep.Read(RangeQuery.all(KeyRange.only(key(0))), atIndex);
  }

  private static TxnStep remove(KeyRange range) {
    return new TxnStep.Remove(range, false);
  }

  private static Txn txn(RequestIdentity identity, TxnStep... steps) {
    return new Txn(identity, new TxnBranches(List.of(), List.of(steps), List.of()));
  }
}
