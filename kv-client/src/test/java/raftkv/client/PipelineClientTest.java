package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.BusyMachine;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.PutRequest;

/** How the asynchronous methods of the client use pipelines. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PipelineClientTest {
  private final Fixture fixture = new Fixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void manyRequestsShareOneStream() {
    List<CompletableFuture<PutResult>> puts = puts(500);
    puts.forEach(CompletableFuture::join);

    assertThat(fixture.cluster().store().applied()).hasSize(500).doesNotHaveDuplicates();
    assertThat(node(1).pipelinesOpened()).isEqualTo(1);
    assertThat(fixture.client().async().get("k7", ReadMode.LINEARIZABLE).join().entry())
        .isNotNull();
    assertThat(fixture.client().async().count("k", ReadMode.LINEARIZABLE).join().count())
        .isEqualTo(500);
    assertThat(node(1).pipelinesOpened()).isEqualTo(1);
  }

  /** The node would count a stream that is cut off as a cancelled call. */
  @Test
  void closeEndsAnIdleStreamInOrder() {
    puts(2).forEach(CompletableFuture::join);

    fixture.client().close();

    await().until(() -> node(1).pipelinesHalfClosed() == 1);
  }

  @Test
  void blockingMethodsUseSeparateCalls() {
    fixture.client().put("k", "v");
    fixture.client().get("k");

    assertThat(node(1).pipelinesOpened()).isZero();
  }

  @Test
  void asynchronousMethodsUseSeparateCallsIfConfigured() {
    fixture.connect(fixture.cluster().config().withAsyncStyle(CallStyle.UNARY));

    puts(5).forEach(CompletableFuture::join);

    assertThat(node(1).pipelinesOpened()).isZero();
  }

  /**
   * The fate of the sent writes is unknown, so the client sends them to another node with the same
   * numbers.
   */
  @Test
  void writesOfABrokenStreamAreSentToAnotherNode() {
    node(1)
        .next(
            Treatment.answer(),
            Treatment.applyAndSwallow(),
            Treatment.then(() -> fixture.cluster().lead(2, 2), Treatment.applyAndCrash()));
    CompletableFuture<PutResult> first = put(0);
    first.join();

    CompletableFuture<PutResult> applied = put(1);
    CompletableFuture<PutResult> crashing = put(2);

    assertThat(applied.join().by().deduplicated()).isTrue();
    assertThat(crashing.join().by().deduplicated()).isTrue();
    assertThat(fixture.cluster().store().applied()).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void brokenStreamWithoutAnotherNodeIsUnknown() {
    KvClient lonely = fixture.clientForOneRound(1);
    lonely.async().put("a", KvValue.of("v")).join();
    node(1).next(Treatment.applyAndCrash());

    CompletableFuture<PutResult> lost = lonely.async().put("k", KvValue.of("v"));

    assertThat(failureOf(lost).outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void writeWithoutAReachableNodeIsNotApplied() {
    KvClient lonely = fixture.clientForOneRound(1);
    lonely.async().put("a", KvValue.of("v")).join();
    node(1).stop();
    // A refused request shows that the client has noticed the end of the connection.
    await()
        .until(() ->
            failureOf(lonely.async().get("a", ReadMode.LINEARIZABLE))
                .reason()
                .equals("NOT_CONNECTED"));

    CompletableFuture<PutResult> refused = lonely.async().put("k", KvValue.of("v"));

    assertThat(failureOf(refused).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  /**
   * A node answers every request that it has read before it ends a stream normally. The others were
   * not applied.
   */
  @Test
  void normalEndOfAStreamLeavesNoUnknownWrites() {
    KvClient lonely =
        fixture.connect(
            ClientConfig.of(List.of(node(1).endpoint())).withTrace(fixture.trace()::add));
    lonely.async().put("a", KvValue.of("v")).join();
    Refusal stopping = Refusal.of(Code.UNAVAILABLE, "NOT_READY", "NOT_APPLIED");
    node(1)
        .next(Treatment.then(() -> node(1).endPipelines(stopping.exception()), Treatment.swallow()))
        .next(Treatment.refuse(stopping))
        .next(Treatment.refuse(stopping));

    CompletableFuture<PutResult> put = lonely.async().put("k", KvValue.of("v"));

    // The client sends it again on another stream and gets the answer there.
    assertThat(put.join().by().deduplicated()).isFalse();
    assertThat(node(1).pipelinesOpened()).isEqualTo(2);
    assertThat(fixture.trace().toString()).doesNotContain("NO_ANSWER");
  }

  @Test
  void requestsOfAnEndedStreamGoToAnotherNode() {
    put(0).join();
    Refusal stopping = Refusal.of(Code.UNAVAILABLE, "NOT_READY", "NOT_APPLIED");
    fixture.cluster().lead(2, 2);
    // The stream ends with the last put, because a put that begins later may open a new one.
    for (int i = 0; i < 19; i++) {
      node(1).next(Treatment.swallow());
    }
    node(1)
        .next(
            Treatment.then(() -> node(1).endPipelines(stopping.exception()), Treatment.swallow()));

    puts(20).forEach(CompletableFuture::join);

    assertThat(fixture.cluster().store().applied()).hasSize(21).doesNotHaveDuplicates();
    assertThat(node(1).pipelinesOpened()).isEqualTo(1);
    assertThat(node(2).received()).isNotEmpty();
    // A client that missed the end would also move on, but only after a delay.
    assertThat(fixture.trace().toString()).contains("NOT_READY");
  }

  @Test
  void requestsOfAHungNodeGoToTheNewLeader() {
    put(0).join();
    fixture.cluster().lead(3, 2);
    node(1).hang();

    List<CompletableFuture<PutResult>> puts = puts(20);
    puts.forEach(CompletableFuture::join);

    assertThat(fixture.cluster().store().applied()).hasSize(21).doesNotHaveDuplicates();
  }

  @Test
  void callInAPipelineHasATimeout() {
    node(1).hang();

    KvException failure =
        BusyMachine.timeOutAfter(
            result -> !result.reason().equals("NOT_CONNECTED"),
            timeout ->
                failureOf(fixture.clientFor(timeout, 1).async().get("k", ReadMode.LINEARIZABLE)));

    assertThat(failure.reason()).isEqualTo(KvException.DEADLINE);
  }

  /** A session allows 128 open writes, so more concurrent writes need more sessions. */
  @Test
  void manyWritesInFlightUseSeveralSessions() {
    fixture.connect(fixture.cluster().config().withMaxInFlight(300));
    put(0).join();
    for (int i = 0; i < 200; i++) {
      node(1).next(Treatment.swallow());
    }
    int before = node(1).received().size();

    puts(200);

    await().until(() -> node(1).received().size() == before + 200);
    List<PutRequest> sent =
        node(1).received().stream().skip(before).limit(200).map(PutRequest.class::cast).toList();
    assertThat(sent.stream().map(PutRequest::getClientId).distinct()).hasSize(2);
    assertThat(sent).allMatch(put -> put.getSeqNum() <= put.getAckSeq() + 128);
  }

  @Test
  void closingTheClientFailsAllOpenRequests() {
    put(0).join();
    for (int i = 0; i < 5; i++) {
      node(1).next(Treatment.swallow());
    }
    List<CompletableFuture<PutResult>> puts = puts(5);

    fixture.client().close();

    puts.forEach(put -> assertThat(failureOf(put).reason()).isEqualTo(KvException.CLOSED));
  }

  /** Writes that still wait for a number when the client is closed are never sent. */
  @Test
  void closedClientSendsNoWaitingWrites() {
    fixture.connect(fixture.cluster().config().withMaxInFlight(4));
    put(0).join();
    for (int i = 0; i < 100; i++) {
      node(1).next(Treatment.swallow());
    }
    List<CompletableFuture<PutResult>> puts = puts(100);
    await().until(() -> node(1).received().size() == 5);

    fixture.client().close();

    List<KvException> failures = puts.stream().map(PipelineClientTest::failureOf).toList();
    assertThat(failures).allMatch(failure -> failure.reason().equals(KvException.CLOSED));
    assertThat(failures.subList(0, 4))
        .allMatch(failure -> failure.outcome() == Outcome.UNKNOWN && failure.requestId() != null);
    assertThat(failures.subList(4, 100))
        .allMatch(failure -> failure.outcome() == Outcome.NOT_APPLIED);
    assertThat(node(1).received()).hasSize(5);
  }

  private FakeNode node(int id) {
    return fixture.cluster().node(id);
  }

  private CompletableFuture<PutResult> put(int number) {
    return fixture.client().async().put("k" + number, KvValue.of("v"));
  }

  private List<CompletableFuture<PutResult>> puts(int count) {
    List<CompletableFuture<PutResult>> puts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      puts.add(put(i));
    }
    return puts;
  }

  private static KvException failureOf(CompletableFuture<?> future) {
    try {
      future.join();
    } catch (CompletionException failed) {
      return (KvException) failed.getCause();
    }
    throw new AssertionError("no failure");
  }
}
