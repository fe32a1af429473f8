package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Written;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.raft.LogPosition;

/** Where a watch without a start revision begins, when writes overtake its linearizable read. */
class WatchStartTest {
  private static final int ALL = 1_000_000;
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  private final ServiceFixture service = new ServiceFixture().atNewestLevel();
  private final AppliedLog log = Objects.requireNonNull(service.requests.log);
  private final Deque<Runnable> reads = new ArrayDeque<>();

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void coversAWriteThatOvertakesTheRead() {
    EtcdWatchClient client = watch(1);

    put();
    long revision = service.machine.revision();
    completeReads();

    assertThat(client.revisions()).containsExactly(revision);
    assertThat(client.headers()).containsExactly(revision - 1, revision);
  }

  @Test
  void aWatchOfTheNativeApiCoversItToo() {
    List<Long> indexes = new ArrayList<>();
    service.requests.held = reads;
    ClientCalls.asyncServerStreamingCall(
        service.channel.newCall(KvServiceGrpc.getWatchMethod(), CallOptions.DEFAULT),
        WatchRequest.getDefaultInstance(),
        new StreamObserver<>() {
          @Override
          public void onNext(WatchResponse message) {
            message.getEventsList().forEach(event -> indexes.add(event.getEntry().getModIndex()));
          }

          @Override
          public void onError(Throwable closedByTheTest) {}

          @Override
          public void onCompleted() {}
        });
    service.requests.held = null;

    put();
    completeReads();

    assertThat(indexes).containsExactly(service.machine.revision());
  }

  @Test
  void aLaggingFollowerLeavesOutEarlierWritesAndWaitsForTheLeadersReply() {
    WriteRequest earlier = forward().request();
    EtcdWatchClient client = watch(1);
    Forwarded later = forward();

    log.write(earlier);
    Outcome<Written> written = log.write(later.request());
    completeReads();
    assertThat(client.messages).isEmpty();
    later.reply(written);

    assertThat(client.revisions()).containsExactly(written.get().position().index());
  }

  @Test
  void writesMayFinishOutOfOrder() {
    EtcdWatchClient client = watch(1);
    Forwarded first = forward();
    Forwarded second = forward();
    Outcome<Written> lower = log.write(second.request());
    Outcome<Written> higher = log.write(first.request());

    completeReads();
    first.reply(higher);
    second.reply(lower);

    assertThat(client.revisions()).hasSize(2);
  }

  /** After a retry or a snapshot, the reply names a later position than the write's own. */
  @Test
  void coversAWriteThatWasAnsweredFromItsSession() {
    EtcdWatchClient client = watch(1);
    Forwarded write = forward();
    Written first = log.write(write.request()).get();

    completeReads();
    LogPosition later = new LogPosition(first.position().index() + 1, first.position().term());
    write.reply(Outcome.of(new Written(later, first.answer(), false)));

    assertThat(client.revisions()).containsExactly(first.position().index());
  }

  @Test
  void coversAWriteWhoseOutcomeIsUnknown() {
    EtcdWatchClient client = watch(1);
    Forwarded write = forward();
    log.write(write.request());

    completeReads();
    write.reply(Outcome.refused(Refusal.unknown(Refusal.Cause.RESPONSE_DROPPED, false)));

    assertThat(client.revisions()).containsExactly(service.machine.revision());
  }

  @Test
  void aRefusedWriteEndsTheWaitAndDoesNotMoveTheStart() {
    WriteRequest earlier = forward().request();
    EtcdWatchClient client = watch(1);
    Forwarded refused = forward();
    log.write(earlier);

    completeReads();
    refused.reply(Outcome.refused(Refusal.noLeader()));

    assertThat(client.messages).hasSize(1);
    assertThat(client.last().getCreated()).isTrue();
  }

  @Test
  void doesNotWaitForAWriteThatCannotPrecedeIt() {
    EtcdWatchClient client = watch(1);
    forward();

    completeReads();

    assertThat(client.last().getCreated()).isTrue();
  }

  @Test
  void eachWatchCoversOnlyTheWritesBehindIt() {
    EtcdWatchClient first = watch(1);
    put();
    EtcdWatchClient second = watch(1);
    put();

    completeReads();

    assertThat(first.revisions()).hasSize(2);
    assertThat(second.revisions()).containsExactly(service.machine.revision());
  }

  @Test
  void aBurstOfWatchesIsReadAtOnceAndSharesItsReads() {
    EtcdWatchClient client = watch(1_000);
    put();

    assertThat(reads).hasSize(1);
    completeReads();

    assertThat(client.revisions()).hasSize(1_000);
  }

  /** Sends create requests whose reads stay in flight. */
  private EtcdWatchClient watch(int copies) {
    EtcdWatchClient client = new EtcdWatchClient(service.channel, ALL);
    service.requests.held = reads;
    client.create(copies, WatchCreateRequest.newBuilder().setKey(KEY));
    service.requests.held = null;
    return client;
  }

  private void completeReads() {
    while (!reads.isEmpty()) {
      reads.remove().run();
    }
  }

  /** Writes the key. No pending watch may delay that. */
  private void put() {
    assertThat(sendPut()).isDone();
  }

  private Future<PutResponse> sendPut() {
    return KVGrpc.newFutureStub(service.channel).put(PutRequest.newBuilder().setKey(KEY).build());
  }

  /** Sends a put that the test applies and answers in separate steps, as on a follower. */
  private Forwarded forward() {
    Deque<Runnable> answers = new ArrayDeque<>();
    service.requests.held = answers;
    assertThat(sendPut()).isNotDone();
    service.requests.held = null;
    return new Forwarded(service.requests, service.requests.written, answers.remove());
  }

  private record Forwarded(ScriptedRequests node, WriteRequest request, Runnable answer) {
    void reply(Outcome<Written> outcome) {
      node.log = null;
      node.writeOutcome = outcome;
      answer.run();
    }
  }
}
