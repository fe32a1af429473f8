package raftkv.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;

/** Receives one backup, a message at a time. Runs on the client's loop. */
final class BackupCall extends ClientCall.Listener<BackupResponse> {
  private final Contract contract;
  private final NodeChannel node;
  private final NodeChannel.ConnectionTracer tracer = new NodeChannel.ConnectionTracer();
  private final ClientCall<BackupRequest, BackupResponse> call;
  private final Consumer<BackupResponse> messages;
  private final CompletableFuture<BackupResponse> result = new CompletableFuture<>();
  private @Nullable BackupResponse last;

  private BackupCall(
      Contract contract, NodeChannel node, long timeoutNanos, Consumer<BackupResponse> messages) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
    this.contract = contract;
    this.node = node;
    this.call = node.newCall(ClusterServiceGrpc.getBackupMethod(), options, tracer);
    this.messages = messages;
  }

  /** A backup is requested again after a login only if none of it has been delivered. */
  static CompletableFuture<BackupResponse> start(
      Engine engine,
      Endpoint node,
      BackupRequest request,
      Duration timeout,
      Consumer<BackupResponse> messages) {
    Objects.requireNonNull(request, "request");
    AtomicBoolean untouched = new AtomicBoolean(true);
    Consumer<BackupResponse> noting = messages.andThen(message -> untouched.set(false));
    return DirectCall.start(
        engine,
        node,
        timeout,
        (token, timeoutNanos) ->
            new BackupCall(engine.contract(), node.connection(), timeoutNanos, noting)
                .send(request, token),
        untouched::get);
  }

  private CompletableFuture<BackupResponse> send(BackupRequest request, Token token) {
    call.start(this, token.headers());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return result;
  }

  @Override
  public void onMessage(BackupResponse message) {
    if (result.isDone() || contract.isClosed()) {
      return;
    }
    Throwable notTaken = contract.call(() -> messages.accept(message));
    if (notTaken != null) {
      result.completeExceptionally(notTaken);
      call.cancel("the receiver takes no more", notTaken);
      return;
    }
    last = message;
    call.request(1);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    BackupResponse end = last;
    if (status.isOk() && end != null && !end.getSha256().isEmpty()) {
      result.complete(end);
      return;
    }
    Status failure =
        status.isOk() ? Status.UNAVAILABLE.withDescription("the backup is truncated") : status;
    result.completeExceptionally(node.errorOf(failure, trailers, tracer).asException());
  }
}
