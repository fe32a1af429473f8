package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static raftkv.client.Fixture.notLeader;
import static raftkv.client.Fixture.refuse;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;
import raftkv.proto.kv.v1.PutRequest;

/**
 * To which nodes the client sends a request, when it retries, and what it reports for a write
 * without an answer.
 */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ParameterizedClass
@EnumSource(CallStyle.class)
class RetryTest {
  private final Fixture fixture;

  RetryTest(CallStyle style) {
    fixture = new Fixture(style);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void writeGoesToTheLeaderNamedByEarlierAnswers() {
    fixture.cluster().lead(1, 4);
    fixture.client().put("a", "v");
    fixture.cluster().lead(3, 5);
    fixture.client().get("a");
    fixture.client().get("a");

    fixture.client().put("k", "v");

    assertThat(fixture.cluster().node(3).received()).isNotEmpty();
    assertThat(fixture.cluster().node(2).received()).isEmpty();
  }

  /**
   * The client cannot use the leader's address in the hint, but knows its id from an earlier
   * answer.
   */
  @Test
  void hintIsFollowedByNodeId() {
    fixture.client().put("a", "v");
    for (int id = 2; id <= 3; id++) {
      fixture.cluster().lead(id, id);
      fixture.client().get("a");
      fixture.client().get("a");
    }
    fixture.cluster().node(3).next(notLeader(1, 9));

    fixture.client().put("k", "v");

    assertThat(fixture.cluster().store().applied()).hasSize(2);
    assertThat(fixture.cluster().node(1).received()).isNotEmpty();
  }

  @Test
  void nodeThatRefusesConnectionsIsSkipped() {
    fixture.cluster().node(1).stop();
    fixture.cluster().lead(2, 2);

    assertThat(fixture.client().put("k", "v").modIndex()).isEqualTo(1);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  @Test
  void writeWithoutAReachableNodeIsNotApplied() {
    KvClient lonely = fixture.clientForOneRound(1, 2);
    fixture.cluster().node(1).stop();
    fixture.cluster().node(2).stop();

    KvException failure = fixture.failureOf(() -> lonely.put("k", "v"));

    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.reason()).isEqualTo(CopyFailure.NOT_CONNECTED);
    assertThat(failure.isTransient()).isTrue();
  }

  @Test
  void restartedNodeIsFoundWithinTheDeadline() {
    KvClient pinned = fixture.clientFor(Duration.ofSeconds(20), 1);
    pinned.put("k", "v");
    fixture.cluster().node(1).stop();
    CompletableFuture<PutResult> put = pinned.async().put("k", KvValue.of("w"));
    try (KvClient other = other(1)) {
      assertThat(fixture.failureOf(() -> other.get("k")).isTransient()).isTrue();
    }

    fixture.cluster().node(1).restart();

    assertThat(put.join().version()).isEqualTo(2);
  }

  @Test
  void writeWhoseConnectionBrokeAfterItWasAppliedTakesEffectOnce() {
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    PutResult put = fixture.client().put("k", "v");

    assertThat(put.by().deduplicated()).isTrue();
    assertThat(put.by().retried()).isTrue();
    assertThat(put.by().isRepeated()).as("the answer counts as a repeated request").isFalse();
    assertThat(put.version()).isEqualTo(1);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  /**
   * The client's first copy was not applied, so the stored answer belongs to a request of an
   * earlier call.
   */
  @Test
  void requestSentByAnEarlierCallIsMarkedAsRepeated() {
    WriteOptions mine = WriteOptions.DEFAULT.withId(new RequestId("me", 7), null);
    fixture.client().put("k", KvValue.of("v"), mine);
    fixture.cluster().node(1).next(refuse(Code.UNAVAILABLE, "NO_LEADER", "NOT_APPLIED"));

    AnsweredBy by = fixture.client().put("k", KvValue.of("v"), mine).by();

    assertThat(by.deduplicated()).isTrue();
    assertThat(by.retried()).isFalse();
    assertThat(by.isRepeated()).isTrue();
  }

  /** The first copy stays without a response, and so might have been the one that was applied. */
  @Test
  void repeatedRequestOfANewClientIsMarkedAlthoughItNeedsTwoCopies() {
    WriteOptions mine = WriteOptions.DEFAULT.withId(new RequestId("me", 7), null);
    try (KvClient earlier = KvClient.connect(fixture.cluster().config())) {
      earlier.put("k", KvValue.of("v"), mine);
    }
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    assertThat(fixture.client().put("k", KvValue.of("v"), mine).by().isRepeated()).isTrue();
  }

  @Test
  void repeatedRequestOfANewClientDoesNotWaitForASlowFollower() {
    WriteOptions mine = WriteOptions.DEFAULT.withId(new RequestId("me", 7), null);
    try (KvClient earlier = KvClient.connect(fixture.cluster().config())) {
      earlier.put("k", KvValue.of("v"), mine);
    }
    fixture.cluster().lead(2, 2);
    fixture.cluster().node(1).next(Treatment.swallow());

    assertThat(fixture.client().put("k", KvValue.of("v"), mine).by().isRepeated()).isTrue();
  }

  @Test
  void firstRequestWithAGivenIdIsNotMarkedBecauseOfItsOwnCopy() {
    WriteOptions mine = WriteOptions.DEFAULT.withId(new RequestId("me", 7), null);
    fixture.client().put("other", "v");
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    AnsweredBy by = fixture.client().put("k", KvValue.of("v"), mine).by();

    assertThat(by.deduplicated()).isTrue();
    assertThat(by.isRepeated()).isFalse();
  }

  @Test
  void brokenConnectionWithoutAnotherNodeIsUnknown() {
    KvClient pinned = fixture.clientForOneRound(1);
    fixture.cluster().node(1).next(Treatment.applyAndCrash());

    KvException failure = fixture.failureOf(() -> pinned.put("k", "v"));

    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure.requestId()).isNotNull();
  }

  /** Safety rule 3.4: a gRPC status code alone never proves that a write was not applied. */
  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE",
    "DEADLINE_EXCEEDED",
    "CANCELLED",
    "INTERNAL",
    "UNKNOWN",
    "ABORTED",
    "UNIMPLEMENTED",
    "RESOURCE_EXHAUSTED",
    "INVALID_ARGUMENT"
  })
  void statusWithoutDetailsIsUnknown(Code code) {
    KvClient pinned = fixture.clientForOneRound(1);
    fixture.cluster().node(1).next(Treatment.fail(Status.fromCode(code)));

    assertThat(fixture.failureOf(() -> pinned.put("k", "v")).outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource({
    "INVALID_ARGUMENT,    KEY_EMPTY,           NOT_APPLIED, NOT_APPLIED, false",
    "INVALID_ARGUMENT,    VALUE_TOO_LARGE,     NOT_APPLIED, NOT_APPLIED, false",
    "INVALID_ARGUMENT,    SEQ_NUM_REUSED,      NOT_APPLIED, NOT_APPLIED, false",
    "FAILED_PRECONDITION, SEQ_NUM_TOO_OLD,     UNKNOWN,     UNKNOWN,     false",
    "FAILED_PRECONDITION, ANSWER_FORGOTTEN,    APPLIED,     APPLIED,     false",
    "FAILED_PRECONDITION, CANCELLED_BY_CLIENT, NOT_APPLIED, NOT_APPLIED, false",
    "RESOURCE_EXHAUSTED,  DISK_FULL,           NOT_APPLIED, NOT_APPLIED, false",
    "DATA_LOSS,           STATE_DIVERGED,      UNKNOWN,     UNKNOWN,     true",
    "UNAVAILABLE,         NO_LEADER,           NOT_APPLIED, NOT_APPLIED, true",
    "UNAVAILABLE,         PROPOSAL_DROPPED,    NOT_APPLIED, NOT_APPLIED, true",
    "UNAVAILABLE,         OVERLOADED,          NOT_APPLIED, NOT_APPLIED, true",
    "UNAVAILABLE,         NOT_READY,           NOT_APPLIED, NOT_APPLIED, true",
    "UNAVAILABLE,         OUTCOME_UNKNOWN,     UNKNOWN,     UNKNOWN,     true",
    "DEADLINE_EXCEEDED,   NO_LEADER,           NOT_APPLIED, NOT_APPLIED, true",
    "DEADLINE_EXCEEDED,   OUTCOME_UNKNOWN,     UNKNOWN,     UNKNOWN,     true",
  })
  void everyReasonHasItsOutcome(
      Code code, String reason, String said, Outcome outcome, boolean isTransient) {
    KvClient pinned = fixture.clientFor(Duration.ofSeconds(20), 1);
    // The node asks for a pause beyond the deadline, so the first refusal ends the call.
    Refusal refusal = Refusal.of(code, reason, said).retryAfterMillis(60_000);
    fixture.cluster().node(1).next(Treatment.refuse(refusal));

    KvException failure = fixture.failureOf(() -> pinned.put("k", "v"));

    assertThat(failure.outcome()).isEqualTo(outcome);
    assertThat(failure.reason()).isEqualTo(reason);
    assertThat(failure.isTransient()).isEqualTo(isTransient);
    assertThat(fixture.cluster().node(1).received()).hasSize(1);
  }

  /** Safety rule 3.3: a node's transport refuses a call unread, so it names no outcome. */
  @Test
  void refusalWithoutAnOutcomeIsUnknownOnlyForAGivenId() {
    KvClient pinned = fixture.clientFor(Duration.ofSeconds(20), 1);
    Refusal unread = Refusal.of(Code.UNAVAILABLE, "OVERLOADED").retryAfterMillis(60_000);
    fixture.cluster().node(1).next(Treatment.refuse(unread), Treatment.refuse(unread));
    WriteOptions withId = WriteOptions.DEFAULT.withId(new RequestId("billing", 7), null);

    KvException own = fixture.failureOf(() -> pinned.put("k", "v"));
    KvException given = fixture.failureOf(() -> pinned.put("k", KvValue.of("v"), withId));

    assertThat(own.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(given.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(given.reason()).isEqualTo("OVERLOADED");
    assertThat(given.isTransient()).isTrue();
  }

  /** A node may say NOT_APPLIED even if it has not looked at the session. */
  @Test
  void refusalThatPrecedesTheSessionIsUnknownForAGivenId() {
    KvClient pinned = fixture.clientForOneRound(1);
    WriteOptions withId = WriteOptions.DEFAULT.withId(new RequestId("billing", 7), null);
    Function<String, Outcome> outcomeAfter =
        reason -> {
          Refusal refusal = Refusal.of(Code.FAILED_PRECONDITION, reason, "NOT_APPLIED");
          fixture.cluster().node(1).next(Treatment.refuse(refusal.retryAfterMillis(600_000)));
          return fixture.failureOf(() -> pinned.put("k", KvValue.of("v"), withId)).outcome();
        };

    assertThat(
            List.of(
                "STORE_FULL",
                "TOO_MANY_OPERATIONS",
                "KEY_TOO_LARGE",
                "VALUE_TOO_LARGE",
                "RESPONSE_TOO_LARGE",
                "LEVEL_TOO_LOW",
                "VALUE_DAMAGED",
                "STATE_DIVERGED",
                "TOO_MANY_STREAMS",
                "NOT_PERMITTED"))
        .allMatch(reason -> outcomeAfter.apply(reason) == Outcome.UNKNOWN);
    assertThat(List.of("KEY_EMPTY", "LEASE_NOT_FOUND", "SEQ_NUM_REUSED", "PERMISSION_DENIED"))
        .allMatch(reason -> outcomeAfter.apply(reason) == Outcome.NOT_APPLIED);
  }

  @Test
  void writeWithTheCallersIdIsUnknownIfNoNodeWasAsked() {
    KvClient pinned = fixture.clientForOneRound(1);
    fixture.cluster().node(1).stop();
    RequestId id = new RequestId("billing", 7);
    Runnable retry = () -> pinned.put("k", KvValue.of("v"), WriteOptions.DEFAULT.withId(id, null));

    KvException unreachable = fixture.failureOf(retry);
    pinned.close();
    KvException closed = fixture.failureOf(retry);

    assertThat(List.of(unreachable, closed))
        .allMatch(
            failure -> failure.outcome() == Outcome.UNKNOWN && id.equals(failure.requestId()));
  }

  /**
   * Safety rule 4.7: a refusal is not stored as the answer, so the client retries with the same
   * number.
   */
  @Test
  void temporaryRefusalIsRetriedWithTheSameNumber() {
    fixture
        .cluster()
        .node(1)
        .next(
            refuse(Code.UNAVAILABLE, "NO_LEADER", "NOT_APPLIED"),
            refuse(Code.UNAVAILABLE, "PROPOSAL_DROPPED", "NOT_APPLIED"),
            refuse(Code.UNAVAILABLE, "OVERLOADED", "NOT_APPLIED"));

    fixture.client().put("k", "v");

    HashSet<Long> numbers = new HashSet<>();
    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).received().forEach(r -> numbers.add(((PutRequest) r).getSeqNum()));
    }
    assertThat(numbers).containsExactly(1L);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  @Test
  void oneLostCopyMakesALaterRefusalUnknown() {
    KvClient two = fixture.clientForOneRound(1, 2);
    fixture.cluster().node(1).next(Treatment.fail(Status.UNAVAILABLE));
    fixture.cluster().node(2).next(refuse(Code.RESOURCE_EXHAUSTED, "DISK_FULL", "NOT_APPLIED"));

    KvException failure = fixture.failureOf(() -> two.put("k", "v"));

    assertThat(failure.reason()).isEqualTo("DISK_FULL");
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void writeMovesFromASilentLeaderToTheNewOne() {
    fixture.client().put("a", "v");
    fixture
        .cluster()
        .node(1)
        .next(Treatment.then(() -> fixture.cluster().lead(2, 2), Treatment.swallow()));

    PutResult put = fixture.client().put("k", "v");

    assertThat(put.by().nodeId()).isEqualTo(2);
    assertThat(fixture.cluster().node(2).received()).hasSize(1);
  }

  @Test
  void silentLeaderThatStillLeadsIsNotSentASecondCopy() {
    fixture.client().put("a", "v");
    fixture.connect(fixture.cluster().config().withTimeout(Duration.ofMinutes(1)));
    fixture.cluster().node(1).next(Treatment.swallow());

    CompletableFuture<PutResult> put = fixture.client().async().put("k", KvValue.of("v"));

    await().atMost(Duration.ofSeconds(20)).until(() -> questions(2) + questions(3) >= 3);
    assertThat(put).isNotDone();
    assertThat(fixture.cluster().node(1).received()).hasSize(2);
    assertThat(fixture.cluster().node(2).received()).isEmpty();
    assertThat(fixture.cluster().node(3).received()).isEmpty();
  }

  private int questions(int node) {
    return fixture.cluster().node(node).leaderQuestions();
  }

  @Test
  void hungNodeDoesNotBlockTheFirstRequest() {
    fixture.cluster().lead(2, 2);
    fixture.cluster().node(1).hang();

    assertThat(fixture.client().put("k", "v").by().nodeId()).isEqualTo(2);
  }

  @Test
  void readsAreRepeatedUntilTheyAreAnswered() {
    fixture.client().put("k", "v");
    fixture
        .cluster()
        .node(1)
        .next(Treatment.fail(Status.UNAVAILABLE), Treatment.fail(Status.INTERNAL));

    assertThat(fixture.client().get("k").found()).isTrue();
  }

  private KvClient other(int id) {
    return KvClient.connect(
        ClientConfig.of(List.of(fixture.cluster().node(id).endpoint()))
            .withTimeout(Duration.ofMillis(300)));
  }
}
