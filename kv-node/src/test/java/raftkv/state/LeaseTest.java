package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.state.model.EndLeases;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;
import raftkv.state.store.History;

/** Leases: which keys end with them, and which end of a lease counts. */
final class LeaseTest {
  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(1 << 20));

  @Test
  void theKeysOfALeaseEndWithItInTheirOrder() {
    grant(7);
    put("b", LeaseChange.ATTACH, 7);
    put("a", LeaseChange.ATTACH, 7);
    put("other", LeaseChange.NONE, 0);

    RevokeLease.Done done = (RevokeLease.Done) log.apply(new RevokeLease(null, 7));

    assertThat(done.keys()).isEqualTo(2);
    assertThat(log.machine.keyCount()).isEqualTo(1);
    History.View history = log.machine.history();
    assertThat(history.at(history.end - 2).key()).containsExactly('a');
    assertThat(history.at(history.end - 1).key()).containsExactly('b');
    assertThat(history.at(history.end - 1).index()).isEqualTo(log.machine.appliedIndex());
  }

  /**
   * The end of the first grant arrives after the lease was revoked and granted again under the same
   * id: the second one stays.
   */
  @Test
  void anOldEndDoesNotKillANewLeaseWithTheSameId() {
    long first = grant(7);
    log.apply(new RevokeLease(null, 7));
    long second = grant(7);
    put("a", LeaseChange.ATTACH, 7);

    end(7, first);
    assertThat(log.machine.keyCount()).isEqualTo(1);
    end(7, second);
    assertThat(log.machine.keyCount()).isZero();
    assertThat(log.machine.leases().count()).isZero();
  }

  @Test
  void aPutWithoutALeaseTakesTheKeyOffItsLease() {
    long granted = grant(7);
    put("a", LeaseChange.ATTACH, 7);
    log.put("a", "stays");

    end(7, granted);

    assertThat(log.version("a")).isEqualTo(2);
  }

  @Test
  void aLeaseOfOneKeyGoesWhenTheKeyLeavesIt() {
    long first = put("a", LeaseChange.OWN, 1_000);
    long second = put("a", LeaseChange.OWN, 1_000);
    assertThat(second).isNotEqualTo(first);
    assertThat(log.machine.leases().count()).isEqualTo(1);
    assertThat(log.machine.leases().get(second).ttlMillis()).isEqualTo(1_000);

    put("a", LeaseChange.KEEP, 0);
    assertThat(log.machine.leases().count()).isEqualTo(1);
    put("a", LeaseChange.NONE, 0);
    assertThat(log.machine.leases().count()).isZero();
  }

  /** The lease would go with its first key, and leave the second one without a lease. */
  @Test
  void noOtherKeyCanJoinALeaseOfOneKey() {
    long own = put("a", LeaseChange.OWN, 1_000);

    KvAnswer answer = apply(store("b", LeaseChange.ATTACH, own));

    assertThat(((KvAnswer.Rejected) answer).reason()).isEqualTo(Rejection.Reason.LEASE_FULL);
  }

  @Test
  void whatIsLeftOfALeaseIsStoredForItsGrantOnly() {
    long granted = grant(7);
    log.apply(new LeaseTimes(List.of(new LeaseTimes.Left(7, granted - 1, 300))));
    assertThat(log.machine.leases().get(7).leftMillis()).isEqualTo(1_000);
    log.apply(new LeaseTimes(List.of(new LeaseTimes.Left(7, granted, 300))));
    assertThat(log.machine.leases().get(7).leftMillis()).isEqualTo(300);
  }

  @Test
  void aLeaseTakesALimitedNumberOfKeys() {
    ModelLimits two = new ModelLimits(1 << 20, 1, 2, 100, 1 << 20);
    TestLog tight = TestLog.with(KvLimits.DEFAULTS).raised(two);
    tight.apply(new GrantLease(null, 7, 1_000));
    TxnStep a = store("a", LeaseChange.ATTACH, 7);
    TxnStep b = store("b", LeaseChange.ATTACH, 7);
    TxnStep c = store("c", LeaseChange.ATTACH, 7);

    KvAnswer three = tight.apply(txn(List.of(a, b, c)));
    assertThat(((KvAnswer.Rejected) three).reason()).isEqualTo(Rejection.Reason.LEASE_FULL);
    assertThat(tight.apply(txn(List.of(a, b)))).isInstanceOf(Txn.Done.class);
    assertThat(tight.apply(txn(List.of(a, b)))).isInstanceOf(Txn.Done.class);
    KvAnswer second = tight.apply(new GrantLease(null, 8, 1_000));
    assertThat(((KvAnswer.Rejected) second).reason()).isEqualTo(Rejection.Reason.TOO_MANY_LEASES);
  }

  @Test
  void ticksCountASilentLeaseDownFromItsRecordAndNeverEndIt() {
    long granted = grant(7);
    grant(8);
    tick(5_000, new LeaseTimes.Left(7, granted, 800));
    tick(300);
    assertThat(log.reloaded().leaseBook().find(7).leftMillis()).isEqualTo(500);
    assertThat(log.reloaded().leaseBook().find(8).leftMillis()).isEqualTo(1_000);

    tick(9_000);
    assertThat(log.machine.leaseBook().find(7).leftMillis()).isZero();
    assertThat(log.reloaded().leases().silentCount()).isEqualTo(1);

    tick(1, new LeaseTimes.Left(7, granted, 1_000));
    tick(300);
    assertThat(log.machine.leaseBook().find(7).leftMillis()).isEqualTo(1_000);
    assertThat(log.machine.leases().silentCount()).isZero();
  }

  private void tick(long millis, LeaseTimes.Left... times) {
    log.apply(new LeaseTick(millis, new LeaseTimes(List.of(times))));
  }

  private long grant(long lease) {
    return ((GrantLease.Done) log.apply(new GrantLease(null, lease, 1_000))).index();
  }

  private void end(long lease, long grantIndex) {
    log.apply(new EndLeases(List.of(new EndLeases.Ended(lease, grantIndex))));
  }

  /** Returns the lease that the key has then. */
  private long put(String key, LeaseChange lease, long number) {
    Txn.Done done = (Txn.Done) apply(store(key, lease, number));
    long attached = ((TxnResult.Stored) done.result().results().get(0)).lease();
    KvEntry entry = log.machine.get(bytes(key));
    assertThat(entry.lease()).isEqualTo(attached);
    return attached;
  }

  private KvAnswer apply(TxnStep step) {
    return log.apply(txn(List.of(step)));
  }

  private static Txn txn(List<TxnStep> steps) {
    return new Txn(null, new TxnBranches(List.of(), steps, List.of()));
  }

  private static TxnStep store(String key, LeaseChange lease, long number) {
    return new TxnStep.Store(bytes(key), KvValue.text("x"), false, lease, number, false);
  }
}
