package raftkv.api;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PipelineResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.StatusRequest;

/**
 * Makes the first call of each kind to this server before the node takes part in elections. A first
 * call loads hundreds of classes on the network thread. That takes longer than an election timeout,
 * so the first client would cost the leader its leadership.
 */
final class WarmUp {
  private static final long TIMEOUT_SECONDS = 5;

  private final ManagedChannel connection;
  private final Channel channel;

  /** Uses a channel to this server and closes it at the end. */
  WarmUp(ManagedChannel connection) {
    this.connection = connection;
    this.channel = CallMetrics.uncounted(connection);
  }

  /** Makes all calls. Failures are ignored. */
  void run() {
    try {
      attempt(() ->
          ClusterServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance()));
      // The empty key is refused, so the call has no effect. It also loads the classes for errors
      // with details.
      attempt(() ->
          KvServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .put(PutRequest.getDefaultInstance()));
      attempt(() ->
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .check(HealthCheckRequest.getDefaultInstance()));
      pipeline();
      reflection();
      etcd();
    } finally {
      connection.shutdownNow();
    }
  }

  private static void attempt(Runnable call) {
    try {
      call.run();
    } catch (StatusRuntimeException expected) {
      // The classes are loaded in any case.
      return;
    }
  }

  /** Makes one call, which is refused because its key is empty. */
  private void pipeline() {
    IgnoredResponses<PipelineResponse> answers = new IgnoredResponses<>();
    StreamObserver<PipelineRequest> calls =
        KvServiceGrpc.newStub(channel)
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .pipeline(answers);
    calls.onNext(
        PipelineRequest.newBuilder()
            .addCalls(PipelineCall.newBuilder().setPut(PutRequest.getDefaultInstance()))
            .build());
    calls.onCompleted();
    answers.await();
  }

  /** Each request is refused as late as possible, but before it reaches the node. */
  private void etcd() {
    KVGrpc.KVBlockingStub kv =
        KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    ByteString key = ByteString.copyFromUtf8("warm-up");
    TxnRequest.Builder duplicateKey = TxnRequest.newBuilder();
    // No key has this version, so nothing would be written even if the request were accepted.
    duplicateKey.addCompareBuilder().setKey(key).setVersion(-1);
    duplicateKey.addSuccessBuilder().getRequestPutBuilder().setKey(key);
    duplicateKey.addSuccessBuilder().getRequestPutBuilder().setKey(key);
    duplicateKey.addFailureBuilder().getRequestRangeBuilder().setKey(key);
    attempt(() -> kv.txn(duplicateKey.build()));
    attempt(() -> kv.range(RangeRequest.getDefaultInstance()));
  }

  private void reflection() {
    IgnoredResponses<ServerReflectionResponse> answers = new IgnoredResponses<>();
    StreamObserver<ServerReflectionRequest> questions =
        ServerReflectionGrpc.newStub(channel)
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .serverReflectionInfo(answers);
    questions.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    questions.onNext(
        ServerReflectionRequest.newBuilder()
            .setFileContainingSymbol(KvServiceGrpc.SERVICE_NAME)
            .build());
    questions.onCompleted();
    answers.await();
  }

  /** Ignores the responses and waits for the end. */
  private static final class IgnoredResponses<T> implements StreamObserver<T> {
    private final CountDownLatch ended = new CountDownLatch(1);

    @Override
    public void onNext(T answer) {
      // Ignored.
    }

    @Override
    public void onError(Throwable failure) {
      ended.countDown();
    }

    @Override
    public void onCompleted() {
      ended.countDown();
    }

    void await() {
      try {
        ended.await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
