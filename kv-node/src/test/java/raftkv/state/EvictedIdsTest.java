package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;
import static raftkv.state.TestLog.simple;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogPosition;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.ExpiryCause;
import raftkv.state.model.ForgetClientIds;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;
import raftkv.state.sessions.EvictedIds;

/** Which client ids may open a session without {@code session_start} (ADR 133). */
final class EvictedIdsTest {
  private static final int SESSIONS = 4;
  private static final ModelLimits MODEL = ModelLimits.withHistory(1 << 10);
  private static final String HEX = "0123456789abcdef0123456789abcdef";

  private static final int PAGE_KIND = 10;

  /** An item with its length, its kind and its number. */
  private static final int PAGE_ITEM_BYTES = 9 + EvictedIds.PAGE_BYTES;

  private TestLog log = at(FormatLevel.HEX_IDS);
  private final Random random = new Random(1);
  private int others;

  private static TestLog at(FormatLevel level) {
    return TestLog.with(KvLimits.DEFAULTS.withMaxSessions(SESSIONS)).raised(level.number(), MODEL);
  }

  private RequestIdentity started(String client) {
    return simple(client, 1).withSessionStart(log.nextIndex() - 1);
  }

  /** Evicts every session with a single write, by ids like kv-client's. */
  private void evictAll() {
    for (int i = 0; i <= SESSIONS; i++) {
      assertThat(log.put(started("%032x".formatted(++others)), "other"))
          .isInstanceOf(Put.Done.class);
    }
  }

  private static Put put(RequestIdentity request) {
    return new Put(request, bytes("k"), KvValue.text("v"));
  }

  private static KvAnswer apply(KvStateMachine machine, KvCommand command) {
    LogPosition next = new LogPosition(machine.appliedIndex() + 1, 2);
    return AnswerCodec.decode(
        machine.apply(
            new EntryCodec().encode(next, EntryKind.COMMAND, CommandCodec.encode(command))));
  }

  private void assertRefused(RequestIdentity request, ExpiryCause cause) {
    String client = new String(request.clientId().toByteArray(), StandardCharsets.UTF_8);
    assertThat(apply(log.reloaded(), put(request)))
        .isEqualTo(new KvAnswer.SessionExpired(log.nextIndex(), cause))
        .isEqualTo(log.apply(put(request)));
    RequestOutcome expired = RequestOutcome.of(RequestOutcome.Kind.EXPIRED);
    assertThat(log.outcome(client, request.seqNum(), request.sessionStart())).isEqualTo(expired);
    assertThat(log.cancel(request)).isEqualTo(new Cancel.Done(expired));
  }

  private void assertAppliedOnce(RequestIdentity request) {
    long before = log.version("k");
    assertThat(apply(log.reloaded(), put(request))).isEqualTo(log.apply(put(request)));
    assertThat(apply(log.reloaded(), put(request)).deduplicated()).isTrue();
    assertThat(log.apply(put(request)).deduplicated()).isTrue();
    assertThat(log.version("k")).isEqualTo(before + 1);
  }

  @Test
  void aNewIdNeedsNoStartAfterEvictions() {
    evictAll();

    assertThat(log.outcome("shop", 1).kind()).isEqualTo(RequestOutcome.Kind.NOT_YET_APPLIED);
    assertAppliedOnce(simple("shop", 1));
    assertAppliedOnce(simple("shop", 2));
    assertThat(log.outcome("shop", 1).kind()).isEqualTo(RequestOutcome.Kind.APPLIED);
    assertThat(log.machine.barsNewClientIds()).isFalse();
  }

  @Test
  void theFirstEvictedIdIsRefused() {
    log.apply(put(simple("shop", 1)));
    evictAll();

    assertRefused(simple("shop", 1), ExpiryCause.ID_USED);
    assertRefused(simple("shop", 2), ExpiryCause.ID_USED);
  }

  @Test
  void aRetryMayLackTheStartOfItsWrite() {
    evictAll();
    RequestIdentity write = started("shop");
    log.apply(put(write));

    assertThat(log.apply(put(simple("shop", 1))).deduplicated()).isTrue();
    assertThat(log.outcome("shop", 1).kind()).isEqualTo(RequestOutcome.Kind.APPLIED);
    evictAll();
    assertRefused(simple("shop", 1), ExpiryCause.ID_USED);
    assertRefused(write, ExpiryCause.SESSION_START);
  }

  @Test
  void aSealOutlivesItsSession() {
    evictAll();
    assertThat(log.cancel(simple("shop", 1)))
        .isEqualTo(new Cancel.Done(RequestOutcome.of(RequestOutcome.Kind.NOT_APPLIED)));
    evictAll();

    assertRefused(simple("shop", 1), ExpiryCause.ID_USED);
  }

  @Test
  void aLateCopyDoesNotEnterTheSecondSessionOfItsId() {
    log.apply(put(simple("shop", 1)));
    evictAll();
    assertAppliedOnce(started("shop"));

    assertRefused(simple("shop", 2), ExpiryCause.ID_USED);
  }

  @Test
  void atLevelSevenHexIdsNeedAStartAndTakeNoSpace() {
    log = at(FormatLevel.EVICTED_IDS);
    assertAppliedOnce(simple(HEX, 1));
    evictAll();

    assertRefused(simple(HEX, 1), ExpiryCause.ID_FORM);
    assertRefused(simple("f".repeat(32), 1), ExpiryCause.ID_FORM);
    assertThat(((KvCapture) log.machine.captureState()).evictedIds().pageCount()).isZero();
    for (String similar : List.of(HEX + "0", HEX.substring(1), HEX.replace('a', 'A'))) {
      assertAppliedOnce(simple(similar, 1));
    }
  }

  @Test
  void hexIdsAreLikeAllOthers() {
    assertAppliedOnce(simple(HEX, 1));
    evictAll();

    assertRefused(simple(HEX, 1), ExpiryCause.ID_USED);
    assertAppliedOnce(simple("f".repeat(32), 1));
  }

  @Test
  void anEvictionAtLevelSevenBarsOnlyHexIdsUntilTheyAreForgottenAtLevelEight() {
    log = at(FormatLevel.EVICTED_IDS);
    RequestIdentity old = started(HEX);
    log.apply(put(old));
    evictAll();
    log.apply(new ForgetClientIds());
    log.raised(MODEL);
    evictAll();
    assertAppliedOnce(simple("shop", 1));
    assertThat(log.machine.usedShareOfClientIds()).isZero();
    assertRefused(simple(HEX, 1), ExpiryCause.ID_FORM);
    assertThat(log.machine.usedShareOfClientIds()).isEqualTo(1);

    log.apply(new ForgetClientIds());

    assertThat(log.machine.usedShareOfClientIds()).isZero();
    assertAppliedOnce(simple("f".repeat(32), 1));
    assertRefused(old, ExpiryCause.SESSION_START);
  }

  @Test
  void aFilterCountsAsUsedOnlyWhileItsIdsComeWithoutAStart() {
    evict(4_000);
    log.machine.restore(image());
    apply(log.machine, put(simple(HEX, 1)));
    assertThat(log.machine.usedShareOfClientIds()).isZero();

    apply(log.machine, put(simple("shop", 1)));
    assertThat(log.machine.usedShareOfClientIds()).isBetween(0.009, 0.011);
    evict(9_999 - SESSIONS);
    assertThat(log.machine.usedShareOfClientIds()).isBetween(0.034, 0.036);
    evict(1 - SESSIONS);
    assertThat(log.machine.usedShareOfClientIds()).isZero();
  }

  @Test
  void anEvictionBelowLevelSevenBarsUntilTheIdsAreForgotten() {
    log = at(FormatLevel.OFFERS);
    RequestIdentity old = started("old");
    log.apply(put(old));
    evictAll();
    assertRefused(simple("shop", 1), ExpiryCause.IDS_UNKNOWN);
    assertRefused(old, ExpiryCause.IDS_UNKNOWN);
    log.raised(MODEL);
    evictAll();
    assertThat(log.reloaded().barsNewClientIds()).isTrue();
    assertRefused(simple("shop", 1), ExpiryCause.IDS_UNKNOWN);

    log.apply(new ForgetClientIds());

    assertThat(log.reloaded().barsNewClientIds()).isFalse();
    assertAppliedOnce(simple("shop", 1));
    assertRefused(old, ExpiryCause.SESSION_START);
    evictAll();
    assertRefused(simple("shop", 1), ExpiryCause.ID_USED);
  }

  @Test
  void aRaiseBeforeTheFirstEvictionLeavesNoBar() {
    log = at(FormatLevel.OFFERS);
    log.apply(put(simple("old", 1)));
    log.raised(MODEL);
    evictAll();

    assertAppliedOnce(simple("shop", 1));
    assertRefused(simple("old", 1), ExpiryCause.ID_USED);
  }

  @Test
  void aRestoreBarsAlthoughItsBackupHadAFilter() {
    evictAll();
    KvStateMachine machine = log.reloaded();
    machine.restore(
        new NewBeginning((KvCapture) machine.captureState(), entry -> true)
            .at(1_000, machine.membership()));

    assertThat(apply(machine, put(simple("shop", 1))))
        .isEqualTo(new KvAnswer.SessionExpired(1_001, ExpiryCause.IDS_UNKNOWN));
    apply(machine, new ForgetClientIds());
    assertThat(apply(machine, put(simple("shop", 1)))).isInstanceOf(Put.Done.class);
    assertThat(machine.hash()).isEqualTo(machine.recomputeHash());
  }

  @Test
  void forgettingEmptiesTheFilterAndKeepsTheSessions() {
    log.apply(new ForgetClientIds());
    log.apply(put(simple("evicted", 1)));
    evictAll();
    log.apply(put(simple("open", 1)));

    log.apply(new ForgetClientIds());

    assertThat(log.apply(put(simple("open", 1))).deduplicated()).isTrue();
    assertAppliedOnce(simple("evicted", 2));
    evictAll();
    assertRefused(simple("open", 1), ExpiryCause.ID_USED);
  }

  @Test
  void aCaptureKeepsItsFilterWhileIdsAreEvicted() {
    evict(3_000);
    StateCapture capture = log.machine.captureState();
    evict(3_000);

    StateReader reader = log.machine.checker();
    capture.pieces().forEachRemaining(reader::take);

    assertThat(reader.finish().hash()).isEqualTo(capture.hash());
  }

  @Test
  void aSnapshotWithAMissingOrRepeatedPageIsRefused() {
    evict(2);
    byte[] whole = log.snapshot().toByteArray();
    int page = firstPage(whole);
    Bytes before = Bytes.wrap(whole, 0, page);
    Bytes first = Bytes.wrap(whole, page, PAGE_ITEM_BYTES);
    Bytes after = Bytes.wrap(whole).from(page + PAGE_ITEM_BYTES);

    for (List<Bytes> damaged :
        List.of(List.of(before, after), List.of(before, first, first, after))) {
      StateReader reader = log.machine.checker();
      assertThatThrownBy(
              () -> {
                damaged.forEach(reader::take);
                reader.finish();
              })
          .isInstanceOf(MalformedInput.class)
          .hasMessageContaining("pages of the filter");
    }
  }

  private static int firstPage(byte[] snapshot) {
    ByteBuffer items = ByteBuffer.wrap(snapshot);
    int at = 0;
    while (items.get(at + Integer.BYTES) != PAGE_KIND) {
      at += Integer.BYTES + items.getInt(at);
    }
    return at;
  }

  /** Stored filters would lose their ids if these bits changed. */
  @Test
  void theBitsOfAnIdAreThoseOfTheStorageFormat() {
    log.apply(put(simple("shop", 1)));
    evictAll();

    EvictedIds filter = ((KvCapture) log.machine.captureState()).evictedIds();

    assertThat(BitSet.valueOf(filter.page(2229)).stream())
        .containsExactly(119, 203, 291, 383, 1099, 1167, 1196, 1269, 1409, 1742, 1989, 2042);
  }

  @Test
  void everyErrorAsksForANewId() {
    for (ExpiryCause cause : ExpiryCause.values()) {
      KvAnswer.SessionExpired answer = new KvAnswer.SessionExpired(812, cause);
      assertThat(AnswerCodec.decode(answer.encode())).isEqualTo(answer);
      assertThat(answer.refusal().sentence()).contains("use a new client_id", "session_start 812");
    }
  }

  /** Puts that many ids into the filter. Bypasses the log, which would keep every entry. */
  private void evict(int count) {
    for (int i = 0; i < count + SESSIONS; i++) {
      apply(
          log.machine,
          put(simple("job-" + ++others, 1).withSessionStart(log.machine.appliedIndex())));
    }
  }

  /** The rows of docs/limits.md. */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({"100000, 0, 0", "400000, 20, 99", "1000000, 35000, 45000"})
  void falseHitsInAMillionNewIds(int evicted, long least, long most) {
    evict(evicted);
    log.machine.restore(image());

    long refused =
        IntStream.range(0, 1_000_000)
            .filter(i -> log.outcome("new-" + i, 1).kind() == RequestOutcome.Kind.EXPIRED)
            .count();

    assertThat(refused).isBetween(least, most);
    for (int i = 1; i <= evicted; i++) {
      RequestIdentity old = simple("job-" + i, 1);
      assertThat(log.outcome("job-" + i, 1).kind()).isEqualTo(RequestOutcome.Kind.EXPIRED);
      assertThat(apply(log.machine, put(old))).isInstanceOf(KvAnswer.SessionExpired.class);
    }
    assertThat(log.version("k")).isEqualTo(evicted + SESSIONS);
    assertThat((long) log.snapshot().length())
        .isBetween(1L << 20, EvictedIds.MAX_HEAP_BYTES)
        .isLessThanOrEqualTo(log.machine.checkpointBytes());
  }

  @Tag("long")
  @Test
  void everyCommonFormOutlivesManyEvictionsOfBothKinds() {
    List<String> evicted =
        IntStream.range(0, 200_000).mapToObj(i -> i % 2 == 0 ? uuid() : hex()).toList();
    assertThat(evicted).allMatch(this::accepts);
    log.machine.restore(image());

    for (int i = 0; i < 1_000; i++) {
      String upper = hex().toUpperCase(Locale.ROOT);
      assertThat(List.of(uuid(), hex(), upper, hex() + hex(), "host-7:" + i, "" + i))
          .allMatch(this::accepts);
    }
    assertThat(evicted).noneMatch(this::accepts);
  }

  @Tag("long")
  @Test
  void aMillionIdsOfTheJavaClientDisturbNobodyElse() {
    for (int i = 0; i < 1_000_000; i++) {
      apply(log.machine, put(simple(hex(), 1).withSessionStart(log.machine.appliedIndex())));
    }

    assertThat(Stream.generate(this::uuid).limit(10_000)).allMatch(this::accepts);
    assertThat(log.version("k")).isEqualTo(1_010_000);
    assertThat(log.machine.usedShareOfClientIds()).isLessThan(0.03);
  }

  @Tag("long")
  @Test
  void halfOfTheIdsCountAsUsedBeforeAnyIsRefused() {
    while (log.machine.usedShareOfClientIds() < 0.5) {
      assertThat(accepts(uuid())).isTrue();
    }

    assertThat(log.version("k")).isBetween(195_000L, 205_000L);
  }

  private boolean accepts(String id) {
    return apply(log.machine, put(simple(id, 1))) instanceof Put.Done;
  }

  private String uuid() {
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }

  private String hex() {
    return uuid().replace("-", "");
  }

  private StateImage image() {
    StateReader reader = log.machine.reader();
    reader.take(log.snapshot());
    return reader.finish();
  }
}
