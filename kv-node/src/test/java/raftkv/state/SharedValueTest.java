package raftkv.state;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogPosition;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.values.ValueCache;

/**
 * When a value shares the array of its log entry, and that no key pins more than that (ADR 109).
 */
class SharedValueTest {
  private static final String LARGE = "0123456789abcdef".repeat(256);
  private static final ModelLimits LIMITS = ModelLimits.withHistory(1 << 20);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS).raised(LIMITS);

  @Test
  void aValueThatFillsItsEntryIsNotCopied() {
    for (String value : List.of(LARGE, LARGE + "changed")) {
      log.put("k", value);

      KvEntry entry = entryOf(log.machine, "k");
      assertThat(entry.valueBytes().array()).isSameAs(lastEntry().array());
      assertThat(entry.value().text()).isEqualTo(value);
      assertThat(entry.valueArray()).isEqualTo(bytes(value).array());
      assertThat(entry.keyArray()).hasSize(1);
    }
  }

  @Test
  void theEntryIsReleasedWithTheCachedValue() {
    log.put("k", LARGE);

    log.machine.valueCache().place(position -> 1L << 40);
    log.machine.valueCache().trim(0);

    assertThat(requireNonNull(entryOf(log.machine, "k").handle()).cached()).isNull();
  }

  @Test
  void valuesOfOneTransactionDoNotPinEachOther() {
    log.apply(new Txn(null, new TxnBranches(List.of(), List.of(put("a"), put("b")), List.of())));

    assertPinsNothing(log.machine, "a", LARGE);
    assertPinsNothing(log.machine, "b", LARGE);
  }

  @Test
  void aValueDoesNotPinTheBatchThatHoldsItsEntry() {
    Bytes command = CommandCodec.encode(new Put(null, bytes("k"), KvValue.text(LARGE)));
    Bytes entry =
        new EntryCodec()
            .encode(new LogPosition(log.nextIndex(), 2), EntryKind.COMMAND, command)
            .encoded();
    byte[] batch = new byte[2 * entry.length()];
    System.arraycopy(entry.array(), 0, batch, entry.length(), entry.length());

    log.machine.apply(EntryCodec.decode(Bytes.wrap(batch).from(entry.length())));

    assertPinsNothing(log.machine, "k", LARGE);
  }

  @Test
  void valuesThatAreNeverEvictedPinNothing() {
    log.put("small", "v".repeat(511));
    assertPinsNothing(log.machine, "small", "v".repeat(511));

    TestLog onHeap = TestLog.with(KvLimits.DEFAULTS).raised(2, LIMITS);
    onHeap.put("k", LARGE);
    assertPinsNothing(onHeap.machine, "k", LARGE);
  }

  @Test
  void aValueFromASnapshotDoesNotPinItsChunk() {
    String value = LARGE.repeat(16);
    log.put("k", value);

    assertPinsNothing(log.reloaded(), "k", value);
  }

  @Test
  void theSlackIsAnEighthOfTheValueInHeapBytes() {
    assertThat(ValueCache.mayShare(Bytes.wrap(new byte[900], 100, 800))).isTrue();
    assertThat(ValueCache.mayShare(Bytes.wrap(new byte[901], 100, 800))).isFalse();
    // G1 would give this array whole regions, but not a copy of the value.
    assertThat(ValueCache.mayShare(Bytes.wrap(new byte[512 << 10]).from(100))).isFalse();
  }

  private static TxnStep put(String key) {
    return new TxnStep.Store(
        bytes(key), KvValue.text(LARGE), false, TxnStep.LeaseChange.NONE, 0, false);
  }

  private Bytes lastEntry() {
    return log.entries.getLast().encoded();
  }

  private static KvEntry entryOf(KvStateMachine machine, String key) {
    return requireNonNull(machine.get(bytes(key)));
  }

  private static void assertPinsNothing(KvStateMachine machine, String key, String value) {
    assertThat(entryOf(machine, key).valueBytes().array()).isEqualTo(bytes(value).array());
  }
}
