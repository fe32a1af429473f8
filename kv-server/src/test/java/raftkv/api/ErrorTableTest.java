package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Duration;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.ports.Written;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.raft.LogPosition;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.ExpiryCause;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.Rejection;
import raftkv.state.model.SessionKind;
import raftkv.state.model.SizeLimit;

/** Each refusal of the node, and the error that the caller gets. */
@ParameterizedClass
@EnumSource(CallMode.class)
class ErrorTableTest {
  static final Fence FENCE = new Fence(1_024, new StateHash(1, 2), new StateHash(3, 4));

  private final CallMode mode;
  private final ServiceFixture service;

  ErrorTableTest(CallMode mode) {
    this.mode = mode;
    service = new ServiceFixture(mode);
  }

  @AfterEach
  void close() {
    service.close();
  }

  static Stream<Arguments> refusedWrites() {
    return Stream.of(
        row(Outcome.refused(Refusal.notLeader()), Code.UNAVAILABLE, "NOT_LEADER", 0),
        row(Outcome.refused(Refusal.noLeader()), Code.UNAVAILABLE, "NO_LEADER", 300),
        row(Outcome.refused(Refusal.timedOut()), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.shed()), Code.UNAVAILABLE, "OVERLOADED", 100),
        row(Outcome.refused(Refusal.dropped()), Code.UNAVAILABLE, "PROPOSAL_DROPPED", -1),
        row(Outcome.refused(Refusal.notReady("forming")), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.overloaded("queue")), Code.UNAVAILABLE, "OVERLOADED", 100),
        row(
            Outcome.refused(Refusal.tooLarge(9, 8)),
            Code.RESOURCE_EXHAUSTED,
            "MESSAGE_TOO_LARGE",
            -1),
        row(
            Outcome.refused(Refusal.responseTooLarge(9, 8)),
            Code.RESOURCE_EXHAUSTED,
            "RESPONSE_TOO_LARGE",
            -1),
        row(Outcome.refused(Refusal.storeFull()), Code.RESOURCE_EXHAUSTED, "STORE_FULL", -1),
        row(Outcome.refused(Refusal.diskFull()), Code.RESOURCE_EXHAUSTED, "DISK_FULL", -1),
        row(Outcome.refused(Refusal.invalid("no")), Code.INVALID_ARGUMENT, "INVALID_REQUEST", -1),
        row(Outcome.refused(Refusal.levelTooLow()), Code.UNAVAILABLE, "LEVEL_TOO_LOW", -1),
        row(Outcome.refused(FENCE.refusal()), Code.DATA_LOSS, "STATE_DIVERGED", -1));
  }

  @ParameterizedTest
  @MethodSource("refusedWrites")
  void refusedWriteIsNotAppliedUnlessItMayBeARetry(
      Outcome<Written> outcome, Code code, String reason, int retryMs) {
    ServiceFixture.Seen seen = put(outcome, false);

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertThat(seen.info().getDomain()).isEqualTo("kv.v1");
    assertThat(seen.value("outcome")).isEqualTo("NOT_APPLIED");
    assertRetry(seen, retryMs);

    ServiceFixture.Seen identified = put(outcome, true);
    boolean isAlwaysRefused = Set.of("INVALID_REQUEST", "MESSAGE_TOO_LARGE").contains(reason);
    assertThat(identified.code()).isEqualTo(code);
    assertThat(identified.reason()).isEqualTo(reason);
    assertThat(identified.value("outcome")).isEqualTo(isAlwaysRefused ? "NOT_APPLIED" : "UNKNOWN");
    assertRetry(identified, retryMs);
  }

  @Test
  void anUnreadRequestHasAnOutcomeOnlyIfItCannotBeARetry() {
    Errors errors = service.errors;

    assertThat(
            ServiceFixture.seen(errors.overloaded("calls", KvServiceGrpc.getPutMethod()))
                .info()
                .getMetadataMap())
        .doesNotContainKey("outcome");
    assertThat(
            ServiceFixture.seen(errors.overloaded("calls", KVGrpc.getPutMethod())).value("outcome"))
        .isEqualTo("NOT_APPLIED");
  }

  @Test
  void everyReasonIsTested() {
    Set<String> covered = new TreeSet<>(Set.of("OUTCOME_UNKNOWN", "KEY_TOO_LARGE"));
    Stream.of(
            refusedWrites(),
            refusedReads(),
            refusals(),
            rejections(),
            MemberCallsTest.refusedChanges(),
            OperatorErrorTableTest.refusedHashes(),
            OperatorErrorTableTest.refusedTransfers())
        .flatMap(rows -> rows)
        .forEach(row -> covered.add((String) row.get()[2]));

    assertThat(covered).containsAll(Stream.of(Refusal.Reason.values()).map(Enum::name).toList());
  }

  @ParameterizedTest
  @EnumSource(Refusal.Cause.class)
  void unknownOutcomeSaysWhetherARetryIsSafe(Refusal.Cause cause) {
    boolean late = cause == Refusal.Cause.DEADLINE;

    ServiceFixture.Seen identified = put(Outcome.refused(Refusal.unknown(cause, true)), true);
    ServiceFixture.Seen anonymous = put(Outcome.refused(Refusal.unknown(cause, false)), false);

    assertThat(identified.code()).isEqualTo(late ? Code.DEADLINE_EXCEEDED : Code.UNAVAILABLE);
    assertThat(anonymous.code()).isEqualTo(late ? Code.DEADLINE_EXCEEDED : Code.UNKNOWN);
    for (ServiceFixture.Seen seen : List.of(identified, anonymous)) {
      assertThat(seen.reason()).isEqualTo("OUTCOME_UNKNOWN");
      assertThat(seen.value("outcome")).isEqualTo("UNKNOWN");
    }
    assertThat(identified.value("retrySafe")).isEqualTo("true");
    assertThat(anonymous.value("retrySafe")).isEqualTo("false");
  }

  static Stream<Arguments> refusals() {
    return Stream.of(
        refusal(
            new KvAnswer.SeqNumReused(5), Code.INVALID_ARGUMENT, "SEQ_NUM_REUSED", "NOT_APPLIED"),
        refusal(
            new KvAnswer.SeqNumTooOld(9, 4),
            Code.FAILED_PRECONDITION,
            "SEQ_NUM_TOO_OLD",
            "UNKNOWN"),
        refusal(
            new KvAnswer.SeqNumAhead(4, 128),
            Code.FAILED_PRECONDITION,
            "SEQ_NUM_AHEAD",
            "NOT_APPLIED"),
        refusal(
            new KvAnswer.SessionExpired(812, ExpiryCause.ID_USED),
            Code.FAILED_PRECONDITION,
            "SESSION_EXPIRED",
            "UNKNOWN"),
        refusal(
            new KvAnswer.AnswerForgotten(77),
            Code.FAILED_PRECONDITION,
            "ANSWER_FORGOTTEN",
            "APPLIED"),
        refusal(
            new KvAnswer.CancelledByClient(78),
            Code.FAILED_PRECONDITION,
            "CANCELLED_BY_CLIENT",
            "NOT_APPLIED"),
        refusal(
            new KvAnswer.WrongSessionKind(SessionKind.WINDOWED),
            Code.INVALID_ARGUMENT,
            "WRONG_SESSION_KIND",
            "NOT_APPLIED"),
        refusal(
            new KvAnswer.LimitExceeded(SizeLimit.VALUE, 2_000_000, 1 << 20),
            Code.INVALID_ARGUMENT,
            "VALUE_TOO_LARGE",
            "NOT_APPLIED"));
  }

  /** What the state at the index of the write did not allow, and the name of the number with it. */
  static Stream<Arguments> rejections() {
    return Stream.of(
        Arguments.of(Rejection.Reason.DUPLICATE_KEY, Code.INVALID_ARGUMENT, "DUPLICATE_KEY", ""),
        Arguments.of(
            Rejection.Reason.TOO_MANY_OPERATIONS,
            Code.INVALID_ARGUMENT,
            "TOO_MANY_OPERATIONS",
            "max"),
        Arguments.of(Rejection.Reason.NO_CREDENTIALS, Code.UNAUTHENTICATED, "UNAUTHENTICATED", ""),
        Arguments.of(
            Rejection.Reason.PERMISSION_DENIED, Code.PERMISSION_DENIED, "PERMISSION_DENIED", ""),
        Arguments.of(
            Rejection.Reason.USER_EXISTS, Code.FAILED_PRECONDITION, "AUTH_CHANGE_REFUSED", ""),
        Arguments.of(Rejection.Reason.KEY_NOT_FOUND, Code.NOT_FOUND, "KEY_NOT_FOUND", ""),
        Arguments.of(
            Rejection.Reason.LEASE_NOT_FOUND, Code.NOT_FOUND, "LEASE_NOT_FOUND", "lease_id"),
        Arguments.of(
            Rejection.Reason.LEASE_EXISTS, Code.FAILED_PRECONDITION, "LEASE_EXISTS", "lease_id"),
        Arguments.of(
            Rejection.Reason.TOO_MANY_LEASES, Code.RESOURCE_EXHAUSTED, "TOO_MANY_LEASES", "max"),
        Arguments.of(Rejection.Reason.LEASE_FULL, Code.RESOURCE_EXHAUSTED, "LEASE_FULL", "max"),
        Arguments.of(Rejection.Reason.TOO_MANY_KEYS, Code.INVALID_ARGUMENT, "TOO_MANY_KEYS", "max"),
        Arguments.of(
            Rejection.Reason.ANSWER_TOO_LARGE,
            Code.INVALID_ARGUMENT,
            "ANSWER_TOO_LARGE",
            "size_bytes"),
        Arguments.of(Rejection.Reason.COMPACTED, Code.OUT_OF_RANGE, "COMPACTED", "oldest_index"),
        Arguments.of(
            Rejection.Reason.FUTURE_INDEX, Code.OUT_OF_RANGE, "FUTURE_INDEX", "current_index"));
  }

  @ParameterizedTest
  @MethodSource("rejections")
  void rejectionNamesItsNumber(
      Rejection.Reason rejection, Code code, String reason, String number) {
    ServiceFixture.Seen seen =
        put(applied(new KvAnswer.Rejected(80, rejection, 12, false), false), true);

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertThat(seen.value("outcome")).isEqualTo("NOT_APPLIED");
    assertThat(seen.info().getMetadataMap()).doesNotContainKey("number");
    if (!number.isEmpty()) {
      assertThat(seen.value(number)).isEqualTo("12");
    }
  }

  @ParameterizedTest
  @MethodSource("refusals")
  void refusalByTheStateMachineNamesItsOutcome(
      KvAnswer.Refused refusal, Code code, String reason, String outcome) {
    ServiceFixture.Seen seen = put(applied(refusal, false), true);

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertThat(seen.value("outcome")).isEqualTo(outcome);
  }

  // Safety rule 3.3: the certain fate of one copy is not the fate of the write.
  @Test
  void refusalIsUnknownIfAnotherCopyIsUndecided() {
    assertThat(put(applied(new KvAnswer.SeqNumAhead(4, 128), true), true).value("outcome"))
        .isEqualTo("UNKNOWN");
    assertThat(put(applied(new KvAnswer.CancelledByClient(4), true), true).value("outcome"))
        .isEqualTo("NOT_APPLIED");
    assertThat(put(applied(new KvAnswer.AnswerForgotten(4), true), true).value("outcome"))
        .isEqualTo("APPLIED");
  }

  /**
   * Otherwise the client would repeat the write under a new id, although a copy can still be
   * applied.
   */
  @Test
  void expiredSessionIsUnknownIfAnotherCopyIsUndecided() {
    ServiceFixture.Seen seen =
        put(applied(new KvAnswer.SessionExpired(812, ExpiryCause.ID_USED), true), true);

    assertThat(seen.reason()).isEqualTo("OUTCOME_UNKNOWN");
    assertThat(seen.value("outcome")).isEqualTo("UNKNOWN");
    assertThat(seen.value("retrySafe")).isEqualTo("true");
  }

  @Test
  void detailsContainTheNumbersOfTheSession() {
    ServiceFixture.Seen old = put(applied(new KvAnswer.SeqNumTooOld(9, 4), false), true);
    ServiceFixture.Seen ahead = put(applied(new KvAnswer.SeqNumAhead(4, 128), false), true);
    ServiceFixture.Seen expired =
        put(applied(new KvAnswer.SessionExpired(812, ExpiryCause.ID_USED), false), true);

    assertThat(old.value("highest")).isEqualTo("9");
    assertThat(old.value("floor")).isEqualTo("4");
    assertThat(ahead.value("floor")).isEqualTo("4");
    assertThat(ahead.value("window")).isEqualTo("128");
    assertThat(expired.value("current_index")).isEqualTo("812");
  }

  static Stream<Arguments> refusedReads() {
    return Stream.of(
        row(Outcome.refused(Refusal.noLeader()), Code.UNAVAILABLE, "NO_LEADER", 300),
        row(Outcome.refused(Refusal.notReady("forming")), Code.UNAVAILABLE, "NOT_READY", 300),
        row(Outcome.refused(Refusal.overloaded("queue")), Code.UNAVAILABLE, "OVERLOADED", 100),
        row(Outcome.refused(Refusal.tooStale(-1)), Code.UNAVAILABLE, "TOO_STALE", 300),
        row(Outcome.refused(Refusal.futureIndex(9, 7)), Code.OUT_OF_RANGE, "FUTURE_INDEX", -1),
        row(Outcome.refused(Refusal.valueDamaged("k")), Code.DATA_LOSS, "VALUE_DAMAGED", -1),
        row(Outcome.refused(FENCE.refusal()), Code.DATA_LOSS, "STATE_DIVERGED", -1));
  }

  @ParameterizedTest
  @MethodSource("refusedReads")
  void refusedReadNamesItsReason(Outcome<Long> answer, Code code, String reason, int retryMs) {
    service.requests.readAnswer = answer;

    ServiceFixture.Seen seen =
        failure(() -> service.kv.get(GetRequest.newBuilder().setKey("k").build()));

    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
    assertRetry(seen, retryMs);
  }

  @Test
  void staleReadNamesLagAndLeader() {
    service.requests.readAnswer = Outcome.refused(Refusal.tooStale(1_500_000_000L));

    ServiceFixture.Seen seen =
        failure(() -> service.kv.get(GetRequest.newBuilder().setKey("k").build()));

    assertThat(seen.value("lag_ms")).isEqualTo("1500");
    assertThat(seen.value("leader_id")).isEqualTo("3");
  }

  @Test
  void detailsAndTrailerNameTheLeader() {
    ServiceFixture.Seen seen = put(Outcome.refused(Refusal.notLeader()), false);

    assertThat(seen.value("leader_id")).isEqualTo("3");
    assertThat(seen.value("leader_endpoint")).isEqualTo("three:9003");
    assertThat(seen.value("node_id")).isEqualTo("2");
    assertThat(seen.value("term")).isEqualTo("5");
    // A pipeline's call has no trailers.
    assertThat(seen.trailers().get(ErrorStatus.LEADER))
        .isEqualTo(mode == CallMode.UNARY ? "three:9003" : null);
  }

  @Test
  void overloadSetsTheRetryPushback() {
    ServiceFixture.Seen seen = put(Outcome.refused(Refusal.overloaded("queue")), false);

    assertThat(seen.trailers().get(ErrorStatus.PUSHBACK))
        .isEqualTo(mode == CallMode.UNARY ? "100" : null);
  }

  @Test
  void divergenceNamesIndexAndBothHashes() {
    ServiceFixture.Seen seen = put(Outcome.refused(FENCE.refusal()), false);

    assertThat(seen.value("index")).isEqualTo("1024");
    assertThat(seen.value("own_hash")).isEqualTo(FENCE.own().toString());
    assertThat(seen.value("majority_hash")).isEqualTo(FENCE.majority().toString());
  }

  @Test
  void detailsStayBelowOneKibibyte() {
    String endless = "x".repeat(5_000);

    assertThat(put(Outcome.refused(Refusal.notReady(endless)), true).detailBytes())
        .isLessThan(1_024);
    assertThat(put(Outcome.refused(Refusal.overloaded(endless)), true).detailBytes())
        .isLessThan(1_024);
    assertThat(put(Outcome.refused(Refusal.invalid(endless)), true).detailBytes())
        .isLessThan(1_024);
  }

  private ServiceFixture.Seen put(Outcome<Written> outcome, boolean identified) {
    service.requests.writeOutcome = outcome;
    PutRequest.Builder request = PutRequest.newBuilder().setKey("k").setValue("v");
    if (identified) {
      request.setClientId("c").setSeqNum(1);
    }
    return failure(() -> service.kv.put(request.build()));
  }

  static ServiceFixture.Seen failure(Runnable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call::run);
    assertThat(thrown).isNotNull();
    ServiceFixture.Seen seen = ServiceFixture.seen(thrown);
    assertThat(seen.detailBytes()).isLessThan(1_024);
    return seen;
  }

  static void assertRetry(ServiceFixture.Seen seen, int retryMs) {
    if (retryMs < 0) {
      assertThat(seen.retry()).isNull();
    } else {
      assertThat(seen.retry()).isNotNull();
      assertThat(seen.retry().getRetryDelay())
          .isEqualTo(Duration.newBuilder().setNanos(retryMs * 1_000_000).build());
    }
  }

  static Arguments row(Object answer, Code code, String reason, int retryMs) {
    return Arguments.of(answer, code, reason, retryMs);
  }

  private static Arguments refusal(
      KvAnswer.Refused refusal, Code code, String reason, String outcome) {
    return Arguments.of(refusal, code, reason, outcome);
  }

  private static Outcome<Written> applied(KvAnswer answer, boolean otherCopyUndecided) {
    return Outcome.of(
        new Written(new LogPosition(80, 5), AnswerCodec.encode(answer), otherCopyUndecided));
  }
}
