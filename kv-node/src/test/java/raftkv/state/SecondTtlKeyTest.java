package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** A transaction that predicts the id of a key's own lease, and attaches a second key to it. */
final class SecondTtlKeyTest {
  private static final ModelLimits LIMITS = ModelLimits.withHistory(1 << 20);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS).raised(2, LIMITS);
  private long lease;

  @Test
  void isRejectedAtLevel3() {
    log.raised(3, LIMITS);

    assertThat(putBoth())
        .isEqualTo(new KvAnswer.Rejected(4, Rejection.Reason.LEASE_FULL, 1, false));
    assertThat(log.machine.keyCount()).isZero();
    assertThat(log.machine.leases().count()).isZero();
  }

  @Test
  void aStateWhoseKeyOutlivedItsLeaseLoads() {
    orphanSecondKey();

    KvStateMachine reloaded = log.reloaded();
    assertThat(reloaded.get(bytes("second")).lease()).isEqualTo(lease);
    assertThat(reloaded.heapBytes()).isEqualTo(log.machine.heapBytes());

    log.raised(3, LIMITS).apply(txn(store("second", LeaseChange.NONE, 0)));
    assertThat(log.reloaded().get(bytes("second")).version()).isEqualTo(2);
  }

  @Test
  void aLaterLeaseWithTheSameIdOwnsTheKeyOnlyOnceItIsWrittenAgain() {
    orphanSecondKey();
    log.raised(3, LIMITS).apply(new GrantLease(null, lease, 1_000));
    assertThat(log.machine.leases().keyCount(lease)).isZero();
    assertThat(log.reloaded().leases().keyCount(lease)).isZero();

    log.apply(txn(store("second", LeaseChange.ATTACH, lease)));
    assertThat(log.machine.leases().keyCount(lease)).isOne();
    assertThat(log.reloaded().leases().keyCount(lease)).isOne();
  }

  /** The lease would be gone by the time the second key is attached. */
  @Test
  void deletingTheFirstKeyInBetweenIsRefused() {
    lease = log.machine.leases().freeId(log.nextIndex(), 0);
    TxnStep delete = new TxnStep.Remove(KeyRange.prefix(bytes("f")), false);
    TxnStep nested = new TxnStep.Nested(txn(delete).branches());
    TxnStep first = store("first", LeaseChange.OWN, 1_000);

    assertThat(log.apply(txn(first, nested, store("second", LeaseChange.ATTACH, lease))))
        .isInstanceOf(KvAnswer.Refused.class);
  }

  private void orphanSecondKey() {
    assertThat(putBoth()).isInstanceOf(Txn.Done.class);
    log.apply(new Delete(null, bytes("first")));
    assertThat(log.machine.leases().count()).isZero();
  }

  private KvAnswer putBoth() {
    lease = log.machine.leases().freeId(log.nextIndex(), 0);
    return log.apply(
        txn(store("first", LeaseChange.OWN, 1_000), store("second", LeaseChange.ATTACH, lease)));
  }

  private static Txn txn(TxnStep... steps) {
    return new Txn(null, new TxnBranches(List.of(), List.of(steps), List.of()));
  }

  private static TxnStep store(String key, LeaseChange change, long number) {
    return new TxnStep.Store(bytes(key), KvValue.text("x"), false, change, number, false);
  }
}
