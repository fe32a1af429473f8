package raftkv.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;

/**
 * The log of one node, from {@link ClusterCalls#followLog}. The node sends only as fast as {@link
 * #next} is called. Thread-safe.
 */
public final class LogStream implements AutoCloseable {
  private static final int BUFFERED_MESSAGES = 2;
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(10);

  private final ClientLoop loop;
  private final ClusterCheck cluster;
  private final Endpoint node;
  private final long afterIndex;
  private final Inbox<FollowLogResponse> inbox;

  // Owned by the loop. On another thread, a call throws once the client is closed.
  private @Nullable ClientCall<FollowLogRequest, FollowLogResponse> call;
  private boolean started;

  private LogStream(Engine engine, Endpoint node, long afterIndex) {
    this.loop = engine.loop();
    this.inbox = new Inbox<>(engine.contract());
    this.cluster = engine.cluster();
    this.node = node;
    this.afterIndex = afterIndex;
  }

  static LogStream start(Engine engine, Endpoint node, long afterIndex) {
    LogStream stream = new LogStream(engine, node, afterIndex);
    var unused =
        DirectCall.start(
                engine, node, LOGIN_TIMEOUT, (token, nanos) -> stream.send(token), stream::isUnused)
            .whenComplete((none, failure) -> stream.end(failure));
    return stream;
  }

  /**
   * Returns the next message, or null if none arrives in time. A healthy node sends several a
   * second.
   *
   * @throws KvException if the stream has ended, after all its messages were returned
   */
  public @Nullable FollowLogResponse next(Duration timeout) throws InterruptedException {
    FollowLogResponse next = inbox.take(TimeUnit.NANOSECONDS.convert(timeout));
    if (next != null) {
      loop.executeIfOpen(this::requestAnother);
    }
    return next;
  }

  private void requestAnother() {
    if (call != null && !inbox.hasEnded()) {
      call.request(1);
    }
  }

  @Override
  public void close() {
    end(null);
    loop.executeIfOpen(this::cancel);
  }

  private void cancel() {
    if (call != null) {
      call.cancel("the stream was closed", null);
    }
  }

  private boolean isUnused() {
    return !started && !inbox.hasEnded();
  }

  private CompletableFuture<Void> send(Token token) {
    if (inbox.hasEnded()) {
      return CompletableFuture.failedFuture(Contract.closed());
    }
    CompletableFuture<Void> ended = new CompletableFuture<>();
    NodeChannel connection = node.connection();
    NodeChannel.ConnectionTracer tracer = new NodeChannel.ConnectionTracer();
    ClientCall<FollowLogRequest, FollowLogResponse> opened =
        connection.newCall(ClusterServiceGrpc.getFollowLogMethod(), CallOptions.DEFAULT, tracer);
    call = opened;
    opened.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(FollowLogResponse message) {
            add(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            Status error =
                status.isOk() ? Status.UNAVAILABLE.withDescription("the stream ended") : status;
            ended.completeExceptionally(connection.errorOf(error, trailers, tracer).asException());
          }
        },
        token.headers());
    opened.request(BUFFERED_MESSAGES);
    opened.sendMessage(FollowLogRequest.newBuilder().setAfterIndex(afterIndex).build());
    opened.halfClose();
    return ended;
  }

  private void add(FollowLogResponse message) {
    started = true;
    cluster.learn(message.getHeader());
    inbox.add(message);
  }

  private void end(@Nullable Throwable cause) {
    inbox.end(cause instanceof KvException why ? why : Contract.closed());
  }
}
