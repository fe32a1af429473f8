package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Written;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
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

  /** Stands for 1 GiB, whose margin is a third of the full one. */
  private static final int DISK = 64;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientsThatEachDeleteOneKeyFreeTheDisk(boolean windowed) {
    start(DISK);
    fill(VALUE);

    for (int i = 0; i < keys; i++) {
      assertThat(apply(new Delete(windowed ? windowed(i, 1) : simple(i), key(i))))
          .isInstanceOf(Delete.Done.class);
      if (i == keys / 8) {
        node.restart();
        cluster.pass(2_000);
      }
    }

    assertRecovers();
  }

  @Test
  void theLeaderHasSpaceButTheMajorityHasNot() {
    start(2 * DISK, DISK, DISK);
    cluster.await(cluster.awaitLeader().transfer(node.id));
    fill(VALUE);

    for (int i = 0; i < 100; i++) {
      writeEventually(new Delete(simple(i), key(i)));
    }
    deleteAllInASession();

    assertRecovers();
  }

  /** Each transaction stores a value in its answer, and frees nothing. */
  @Test
  void answersAtTheirLimitLeaveSpaceToDelete() {
    start(DISK);
    fill(VALUE);

    for (int i = 0; i < 100; i++) {
      apply(txn(simple(i), read(0), remove(KeyRange.only(key(keys)))));
    }
    assertThat(node.machine.storedAnswerBytes()).isGreaterThan(5L * FILE);
    deleteAllInASession();

    assertRecovers();
  }

  @Test
  void aFullDiskKeepsItsAnswersAndAcceptsACancel() {
    start(16);
    fill(VALUE);
    for (int i = 0; i < 4; i++) {
      apply(new Delete(windowed(i, 1), key(i)));
    }

    cluster.pass(30_000);

    assertThat(write(put(0, VALUE)).reason()).isEqualTo(Refusal.Reason.DISK_FULL);
    assertThat(apply(new Delete(windowed(0, 1), key(0))).deduplicated()).isTrue();
    assertThat(apply(new Cancel(windowed(0, 2)))).isInstanceOf(Cancel.Done.class);
  }

  /** The margin of so small a disk does not hold all answers. */
  @Test
  void aSmallDiskThatAnswersHaveJammedRecoversOnceItIsEnlarged() {
    start(16);
    fill(VALUE);
    Refusal refusal = null;
    for (int i = 0; refusal == null && i < 1_000; i++) {
      KvCommand useless = txn(simple(i), read(0), remove(KeyRange.only(key(keys))));
      for (int attempt = 0; attempt < 5 && (refusal = write(useless)) != null; attempt++) {
        cluster.pass(2_000);
      }
    }
    assertThat(refusal).isNotNull();
    assertThat(refusal.sentence()).contains("enlarge");

    node.restart();
    node.disk.capacity((long) DISK * FILE);
    deleteAllInASession();

    assertRecovers();
  }

  private void deleteAllInASession() {
    writeEventually(txn(RequestIdentity.of("operator", 1), remove(KeyRange.ALL)));
  }

  private KvAnswer apply(KvCommand command) {
    Outcome<Written> outcome = cluster.await(node.submit(command));
    assertThat(outcome.refusal()).isNull();
    return AnswerCodec.decode(outcome.get().answer());
  }

  private static RequestIdentity simple(int client) {
    return RequestIdentity.of("c" + client, 1);
  }

  private static RequestIdentity windowed(int client, long seqNum) {
    return RequestIdentity.of("c" + client, seqNum).withAckSeq(0);
  }

  private static TxnStep read(int key) {
    return new TxnStep.Read(RangeQuery.all(KeyRange.only(key(key))), 0);
  }

  private static TxnStep remove(KeyRange range) {
    return new TxnStep.Remove(range, false);
  }

  private static Txn txn(RequestIdentity identity, TxnStep... steps) {
    return new Txn(identity, new TxnBranches(List.of(), List.of(steps), List.of()));
  }
}
