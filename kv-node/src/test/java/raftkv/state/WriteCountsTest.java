package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.StateReader;
import raftkv.state.WriteCounts.Totals;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

class WriteCountsTest {
  private static final KvValue VALUE = KvValue.text("v");

  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS).raised(ModelLimits.withHistory(1 << 20));

  @Test
  void duplicateAndFailedComparisonStoreNothing() {
    log.put(TestLog.simple("client", 1), "a");
    log.put(TestLog.simple("client", 1), "a");
    log.apply(new CompareAndSet(null, bytes("a"), new Condition.Absent(), VALUE));
    log.apply(new CompareAndSet(null, bytes("b"), new Condition.Absent(), VALUE));
    log.apply(new Delete(null, bytes("a")));

    assertThat(log.machine.writes()).isEqualTo(new Totals(2, 1, 2));
  }

  @Test
  void eachKeyOfARevokedLeaseIsADelete() {
    log.apply(new GrantLease(null, 7, 1_000));
    log.apply(
        new Txn(null, new TxnBranches(List.of(), List.of(leased("a"), leased("b")), List.of())));
    log.apply(new RevokeLease(null, 7));

    assertThat(log.machine.writes()).isEqualTo(new Totals(2, 2, 1));
  }

  @Test
  void installingASnapshotKeepsTheCounts() {
    log.put("a", "v");
    StateReader reader = log.machine.reader();
    reader.take(log.snapshot());

    log.machine.release();
    log.machine.restore(reader.finish());

    assertThat(log.machine.writes()).isEqualTo(new Totals(1, 0, 0));
  }

  private static TxnStep leased(String key) {
    return new TxnStep.Store(bytes(key), VALUE, false, TxnStep.LeaseChange.ATTACH, 7, false);
  }
}
