package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Small transactions that touch few keys, but would keep every replica busy for seconds. */
final class TxnWorkTest {
  private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);
  private static final KvValue MEBIBYTE = KvValue.text("x".repeat(1 << 20));
  private static final TxnStep SORT =
      new TxnStep.Read(
          new RangeQuery(
              ALL,
              1,
              new RangeQuery.Order(RangeQuery.By.VALUE, false),
              RangeQuery.Filter.NONE,
              RangeQuery.Content.KEYS),
          0);

  @Test
  void sortingByValueIsBounded() {
    TestLog log = filled(3, 8, MEBIBYTE);

    assertThat(apply(log, Collections.nCopies(8, SORT))).isInstanceOf(Txn.Done.class);
    assertTooMuch(apply(log, Collections.nCopies(9, SORT)));
  }

  @Test
  void readOnlyTransactionsHaveTheSameBoundOnSorting() throws Rejection {
    KvStateMachine machine = filled(3, 8, MEBIBYTE).machine;
    TxnBranches allowed = new TxnBranches(List.of(), Collections.nCopies(8, SORT), List.of());
    TxnBranches tooMuch = new TxnBranches(List.of(), Collections.nCopies(9, SORT), List.of());

    assertThat(machine.captureView().transaction(allowed).results()).hasSize(8);
    assertThatThrownBy(() -> machine.captureView().transaction(tooMuch))
        .isInstanceOfSatisfying(Rejection.class, rejection -> assertTooMuch(rejection.answer(0)));
  }

  @Test
  void levelTwoKeepsItsResults() {
    assertThat(apply(filled(2, 8, MEBIBYTE), Collections.nCopies(9, SORT)))
        .isInstanceOf(Txn.Done.class);
  }

  @Test
  void comparingValuesIsBounded() {
    Compare compare = Compare.value(ALL, Compare.Relation.EQUAL, MEBIBYTE.bytes());
    TxnStep step = new TxnStep.Nested(new TxnBranches(List.of(compare), List.of(), List.of()));

    assertThat(apply(filled(3, 256, KvValue.text("")), List.of(step))).isInstanceOf(Txn.Done.class);
    assertTooMuch(apply(filled(3, 257, KvValue.text("")), List.of(step)));
  }

  @Test
  void theStoredValuesThatEveryReplicaLoadsAreBounded() {
    List<TxnStep> steps = new ArrayList<>();
    for (int key = 0; key < 33; key++) {
      steps.add(
          new TxnStep.Store(
              TestLog.bytes(Integer.toString(key)),
              KvValue.text(""),
              true,
              TxnStep.LeaseChange.NONE,
              0,
              false));
    }
    TestLog log = filled(3, 33, MEBIBYTE);

    assertThat(apply(log, steps.subList(0, 32))).isInstanceOf(Txn.Done.class);
    assertTooMuch(apply(log, steps));
  }

  @Test
  void keptValuesCount() {
    List<TxnStep> steps = new ArrayList<>(Collections.nCopies(8, SORT));
    steps.add(
        new TxnStep.Store(
            TestLog.bytes("0"), KvValue.text(""), true, TxnStep.LeaseChange.NONE, 0, false));

    assertTooMuch(apply(filled(3, 8, MEBIBYTE), steps));
  }

  @Test
  void scanningDeletedKeysAgainIsBounded() {
    TestLog log = filled(3, 3_000, KvValue.text(""));

    assertTooMuch(apply(log, Collections.nCopies(128, new TxnStep.Remove(ALL, false))));
    assertThat(log.machine.keyCount()).isEqualTo(3_000);
  }

  private static TestLog filled(int level, int keys, KvValue value) {
    TestLog log =
        TestLog.with(KvLimits.DEFAULTS).raised(level, ModelLimits.withHistory(1 << 20)).unchecked();
    for (int key = 0; key < keys; key++) {
      log.apply(new Put(null, TestLog.bytes(Integer.toString(key)), value));
    }
    return log;
  }

  private static KvAnswer apply(TestLog log, List<TxnStep> steps) {
    return log.apply(new Txn(null, new TxnBranches(List.of(), steps, List.of())));
  }

  private static void assertTooMuch(KvAnswer answer) {
    assertThat(answer)
        .isInstanceOfSatisfying(
            KvAnswer.Rejected.class,
            rejected -> assertThat(rejected.reason()).isEqualTo(Rejection.Reason.TOO_MUCH_DATA));
  }
}
