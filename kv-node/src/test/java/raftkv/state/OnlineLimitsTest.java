package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.ports.MemoryPlan;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.Rejection;
import raftkv.state.model.SetLimits;
import raftkv.state.model.SizeLimit;
import raftkv.state.model.TrimHistory;

/** Limits and accounting from level 3 on (ADR 62). */
final class OnlineLimitsTest {
  private static final long GIB = 1L << 30;
  private static final String KEY = "k".repeat(50);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS);
  private final KvStateMachine machine = log.machine;

  @ParameterizedTest
  @CsvSource({"2, 1024, 1048576", "3, 65536, 1572864"})
  void sizesAtAndBeyondTheDefaults(int level, int keyBytes, int valueBytes) {
    raise(2);
    raise(level);

    assertThat(log.put("k".repeat(keyBytes), "v".repeat(valueBytes))).isInstanceOf(Put.Done.class);
    assertThat(log.put("k".repeat(keyBytes + 1), "")).isInstanceOf(KvAnswer.LimitExceeded.class);
    assertThat(log.put("k", "v".repeat(valueBytes + 1))).isInstanceOf(KvAnswer.LimitExceeded.class);
  }

  @Test
  void theLargestEntrySurvivesLoweredLimitsAndCanBeDeleted() {
    raise(3);
    set(Limit.VALUE_BYTES, 1_792 << 10);
    String key = "k".repeat(64 << 10);
    log.put(key, "v".repeat(1_792 << 10));
    set(Limit.KEY_BYTES, 10);
    set(Limit.VALUE_BYTES, 20);

    assertThat(log.put(KEY, "")).isEqualTo(new KvAnswer.LimitExceeded(SizeLimit.KEY, 50, 10));
    assertThat(log.reloaded().limits()).isEqualTo(machine.limits());
    assertThat(log.reloaded().keyCount()).isOne();
    log.apply(new Delete(TestLog.simple("c", 1), bytes(key), Delete.ANY));
    assertThat(log.reloaded().keyCount()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"511, 511, 0", "512, 32, 512", "1000000, 32, 1000000"})
  void anUpgradeCountsLargeValuesOnDisk(int length, long inHeap, long onDisk) {
    raise(2);
    log.put(KEY, "a".repeat(length));
    log.put(KEY, "b".repeat(length));
    long before = machine.dataBytes();
    raise(3);

    assertThat(machine.dataBytes()).isEqualTo(112 + 50 + inHeap).isLessThanOrEqualTo(before);
    assertThat(machine.liveBytes()).isEqualTo(machine.dataBytes() + onDisk);
    assertThat(machine.storedValueBytes()).isEqualTo(2 * onDisk);
    assertThat(log.reloaded().heapBytes()).isEqualTo(machine.heapBytes());
    log.put("other", "");
    log.apply(new TrimHistory(Long.MAX_VALUE));
    assertThat(machine.storedValueBytes()).isEqualTo(onDisk);
  }

  @Test
  void theCapsAdmitTheDocumentedCapacities() {
    raise(3);
    log.put(KEY, "a".repeat(4_096));
    long perKey = machine.dataBytes();
    long before = machine.heapBytes();
    log.put(KEY, "b".repeat(4_096));
    assertThat(before - perKey).as("a creation, with its key").isEqualTo(72 + 50);
    long perChange = machine.heapBytes() - before;
    log.put(KEY, "c".repeat(100));

    assertThat(2_000_000 * perKey).isLessThan(MemoryPlan.index(GIB));
    assertThat(600_000 * perChange).isLessThan(MemoryPlan.history(GIB, 2_000_000 * perKey));
    assertThat(10_000_000 * machine.dataBytes()).isLessThan(MemoryPlan.index(4 * GIB));
  }

  @Test
  void historyFollowsTheSmallestHeapAndCapturesStayIntact() {
    raise(3);
    log.apply(new SetLimits(OnlineLimits.ofHeap(1, GIB)));
    log.unchecked();
    for (int i = 0; i < 3_000; i++) {
      log.put(KEY, "v".repeat(400));
    }
    assertThat(machine.historyBytes()).as("beyond the size of level 2").isGreaterThan(1 << 20);
    KvCapture captured = (KvCapture) machine.captureState();

    log.apply(new SetLimits(OnlineLimits.ofHeap(2, 400_000)));

    assertThat(machine.heapBytes() - machine.dataBytes()).isBetween(99_000L, 100_000L);
    assertThat(log.reloaded().onlineLimits()).isEqualTo(machine.onlineLimits());
    for (int i = 0; i < 3_000; i++) {
      assertThat(captured.model().history().at(i).after().version()).isEqualTo(i + 1);
    }
    set(Limit.HISTORY_BYTES, 10_000);
    assertThat(machine.historyBytes()).isBetween(9_000L, 10_000L);
  }

  @Test
  void aRestoredClusterKeepsTheLimitsButNotTheOldMembersHeaps() {
    raise(3);
    set(Limit.DATA_BYTES, 77);
    log.apply(new SetLimits(OnlineLimits.ofHeap(3, GIB)));

    machine.restore(
        new NewBeginning((KvCapture) machine.captureState(), entry -> true)
            .at(100, machine.membership()));

    assertThat(machine.onlineLimits().heaps()).isEmpty();
    assertThat(machine.onlineLimits().bound(Limit.DATA_BYTES)).isEqualTo(77);
    assertThat(machine.hash()).isEqualTo(machine.recomputeHash());
  }

  /** kube-apiserver compacts at the revision that it saw five minutes earlier. */
  @Test
  void aClientCanCompactWhatWasTrimmed() {
    raise(3);
    for (int i = 0; i < 10; i++) {
      log.put(KEY, "v");
    }
    log.apply(new TrimHistory(9));

    assertThat(log.apply(new Compact(null, 5))).isInstanceOf(Compact.Done.class);
    assertThat(machine.history().oldest).isEqualTo(9);
  }

  @Test
  void anOldPointReadNeedsLittleWorkAndANarrowRangeLittleMemory() throws Rejection {
    raise(3);
    log.put(KEY, "old");
    long revision = machine.appliedIndex();
    log.unchecked();
    for (int i = 0; i < 5_000; i++) {
      log.put("other" + i, "");
    }
    log.apply(new Delete(null, bytes(KEY), Delete.ANY));

    assertThat(machine.view(32).get(bytes(KEY).array(), revision).value().text()).isEqualTo("old");
    assertThat(machine.view(32).get(bytes("other7").array(), revision)).isNull();
    KeyRange narrow = KeyRange.prefix(bytes("k"));
    assertThat(machine.captureView().entriesAt(revision + 4_000, narrow).count()).isOne();
    assertThat(machine.view(0).entriesAt(revision + 4_000, narrow).count()).as("cached").isOne();
  }

  private void raise(int level) {
    log.apply(RaiseLevel.withDefaults(level, 1 << 20));
  }

  private void set(Limit limit, long value) {
    log.apply(new SetLimits(OnlineLimits.of(Map.of(limit, value))));
  }
}
