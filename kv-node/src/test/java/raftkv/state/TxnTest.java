package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.Bytes;
import raftkv.state.auth.Rights;
import raftkv.state.model.Compare;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnRules;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** Transactions: which branch is performed, what its operations see, and what has no effect. */
final class TxnTest {
  /** Two leaders may raise the level, and their limits differ like their heaps. */
  @Test
  void theLimitsOfTheFirstRaiseCount() {
    ModelLimits noLargeAnswers = new ModelLimits(1 << 20, 5, 3, 100, 0);
    TestLog twice = TestLog.with(KvLimits.DEFAULTS).raised(noLargeAnswers);
    twice.raised(ModelLimits.withHistory(1 << 20));
    twice.put("a", "x".repeat(ModelLimits.LARGE_ANSWER_BYTES));

    TxnBranches large = new TxnBranches(List.of(), List.of(read("a")), List.of());
    twice.apply(new Txn(TestLog.simple("client", 1), large));

    assertThat(twice.machine.storedAnswerBytes()).isZero();
  }

  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(1 << 20));

  @Test
  void theConditionsChooseTheBranch() {
    TxnBranches createOnce =
        new TxnBranches(
            List.of(Compare.number(only("a"), Property.VERSION, Relation.EQUAL, 0)),
            List.of(put("a", "first")),
            List.of(read("a")));

    assertThat(txn(createOnce).succeeded()).isTrue();
    TxnResult.Branch second = txn(createOnce);

    assertThat(second.succeeded()).isFalse();
    assertThat(found(second, 0)).containsExactly("a=first");
  }

  /** Reads see earlier operations, conditions only the state before. */
  @Test
  void readsSeeEarlierOperationsAndNestedConditionsDoNot() {
    log.put("a", "old");
    TxnBranches nested =
        new TxnBranches(
            List.of(Compare.value(only("a"), Relation.EQUAL, bytes("old"))),
            List.of(read("a")),
            List.of());

    TxnResult.Branch result =
        txn(
            new TxnBranches(
                List.of(),
                List.of(read("a"), put("a", "new"), new TxnStep.Nested(nested)),
                List.of()));

    assertThat(found(result, 0)).containsExactly("a=old");
    TxnResult.Branch inner = (TxnResult.Branch) result.results().get(2);
    assertThat(inner.succeeded()).isTrue();
    assertThat(found(inner, 0)).containsExactly("a=new");
  }

  @Test
  void keysThatAFilterRejectsDoNotCountTowardTheLimit() {
    log.put("k1", "old");
    log.put("k2", "new");
    RangeQuery.Filter newest = new RangeQuery.Filter(log.machine.appliedIndex(), 0, 0, 0);
    RangeQuery first =
        new RangeQuery(prefix("k"), 1, RangeQuery.Order.BY_KEY, newest, RangeQuery.Content.ENTRIES);

    TxnResult.Branch result =
        txn(new TxnBranches(List.of(), List.of(new TxnStep.Read(first, 0)), List.of()));

    assertThat(found(result, 0)).containsExactly("k2=new");
  }

  @Test
  void aMissingKeyHasZerosAndNoValue() {
    assertThat(holds(Compare.number(only("a"), Property.MOD_INDEX, Relation.EQUAL, 0))).isTrue();
    assertThat(holds(Compare.number(only("a"), Property.LEASE, Relation.LESS, 1))).isTrue();
    assertThat(holds(Compare.value(only("a"), Relation.NOT_EQUAL, bytes("x")))).isFalse();
    assertThat(holds(Compare.value(prefix("none"), Relation.NOT_EQUAL, bytes("x")))).isFalse();
  }

  @Test
  void aConditionOnARangeHoldsForEachOfItsKeys() {
    log.put("k1", "a");
    log.put("k2", "a");
    log.put("k2", "a");

    assertThat(holds(Compare.value(prefix("k"), Relation.EQUAL, bytes("a")))).isTrue();
    assertThat(holds(Compare.number(prefix("k"), Property.VERSION, Relation.EQUAL, 1))).isFalse();
  }

  /** The first operation is fine, the second is not: nothing of the transaction is seen. */
  @Test
  void aRejectedTransactionHasNoEffect() {
    TxnStep unknownLease =
        new TxnStep.Store(bytes("b"), KvValue.text(""), false, LeaseChange.ATTACH, 7, false);

    KvAnswer answer = apply(List.of(put("a", "1"), unknownLease));

    assertThat(reason(answer)).isEqualTo(Rejection.Reason.LEASE_NOT_FOUND);
    assertThat(log.machine.keyCount()).isZero();
  }

  /**
   * A slow copy of "put under lease 7" arrives after the other copy was refused and the lease was
   * granted: it gets the first answer.
   */
  @Test
  void aRejectionIsStoredForDuplicates() {
    RequestIdentity request = TestLog.simple("client", 1);
    TxnStep leased =
        new TxnStep.Store(bytes("b"), KvValue.text(""), false, LeaseChange.ATTACH, 7, false);
    Txn txn = new Txn(request, new TxnBranches(List.of(), List.of(leased), List.of()));
    KvAnswer first = log.apply(txn);
    log.apply(new raftkv.state.model.GrantLease(null, 7, 1_000));

    KvAnswer second = log.apply(txn);

    assertThat(reason(first)).isEqualTo(Rejection.Reason.LEASE_NOT_FOUND);
    assertThat(reason(second)).isEqualTo(Rejection.Reason.LEASE_NOT_FOUND);
    assertThat(second.deduplicated()).isTrue();
    assertThat(log.machine.keyCount()).isZero();
  }

  /** A request without its answer counts as applied, and this one was not. */
  @Test
  void aRejectionIsNotDroppedForSpace() {
    KvLimits none = new KvLimits(1_024, 1 << 20, 128, 1_000, 1 << 20, 100, 16, 0);
    TestLog small = TestLog.with(none).raised(ModelLimits.withHistory(1 << 20));
    RequestIdentity request = TestLog.simple("client", 1);
    TxnStep leased =
        new TxnStep.Store(bytes("b"), KvValue.text(""), false, LeaseChange.ATTACH, 7, false);
    Txn txn = new Txn(request, new TxnBranches(List.of(), List.of(leased), List.of()));
    small.apply(txn);
    small.put(TestLog.simple("other", 1), "k");

    KvAnswer duplicate = small.apply(txn);
    RequestOutcome outcome =
        small.machine.requestOutcome(new OutcomeQuery(request.clientId(), 1, 0), Rights.UNCHECKED);

    assertThat(reason(duplicate)).isEqualTo(Rejection.Reason.LEASE_NOT_FOUND);
    assertThat(outcome.answer()).isInstanceOf(KvAnswer.Rejected.class);
    assertThat(small.machine.storedAnswerBytes()).isZero();
  }

  @Test
  void theRevisionIsThatOfTheTransaction() {
    Txn.Done changed = (Txn.Done) apply(List.of(put("a", "1")));
    log.apply(new raftkv.state.model.GrantLease(null, 7, 1_000));
    Txn.Done unchanged = (Txn.Done) apply(List.of(remove(only("b"))));

    assertThat(changed.revision()).isEqualTo(changed.index());
    assertThat(unchanged.revision()).isEqualTo(changed.index());
    assertThat(unchanged.index()).isEqualTo(changed.index() + 2);
  }

  @Test
  void aKeyChangesAtMostOnceInATransaction() {
    TxnStep remove = new TxnStep.Remove(prefix("a"), false);
    TxnBranches either = new TxnBranches(List.of(), List.of(put("a", "1")), List.of(put("a", "2")));
    TxnStep nested = new TxnStep.Nested(either);

    assertThat(reason(apply(List.of(put("a", "1"), put("a", "2")))))
        .isEqualTo(Rejection.Reason.DUPLICATE_KEY);
    assertThat(reason(apply(List.of(put("a1", "1"), remove))))
        .isEqualTo(Rejection.Reason.DUPLICATE_KEY);
    assertThat(reason(apply(List.of(remove, put("a1", "1")))))
        .isEqualTo(Rejection.Reason.DUPLICATE_KEY);
    assertThat(reason(apply(List.of(put("a", "1"), nested))))
        .isEqualTo(Rejection.Reason.DUPLICATE_KEY);
    TxnBranches twiceOtherwise = new TxnBranches(List.of(), List.of(), List.of(nested, nested));
    assertThat(reason(apply(List.of(new TxnStep.Nested(twiceOtherwise)))))
        .isEqualTo(Rejection.Reason.DUPLICATE_KEY);
    assertThat(TxnRules.refusalOf(twiceOtherwise, KvLimits.DEFAULTS)).isNotNull();
    assertThat(apply(List.of(nested, remove(only("b"))))).isInstanceOf(Txn.Done.class);
  }

  @Test
  void tooManyOperationsAreRefused() {
    List<TxnStep> many = new ArrayList<>(Collections.nCopies(129, read("a")));
    assertThat(reason(apply(many))).isEqualTo(Rejection.Reason.TOO_MANY_OPERATIONS);
    assertThat(apply(many.subList(0, 128))).isInstanceOf(Txn.Done.class);
  }

  @Test
  void anAnswerAboveItsLimitHasNoEffect() {
    log.put("large1", "x".repeat(700_000));
    log.put("large2", "x".repeat(700_000));

    KvAnswer answer = apply(List.of(new TxnStep.Remove(prefix("large"), true)));

    assertThat(reason(answer)).isEqualTo(Rejection.Reason.ANSWER_TOO_LARGE);
    assertThat(log.machine.keyCount()).isEqualTo(2);
  }

  /**
   * As an int, the size of the first answer is negative, and that of the second below the limit.
   */
  @ParameterizedTest
  @ValueSource(ints = {70, 128, 130})
  void anAnswerOfGigabytesIsRejected(int reads) {
    KvAnswer.Rejected rejected = putWithReadsOf32MiB(log, reads);

    assertThat(rejected.reason()).isEqualTo(Rejection.Reason.ANSWER_TOO_LARGE);
    assertThat(rejected.number()).isGreaterThan(reads * (32L << 20));
    assertThat(log.version("other")).isZero();
  }

  /** The rejection is stored in the session, so replicas of every version must agree on it. */
  @Test
  void aSizeThatLevelTwoReportedModulo4GiBStaysAsItWas() {
    TestLog old = TestLog.with(KvLimits.DEFAULTS).raised(2, ModelLimits.withHistory(1 << 20));

    assertThat(putWithReadsOf32MiB(old, 130).number()).isBetween(64L << 20, 65L << 20);
    assertThat(putWithReadsOf32MiB(old, 70).number()).isGreaterThan(1L << 31);
  }

  private static KvAnswer.Rejected putWithReadsOf32MiB(TestLog log, int reads) {
    log.unchecked();
    for (int key = 0; key < 32; key++) {
      log.put("large" + key, "x".repeat(1 << 20));
    }
    TxnStep read = new TxnStep.Read(RangeQuery.all(prefix("large")), 0);
    TxnStep half =
        new TxnStep.Nested(
            new TxnBranches(List.of(), Collections.nCopies(reads / 2, read), List.of()));
    List<TxnStep> steps = List.of(put("other", "1"), half, half);
    return (KvAnswer.Rejected)
        log.apply(new Txn(null, new TxnBranches(List.of(), steps, List.of())));
  }

  /**
   * Every answer can be read back. A rejected transaction leaves entries and leases as they were.
   * The parameter is the seed. TestLog compares the hashes after each entry.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void randomTransactionsAreAllOrNothing(long seed) {
    Random random = new Random(seed);
    RandomTransactions commands = new RandomTransactions(random);
    int rejected = 0;
    for (int step = 0; step < 2_000; step++) {
      List<KvEntry> before = entries();
      int leases = log.machine.leases().count();
      KvCommand command = commands.command(null, log);
      KvAnswer answer = log.apply(command);
      if (answer instanceof KvAnswer.Rejected) {
        rejected++;
        assertThat(entries()).as("%s", command).isEqualTo(before);
        assertThat(log.machine.leases().count()).as("%s", command).isEqualTo(leases);
      }
      assertLeasesFit();
    }
    assertThat(rejected).isBetween(200, 1_800);
  }

  /** Each entry's lease exists and knows its key, and knows no others. */
  private void assertLeasesFit() {
    int leased = 0;
    for (KvEntry entry : entries()) {
      if (entry.lease() != KvEntry.NO_LEASE) {
        leased++;
        assertThat(log.machine.leases().keysOf(entry.lease()))
            .anyMatch(key -> Bytes.wrap(key).equals(entry.key()));
      }
    }
    int[] keys = {0};
    log.machine
        .leases()
        .capture()
        .all()
        .forEach(lease -> keys[0] += log.machine.leases().keyCount(lease.id()));
    assertThat(keys[0]).isEqualTo(leased);
  }

  private List<KvEntry> entries() {
    return log.machine.now().range(RangeQuery.all(prefix(""))).entries();
  }

  private boolean holds(Compare condition) {
    return txn(new TxnBranches(List.of(condition), List.of(), List.of())).succeeded();
  }

  private TxnResult.Branch txn(TxnBranches branches) {
    return ((Txn.Done) log.apply(new Txn(null, branches))).result();
  }

  private KvAnswer apply(List<TxnStep> steps) {
    return log.apply(new Txn(null, new TxnBranches(List.of(), steps, List.of())));
  }

  private static Rejection.Reason reason(KvAnswer answer) {
    return ((KvAnswer.Rejected) answer).reason();
  }

  private static List<String> found(TxnResult.Branch branch, int operation) {
    TxnResult.Found found = (TxnResult.Found) branch.results().get(operation);
    return found.range().entries().stream()
        .map(entry -> entry.keyText() + "=" + entry.value().text())
        .toList();
  }

  private static TxnStep put(String key, String value) {
    return TxnStep.Store.of(bytes(key), KvValue.text(value));
  }

  private static TxnStep remove(KeyRange range) {
    return new TxnStep.Remove(range, false);
  }

  private static TxnStep read(String key) {
    return new TxnStep.Read(RangeQuery.all(only(key)), 0);
  }

  private static KeyRange only(String key) {
    return KeyRange.only(bytes(key));
  }

  private static KeyRange prefix(String prefix) {
    return KeyRange.prefix(bytes(prefix));
  }
}
