package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.image.StateFormat;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * Captured states: they never change, equal states have equal bytes, and a restored state machine
 * behaves like the original. The parameter is the seed.
 */
final class StateCaptureTest {
  /**
   * Values of the random commands have up to 45 bytes, so some are refused when they are applied.
   */
  private static final KvLimits TIGHT = new KvLimits(1_024, 42, 128, 1_000, 1 << 20, 12, 6, 600);

  private final KvStateMachine restored = KvStateMachine.empty();

  /**
   * Before and after the capture, sessions are evicted, answers are dropped, requests are cancelled
   * and limits change.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void aRestoredMachineBehavesLikeTheOriginal(long seed) {
    restoredBehavesLikeTheOriginal(seed, TestLog.with(TIGHT).unchecked());
  }

  /** With transactions, leases and a history that is often cut. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void aRestoredMachineOfLevel2BehavesLikeTheOriginal(long seed) {
    ModelLimits limits = new ModelLimits(20_000, 5, 3, 100, 400);
    restoredBehavesLikeTheOriginal(seed, TestLog.with(TIGHT).unchecked().raised(limits));
  }

  private void restoredBehavesLikeTheOriginal(long seed, TestLog log) {
    Random random = new Random(seed);
    RandomCommands commands = new RandomCommands(random);
    run(log, commands, random, 1_000 + random.nextInt(500));

    StateCapture capture = log.machine.captureState();
    int captured = log.entries.size();
    run(log, commands, random, 1_000);
    restored.restore(read(capture, log.machine.reader(), random));

    assertThat(restored.hash()).isEqualTo(capture.hash()).isEqualTo(restored.recomputeHash());
    assertThat(restored.appliedIndex()).isEqualTo(capture.index()).isEqualTo(captured);
    for (int i = captured; i < log.entries.size(); i++) {
      LogEntry entry = log.entries.get(i);
      assertThat(restored.apply(entry)).as("%s", entry).isEqualTo(log.answers.get(i));
    }
    assertThat(restored.hash()).isEqualTo(log.machine.hash()).isEqualTo(restored.recomputeHash());
    assertThat(restored.storedAnswerBytes()).isEqualTo(log.machine.storedAnswerBytes());
    assertThat(restored.heapBytes()).isEqualTo(log.machine.heapBytes());
    assertThat(restored.limits()).isEqualTo(log.machine.limits());
    assertThat(restored.membership()).isEqualTo(log.machine.membership());
    assertThat(bytes(restored.captureState())).isEqualTo(bytes(log.machine.captureState()));
  }

  /** The pieces are the same if they are made after a thousand further entries. */
  @ParameterizedTest
  @ValueSource(longs = {7, 8, 9})
  void aCaptureDoesNotChangeWhileEntriesAreApplied(long seed) {
    Random random = new Random(seed);
    RandomCommands commands = new RandomCommands(random);
    TestLog log = TestLog.with(TIGHT).unchecked();
    run(log, commands, random, 800);

    StateCapture capture = log.machine.captureState();
    byte[] atOnce = bytes(capture);
    run(log, commands, random, 500);
    StateCapture second = log.machine.captureState();
    byte[] secondAtOnce = bytes(second);
    run(log, commands, random, 500);

    assertThat(bytes(capture)).isEqualTo(atOnce);
    assertThat(bytes(second)).isEqualTo(secondAtOnce).isNotEqualTo(atOnce);
    assertThat(log.machine.hash()).isEqualTo(log.machine.recomputeHash());
  }

  @Test
  void aCheckerComputesTheSameAndKeepsNothing() {
    TestLog log = small();
    StateCapture capture = log.machine.captureState();

    StateImage checked = read(capture, log.machine.checker(), new Random(1));

    assertThat(checked.hash()).isEqualTo(capture.hash());
    assertThat(checked.index()).isEqualTo(capture.index());
    assertThat(checked.membership()).isEqualTo(capture.membership());
    assertThatThrownBy(() -> restored.restore(checked)).hasMessageContaining("only checked");
  }

  /** The state has many pieces, and items that are longer than a piece. */
  @Test
  void piecesAreBoundedAndHoldValuesOfAnySize() {
    TestLog log = TestLog.with(KvLimits.DEFAULTS).unchecked();
    for (int i = 0; i < 3_000; i++) {
      log.put("key" + i, "value".repeat(1 + i % 40));
    }
    log.put(TestLog.simple("client", 1), "large", "x".repeat(1 << 20));
    log.apply(new Delete(TestLog.simple("client", 2), TestLog.bytes("large")));
    log.put("large", "y".repeat(1 << 20));

    StateCapture capture = log.machine.captureState();
    int large = 0;
    for (Iterator<Bytes> pieces = capture.pieces(); pieces.hasNext(); ) {
      large += pieces.next().length() > StateFormat.PIECE_BYTES ? 1 : 0;
    }
    restored.restore(read(capture, restored.reader(), new Random(2)));

    assertThat(large).isEqualTo(2);
    assertThat(restored.hash()).isEqualTo(capture.hash());
    assertThat(restored.keyCount()).isEqualTo(3_001);
  }

  @Test
  void aStateThatEndsEarlyIsRefused() {
    byte[] whole = bytes(small().machine.captureState());

    for (int length = 0; length < whole.length; length++) {
      byte[] part = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> readAll(part)).as("%d bytes", length).isInstanceOf(Refusal.class);
    }
  }

  /**
   * Safety rule 8.4: damaged input causes only a MalformedInput, and a damaged length allocates no
   * memory.
   */
  @Test
  void everyFlippedByteIsRefusedOrChangesTheHash() {
    assertEveryFlippedByteIsNoticed(small());
  }

  @Tag("long")
  @Test
  void everyFlippedByteOfAStateOfLevel2IsRefusedOrChangesTheHash() {
    TestLog log = small().raised(ModelLimits.withHistory(2_000));
    log.apply(new GrantLease(null, 7, 1_000));
    log.apply(new GrantLease(null, 8, 1_000));
    TxnStep leased =
        new TxnStep.Store(
            TestLog.bytes("d"), KvValue.text("e"), false, TxnStep.LeaseChange.ATTACH, 7, false);
    TxnStep remove = new TxnStep.Remove(KeyRange.prefix(TestLog.bytes("a")), true);
    log.apply(new Txn(null, new TxnBranches(List.of(), List.of(leased, remove), List.of())));
    log.put("d", "f");
    assertEveryFlippedByteIsNoticed(log);
  }

  private static void assertEveryFlippedByteIsNoticed(TestLog log) {
    byte[] whole = bytes(log.machine.captureState());
    int refused = 0;
    for (int at = 0; at < whole.length; at++) {
      for (int bit = 0; bit < 8; bit++) {
        byte[] flipped = whole.clone();
        flipped[at] ^= (byte) (1 << bit);
        assertThat(refusalOf(flipped, log.machine.checker()))
            .as("verifying and loading agree on bit %d of byte %d", bit, at)
            .isEqualTo(refusalOf(flipped, log.machine.reader()));
        refused += refusesOrDiffers(flipped, log) ? 1 : 0;
      }
    }
    assertThat(refused).isEqualTo(whole.length * 8);
  }

  @Test
  void nothingIsCapturedBeforeTheClusterIsFormed() {
    assertThatThrownBy(restored::captureState).isInstanceOf(IllegalStateException.class);
  }

  private static String refusalOf(byte[] state, StateReader reader) {
    try {
      reader.take(Bytes.wrap(state));
      reader.finish();
      return "none";
    } catch (MalformedInput refused) {
      return refused.getMessage();
    }
  }

  private static boolean refusesOrDiffers(byte[] state, TestLog log) {
    try {
      StateImage image = readAll(state);
      boolean facts =
          image.index() == log.machine.appliedIndex()
              && image.membership().equals(log.machine.membership());
      return !facts || !image.hash().equals(log.machine.hash());
    } catch (Refusal refusal) {
      return true;
    }
  }

  private static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Refusal(MalformedInput cause) {
      super(cause);
    }
  }

  /** Any other exception than {@link MalformedInput} fails the test. */
  private static StateImage readAll(byte[] state) {
    try {
      StateReader reader = KvStateMachine.empty().reader();
      reader.take(Bytes.wrap(state));
      return reader.finish();
    } catch (MalformedInput refused) {
      throw new Refusal(refused);
    }
  }

  /**
   * Creates a log whose state has every kind of item: dropped, stored and sealed requests, all
   * kinds of sessions, and an eviction.
   */
  private static TestLog small() {
    TestLog log = TestLog.with(KvLimits.DEFAULTS.withMaxSessions(4).withMaxStoredAnswerBytes(70));
    for (int client = 0; client < 6; client++) {
      log.put(TestLog.simple("simple" + client, 1).withSessionStart(log.nextIndex() - 1), "a");
    }
    log.put(TestLog.windowed("window", 3, 0).withSessionStart(log.nextIndex() - 1), "b");
    log.put(TestLog.windowed("window", 1, 0).withSessionStart(log.nextIndex() - 2), "c");
    log.cancel(TestLog.simple("sealed", 1).withSessionStart(log.nextIndex() - 1));
    return log;
  }

  private static void run(TestLog log, RandomCommands commands, Random random, int steps) {
    for (int step = 0; step < steps; step++) {
      int kind = random.nextInt(200);
      if (kind == 0) {
        commands.admit(log);
      } else if (kind == 1) {
        KvLimits other = TIGHT.withMaxSessions(8 + random.nextInt(8));
        log.append(EntryKind.SETTINGS, TestLog.settings(other).encode());
      } else {
        log.apply(commands.next(log));
      }
    }
  }

  private static byte[] bytes(StateCapture capture) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    capture.pieces().forEachRemaining(b -> all.write(b.array(), b.offset(), b.length()));
    return all.toByteArray();
  }

  /** Reads the state from pieces of random sizes. */
  private static StateImage read(StateCapture capture, StateReader reader, Random random) {
    byte[] all = bytes(capture);
    for (int at = 0; at < all.length; ) {
      int most = random.nextInt(4) == 0 ? 10 : 5_000;
      int length = Math.min(1 + random.nextInt(most), all.length - at);
      reader.take(Bytes.wrap(all, at, length));
      at += length;
    }
    return reader.finish();
  }
}
