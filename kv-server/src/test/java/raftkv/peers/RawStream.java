package raftkv.peers;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import raftkv.ports.FormatLevel;
import raftkv.proto.raft.v1.DigestWanted;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.Hello;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.Incarnation;

/** A stream to node 1 that sends a Hello at level 3, but no pings, and never dials again. */
final class RawStream implements AutoCloseable, StreamObserver<ExchangeResponse> {
  private final CompletableFuture<ExchangeResponse> first = new CompletableFuture<>();
  private final ManagedChannel channel;
  private final StreamObserver<ExchangeRequest> requests;

  RawStream(int port, int sender, Incarnation incarnation) {
    channel = ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    requests = RaftPeerGrpc.newStub(channel).exchange(this);
    Hello.Builder hello =
        Hello.newBuilder()
            .setSender(sender)
            .setReceiver(1)
            .setMinProtocol(3)
            .setMaxProtocol(FormatLevel.SERVED.number())
            .setRun(-sender)
            .setIncarnation(WireBytes.ofIncarnation(incarnation));
    requests.onNext(ExchangeRequest.newBuilder().setHello(hello).build());
  }

  RawStream awaitHello() throws Exception {
    first.get(TestLink.PATIENCE_SECONDS, TimeUnit.SECONDS);
    return this;
  }

  void sendMessage() {
    requests.onNext(
        ExchangeRequest.newBuilder()
            .setDigestWanted(DigestWanted.newBuilder().setIndex(1))
            .build());
  }

  @Override
  public void onNext(ExchangeResponse response) {
    first.complete(response);
  }

  @Override
  public void onError(Throwable failure) {
    first.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    first.cancel(false);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
