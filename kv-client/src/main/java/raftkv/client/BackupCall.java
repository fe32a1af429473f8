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
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;

/**
 * Receives one backup, a message at a time. Until the first message, it follows its endpoint to a
 * better connection. If that is another endpoint's, it fails, because its caller chose this one.
 * Runs on the client's loop.
 */
final class BackupCall implements Endpoint.Movable {
  private final Engine engine;
  private final Endpoint endpoint;
  private final BackupRequest request;
  private final Token token;
  private final CallOptions options;
  private final Consumer<BackupResponse> messages;
  private final CompletableFuture<BackupResponse> result = new CompletableFuture<>();
  private @Nullable Stream stream;

  private BackupCall(
      Engine engine,
      Endpoint endpoint,
      BackupRequest request,
      Token token,
      long timeoutNanos,
      Consumer<BackupResponse> messages) {
    this.engine = engine;
    this.endpoint = endpoint;
    this.request = request;
    this.token = token;
    this.options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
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
            new BackupCall(engine, node, request, token, timeoutNanos, noting).send(),
        untouched::get);
  }

  private CompletableFuture<BackupResponse> send() {
    Stream next = new Stream();
    stream = next;
    endpoint.add(this);
    next.call.start(next, token.headers());
    next.call.request(1);
    next.call.sendMessage(request);
    next.call.halfClose();
    return result;
  }

  @Override
  public void moveTo(int target) {
    Stream left = leave();
    if (left != null) {
      left.call.cancel("the node does not serve", null);
    }
    if (engine.node(target) == endpoint) {
      var unused = send();
    } else {
      Status status = Status.UNAVAILABLE.withDescription(endpoint + " does not serve");
      result.completeExceptionally(ErrorReader.notSent(status).asException());
    }
  }

  private @Nullable Stream leave() {
    Stream left = stream;
    stream = null;
    endpoint.remove(this);
    return left;
  }

  /** The only endpoint may be a balancer that has picked a failed node. */
  private void onFailure(ErrorReader.ParsedError error) {
    boolean mayBeBadLuck =
        error.failure().reason().equals(CopyFailure.NOT_CONNECTED)
            && !error.hasTlsProblem()
            && engine.configured().size() == 1
            && !endpoint.isOutage()
            && !Objects.requireNonNull(options.getDeadline()).isExpired();
    if (mayBeBadLuck) {
      Runnable again = () -> moveTo(engine.numberOf(endpoint));
      Runnable unused = engine.loop().schedule(again, endpoint.redialDelayNanos());
    } else {
      result.completeExceptionally(error.asException());
    }
  }

  private final class Stream extends ClientCall.Listener<BackupResponse> {
    private final NodeChannel node = endpoint.connection();
    private final NodeChannel.ConnectionTracer tracer = new NodeChannel.ConnectionTracer();
    private final ClientCall<BackupRequest, BackupResponse> call =
        node.newCall(ClusterServiceGrpc.getBackupMethod(), options, tracer);
    private @Nullable BackupResponse last;

    @Override
    public void onMessage(BackupResponse message) {
      if (stream != this || result.isDone() || engine.contract().isClosed()) {
        return;
      }
      endpoint.remove(BackupCall.this);
      Throwable notTaken = engine.contract().call(() -> messages.accept(message));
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
      engine.loop().executeIfOpen(() -> onEnd(status, trailers));
    }

    private void onEnd(Status status, Metadata trailers) {
      if (stream != this) {
        return;
      }
      var unused = leave();
      BackupResponse end = last;
      if (status.isOk() && end != null && !end.getSha256().isEmpty()) {
        result.complete(end);
        return;
      }
      Status failure =
          status.isOk() ? Status.UNAVAILABLE.withDescription("the backup is truncated") : status;
      onFailure(node.errorOf(failure, trailers, tracer));
    }
  }
}
