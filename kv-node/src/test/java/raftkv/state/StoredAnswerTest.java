package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;
import static raftkv.state.TestLog.simple;
import static raftkv.state.TestLog.windowed;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.state.auth.Rights;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.model.SetLimits;
import raftkv.state.model.SizeLimit;

/** Safety rule 4.3: fingerprints, stored answers, and the limit on their size. */
final class StoredAnswerTest {
  private final TestLog log = TestLog.with(KvLimits.DEFAULTS);

  @Test
  void anotherPayloadUnderTheSameNumberIsRefusedAndNotStored() {
    log.put(simple("c", 1), "k", "first");

    assertThat(log.put(simple("c", 1), "k", "second")).isEqualTo(new KvAnswer.SeqNumReused(2));
    assertThat(log.machine.get(bytes("k")).value().text()).isEqualTo("first");
    assertThat(log.put(simple("c", 1), "k", "first")).isEqualTo(new Put.Done(2, 2, 1, true));
  }

  /**
   * Each command differs from the first one in one part: kind, key, value, type of the value, or
   * condition.
   */
  @Test
  void everyPartOfTheOperationIsInTheFingerprint() {
    RequestIdentity request = simple("c", 1);
    KvValue value = KvValue.text("v");
    Condition absent = new Condition.Absent();
    log.apply(new CompareAndSet(request, bytes("k"), absent, value));

    List<KvCommand> others =
        List.of(
            new Put(request, bytes("k"), value),
            new Delete(request, bytes("k")),
            new Delete(request, bytes("k"), 2),
            new CompareAndSet(request, bytes("l"), absent, value),
            new CompareAndSet(request, bytes("k"), absent, KvValue.text("w")),
            new CompareAndSet(request, bytes("k"), absent, KvValue.bytes(new byte[] {'v'})),
            new CompareAndSet(request, bytes("k"), new Condition.ModIndexIs(0), value),
            new CompareAndSet(request, bytes("k"), new Condition.ValueIs(KvValue.text("")), value));

    for (KvCommand other : others) {
      assertThat(log.apply(other)).as("%s", other).isEqualTo(new KvAnswer.SeqNumReused(2));
    }
  }

  @Test
  void theConditionOfADeleteIsInTheFingerprint() {
    log.apply(new Delete(simple("c", 1), bytes("k"), 5));

    assertThat(log.apply(new Delete(simple("c", 1), bytes("k"), 6)))
        .isEqualTo(new KvAnswer.SeqNumReused(2));
    assertThat(log.apply(new Delete(simple("c", 1), bytes("k"))))
        .isEqualTo(new KvAnswer.SeqNumReused(2));
    assertThat(log.apply(new Delete(simple("c", 1), bytes("k"), 5)).deduplicated()).isTrue();
  }

  /** Copies of a request may differ in ack_seq and session_start. */
  @Test
  void theFingerprintIsOverTheOperationAlone() {
    log.put(windowed("c", 5, 2), "k");

    assertThat(log.put(windowed("c", 5, 4).withSessionStart(1), "k").deduplicated()).isTrue();
  }

  /** Safety rule 4.8: if the condition were checked again, it would not hold. */
  @Test
  void aDuplicateOfACompareAndSetGetsTheFirstAnswer() {
    KvCommand cas =
        new CompareAndSet(simple("c", 1), bytes("k"), new Condition.Absent(), KvValue.text("mine"));
    log.apply(cas);
    log.put("k", "theirs");

    KvAnswer again = log.apply(cas);

    KvEntry first = KvEntry.of(bytes("k"), KvValue.text("mine"), new KvEntry.Versions(2, 2, 1));
    assertThat(again).isEqualTo(new CompareAndSet.Done(2, true, first, true));
  }

  @Test
  void aConditionThatDidNotHoldIsADefiniteResultAndStored() {
    log.put("k", "there");
    KvCommand cas =
        new CompareAndSet(simple("c", 1), bytes("k"), new Condition.Absent(), KvValue.text("mine"));
    CompareAndSet.Done first = (CompareAndSet.Done) log.apply(cas);
    log.apply(new Delete(null, bytes("k")));

    KvAnswer again = log.apply(cas);

    assertThat(first.succeeded()).isFalse();
    assertThat(first.entry().value().text()).isEqualTo("there");
    assertThat(again).isEqualTo(new CompareAndSet.Done(3, false, first.entry(), true));
    assertThat(log.machine.get(bytes("k"))).isNull();
  }

  @Test
  void aDeleteOfAMissingKeyConsumesNumberAndIndex() {
    KvCommand delete = new Delete(simple("c", 1), bytes("k"));

    assertThat(log.apply(delete)).isEqualTo(new Delete.Done(2, false, null, false));
    log.put("k", "v");
    assertThat(log.apply(delete)).isEqualTo(new Delete.Done(2, false, null, true));
    assertThat(log.version("k")).isEqualTo(1);
  }

  @Test
  void limitOnBytesDropsTheOldestAnswersButKeepsTheirRequests() {
    long answerBytes = AnswerCodec.encode(new Put.Done(1, 1, 1, false)).length();
    TestLog small = TestLog.with(KvLimits.DEFAULTS.withMaxStoredAnswerBytes(2 * answerBytes));
    small.put(simple("a", 1), "k");
    small.put(windowed("b", 1, 0), "k");
    small.put(simple("a", 2), "k");

    assertThat(small.machine.storedAnswerBytes()).isEqualTo(2 * answerBytes);
    assertThat(small.put(simple("a", 1), "k")).isEqualTo(new KvAnswer.AnswerForgotten(2));
    assertThat(small.put(simple("a", 1), "k", "x")).isEqualTo(new KvAnswer.SeqNumReused(2));
    assertThat(small.outcome("a", 1))
        .isEqualTo(new RequestOutcome(RequestOutcome.Kind.APPLIED, 2, null));
    assertThat(small.put(windowed("b", 1, 0), "k")).isInstanceOf(Put.Done.class);
    assertThat(small.put(simple("a", 2), "k").deduplicated()).isTrue();
    assertThat(small.version("k")).isEqualTo(3);
  }

  @Test
  void whetherTheConditionHeldOutlivesTheAnswerButNotASnapshot() {
    TestLog none = TestLog.with(KvLimits.DEFAULTS.withMaxStoredAnswerBytes(0));
    none.put(simple("c", 1), "k");
    none.apply(new Delete(simple("c", 2), bytes("k"), 99));

    assertThat(none.machine.succeeded(simple("c", 1), 2, Rights.UNCHECKED)).contains(true);
    assertThat(none.machine.succeeded(simple("c", 2), 3, Rights.UNCHECKED)).contains(false);
    assertThat(none.machine.succeeded(simple("c", 2), 2, Rights.UNCHECKED)).isEmpty();
    assertThat(none.reloaded().succeeded(simple("c", 2), 3, Rights.UNCHECKED)).isEmpty();
  }

  @Test
  void anAnswerAboveTheWholeLimitIsNotStored() {
    TestLog none = TestLog.with(KvLimits.DEFAULTS.withMaxStoredAnswerBytes(0));

    assertThat(none.put(simple("a", 1), "k")).isInstanceOf(Put.Done.class);
    assertThat(none.put(simple("a", 1), "k")).isEqualTo(new KvAnswer.AnswerForgotten(2));
    assertThat(none.machine.storedAnswerBytes()).isZero();
  }

  /** ADR 62 counts the whole state. Completed requests stay when their answers are dropped. */
  @Test
  void completedRequestsWithoutAnswersAreCounted() {
    TestLog none = TestLog.with(KvLimits.DEFAULTS.withMaxStoredAnswerBytes(0).withMaxSessions(4));
    long session = heapBytesAfter(none, new Delete(simple("a", 1), bytes("k")));
    long done = heapBytesAfter(none, new Delete(simple("a", 2), bytes("k"))) - session;
    assertThat(done).as("a completed request").isBetween(64L, 96L);
    assertThat(session).isGreaterThan(5 * done);

    none.apply(new Delete(windowed("w", 3, 0), bytes("k")));
    assertThat(heapBytesAfter(none, new Cancel(simple("w", 2))))
        .as("with a sealed request")
        .isEqualTo(2 * session + 2 * done);
    assertThat(heapBytesAfter(none, new Delete(windowed("w", 4, 3), bytes("k"))))
        .as("requests below the floor are removed")
        .isEqualTo(2 * session + done);

    for (int i = 0; i < 12; i++) {
      none.put(simple("filler" + i, 1).withSessionStart(none.nextIndex() - 1), "k");
      none.put(simple("filler" + i, 2).withSessionStart(none.nextIndex() - 1), "k");
    }
    none.apply(new Delete(null, bytes("k")));
    assertThat(none.machine.heapBytes())
        .as("requests of evicted sessions are removed")
        .isEqualTo(4 * (session + done));
  }

  private static long heapBytesAfter(TestLog log, KvCommand command) {
    log.apply(command);
    return log.machine.heapBytes();
  }

  private static TestLog withHeap(int level, long heapBytes) {
    TestLog log = TestLog.with(KvLimits.DEFAULTS);
    log.apply(RaiseLevel.withDefaults(level, 1 << 20));
    log.apply(new SetLimits(OnlineLimits.ofHeap(1, heapBytes)));
    return log;
  }

  private static void deleteLargeValuesOneByOne(TestLog log) {
    for (int i = 0; i < 24; i++) {
      log.put("k" + i, "v".repeat(20_000));
    }
    for (int i = 0; i < 24; i++) {
      log.apply(new Delete(simple("c" + i, 1), bytes("k" + i)));
    }
  }

  @Test
  void fromLevelFiveDeletesDoNotFillTheStoreAndAnswersStayWithinTheirShare() {
    TestLog log = withHeap(5, 16 * 100_000);
    log.put(simple("small", 1), "other");
    long other = log.machine.dataBytes();

    deleteLargeValuesOneByOne(log);

    assertThat(log.machine.dataBytes()).isEqualTo(other);
    assertThat(log.machine.storedAnswerBytes()).isBetween(80_000L, 100_000L);
    assertThat(log.put(simple("small", 1), "other").deduplicated()).isTrue();
    assertThat(log.apply(new Delete(simple("c23", 1), bytes("k23"))).deduplicated()).isTrue();
    assertThat(log.apply(new Delete(simple("c0", 1), bytes("k0"))))
        .isInstanceOf(KvAnswer.AnswerForgotten.class);
    assertThat(log.reloaded().dataBytes()).isEqualTo(other);
  }

  @Test
  void levelFourCountsAnswersAsDataUntilItIsRaised() {
    TestLog log = withHeap(4, 16 * 100_000);
    deleteLargeValuesOneByOne(log);
    assertThat(log.machine.dataBytes()).isGreaterThan(24 * 20_000);

    log.apply(RaiseLevel.withDefaults(5, 0));
    assertThat(log.machine.dataBytes()).isZero();
    assertThat(log.machine.storedAnswerBytes()).isBetween(80_000L, 100_000L);

    log.apply(new SetLimits(OnlineLimits.ofHeap(2, 16 * 50_000)));
    assertThat(log.machine.storedAnswerBytes()).isBetween(40_000L, 50_000L);
  }

  @Test
  void aDeleteThatOmitsItsEntryNeedsLevelFive() {
    Bytes delete = CommandCodec.encode(new Delete(null, bytes("k"), Delete.ANY, true));

    assertThat(withHeap(4, 1 << 30).machine.examine(delete).level()).isEqualTo(5);
  }

  /** They cannot be dropped, so the heap would overflow otherwise. */
  @Test
  void completedRequestsBeyondTheirShareCountAsData() {
    TestLog log = withHeap(5, 32 * 2_000);
    for (int i = 1; i <= 100; i++) {
      log.apply(new Cancel(simple("c", i)));
      assertThat(log.machine.dataBytes()).isEqualTo(Math.max(0, log.machine.heapBytes() - 2_000));
    }
    assertThat(log.machine.dataBytes()).isPositive();
  }

  /** The size stays exact while answers, sessions and acks come and go. */
  @Test
  void theSizeOfStoredAnswersStaysExact() {
    KvLimits limits =
        KvLimits.DEFAULTS.withMaxSessions(4).withSessionWindow(8).withMaxStoredAnswerBytes(250);
    TestLog small = TestLog.with(limits);
    for (int i = 1; i <= 600; i++) {
      small.put(windowed("w", i, Math.max(0, i - 5)), "k");
      small.put(simple("s", i), "k");
      small.put(simple("once" + i, 1).withSessionStart(small.nextIndex() - 1), "k");
      assertThat(small.machine.storedAnswerBytes()).isBetween(i > 10 ? 224L : 0L, 250L);
    }
  }

  /** Safety rule 4.7: a refusal before the proposal does not change the state. */
  @Test
  void aRefusalBeforeTheProposalLeavesNoTrace() {
    String sentence = log.machine.examine(bytes("nonsense")).refusal().sentence();

    assertThat(sentence).isNotBlank();
    assertThat(log.machine.sessionCount()).isZero();
    assertThat(log.put(simple("c", 1), "k")).isEqualTo(new Put.Done(2, 2, 1, false));
  }

  @Test
  void aValueAboveTheLimitIsRefusedAtApplyAndTheNumberStaysFree() {
    byte[] large = new byte[KvLimits.DEFAULTS.maxValueBytes() + 1];
    KvCommand put = new Put(simple("c", 1), bytes("k"), KvValue.bytes(large));

    assertThat(log.apply(put))
        .isEqualTo(new KvAnswer.LimitExceeded(SizeLimit.VALUE, large.length, large.length - 1));
    assertThat(log.put(simple("c", 1), "k")).isInstanceOf(Put.Done.class);
  }
}
