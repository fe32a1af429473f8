package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PipelineResponse;

/**
 * Sends many requests to one node on a shared stream. Requests that arrive in one turn of the loop
 * leave in one message. A request that exceeds a limit, or finds the connection busy, waits here
 * and so is certainly not sent.
 *
 * <pre>
 *   end of the stream               sent without an answer       waiting here
 *   orderly (has our details)       not read: as the node says   not sent
 *   broken                          unknown                      not sent
 *   too large for a proxy           unknown                      not sent
 * </pre>
 *
 * <p>After the last case, all requests are unary calls. A proxy limits the sum of a stream's
 * requests, so only a call of its own shows whether a request is too large.
 *
 * <p>A stream is authenticated by the token that opened it. After a new login it is half-closed, so
 * that it still delivers its responses, and another one takes over.
 *
 * <p>Owned by the loop.
 */
final class Pipeline {
  /** Requests without an answer on one stream: the limit of the nodes. */
  static final int MAX_IN_FLIGHT = 2_048;

  static final int MAX_MESSAGE_CALLS = 256;
  private static final int MAX_MESSAGE_BYTES = 128 << 10;
  private static final long MILLISECOND = 1_000_000;
  private static final Set<String> ACCESS_ERRORS =
      Set.of(KvException.UNAUTHENTICATED, KvException.PERMISSION_DENIED, KvException.NOT_PERMITTED);

  private final NodeChannel node;
  private final ClientLoop loop;
  private final ArrayDeque<QueuedCall<?, ?>> waiting = new ArrayDeque<>();
  private @Nullable Stream stream;

  /** For the requests that wait: only here is it known that they were not sent. */
  private final SharedTimer deadlines;

  private boolean isLimitedByProxy;
  private boolean flushPlanned;

  /** A request, ready to be sent on the stream or as a unary call. */
  record QueuedCall<Q extends MessageLite, A>(
      Operation<Q, A, ?> operation,
      Operation.PipelineForm<Q, A> form,
      Q message,
      int sizeBytes,
      Token token,
      long deadlineNanos,
      ResponseCallback<A> callback) {

    void putInto(PipelineCall.Builder call) {
      form.put().accept(call, message);
    }

    void onAnswer(PipelineAnswer answer) {
      if (answer.hasError()) {
        callback.onFailure(ErrorReader.read(answer.getError()));
      } else {
        callback.onAnswer(form.take().apply(answer));
      }
    }

    void sendUnary(NodeChannel node, long nowNanos) {
      long timeoutNanos = Math.max(1, deadlineNanos - nowNanos);
      node.call(operation.method(), message, token, timeoutNanos, callback);
    }
  }

  Pipeline(NodeChannel node, ClientLoop loop) {
    this.node = node;
    this.loop = loop;
    this.deadlines = new SharedTimer(loop, this::failOverdue);
  }

  /**
   * Sends a request as soon as possible. One that still waits at its deadline fails as not sent.
   */
  void call(QueuedCall<?, ?> request) {
    if (isLimitedByProxy) {
      request.sendUnary(node, loop.nowNanos());
      return;
    }
    waiting.add(request);
    request.callback().onWaiting(() -> withdraw(request));
    // Each time: a later request may have the earlier deadline.
    deadlines.fireBy(request.deadlineNanos());
    if (!flushPlanned) {
      flushPlanned = true;
      loop.executeIfOpen(() -> {
        flushPlanned = false;
        flush();
      });
    }
  }

  @SuppressWarnings("ReferenceEquality") // the identity is meant
  private void withdraw(QueuedCall<?, ?> request) {
    for (Iterator<QueuedCall<?, ?>> each = waiting.iterator(); each.hasNext(); ) {
      if (each.next().callback() == request.callback()) {
        each.remove();
        request.callback().onFailure(ErrorReader.notSent(Status.DEADLINE_EXCEEDED));
        return;
      }
    }
  }

  /** Fails the waiting requests as not sent. The stream ends after its last response. */
  void retire() {
    ErrorReader.ParsedError notSent =
        ErrorReader.notSent(Status.UNAVAILABLE.withDescription("the connection was replaced"));
    waiting.forEach(request -> request.callback().onFailure(notSent));
    waiting.clear();
    if (stream != null) {
      stream.call.halfClose();
      stream = null;
    }
  }

  /**
   * Half-closes the stream if no request needs it. A later request opens another.
   *
   * @return completes when the node has ended that stream, or at once if none was half-closed
   */
  CompletableFuture<Void> endIfIdle() {
    Stream current = stream;
    if (current == null || !current.answered || current.inFlight() > 0 || !waiting.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    stream = null;
    current.call.halfClose();
    return current.closed;
  }

  /** Sends all requests that the limits and the connection allow now. */
  private void flush() {
    while (!waiting.isEmpty()) {
      Token token = waiting.element().token();
      Stream current = stream;
      if (current == null || current.token != token) {
        open(token);
      } else if (current.isReady() && current.inFlight() < MAX_IN_FLIGHT) {
        sendMessage(current);
      } else {
        return;
      }
    }
  }

  private void open(Token token) {
    if (stream != null) {
      stream.call.halfClose();
    }
    Stream next = new Stream(token);
    // Set before the start, because a callback may come during the start.
    stream = next;
    next.start();
  }

  private void sendMessage(Stream current) {
    PipelineRequest.Builder message = PipelineRequest.newBuilder();
    long now = loop.nowNanos();
    int bytes = 0;
    while (!waiting.isEmpty()
        && waiting.element().token() == current.token
        && message.getCallsCount() < MAX_MESSAGE_CALLS
        && current.inFlight() < MAX_IN_FLIGHT
        && (bytes == 0 || bytes + waiting.element().sizeBytes() <= MAX_MESSAGE_BYTES)) {
      QueuedCall<?, ?> next = waiting.remove();
      if (next.callback().isWanted()) {
        bytes += next.sizeBytes();
        PipelineCall.Builder call = message.addCallsBuilder();
        call.setId(current.sent.put(next)).setTimeoutMs(timeoutMs(next, now));
        next.putInto(call);
        next.callback().onSent();
      }
    }
    if (message.getCallsCount() > 0) {
      current.call.sendMessage(message.build());
    }
  }

  private static int timeoutMs(QueuedCall<?, ?> request, long now) {
    long remaining = (request.deadlineNanos() - now) / MILLISECOND;
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, remaining));
  }

  private long failOverdue(long now) {
    waiting.removeIf(request -> {
      boolean overdue = now - request.deadlineNanos() >= 0;
      if (overdue) {
        request.callback().onFailure(ErrorReader.notSent(Status.DEADLINE_EXCEEDED));
      }
      return overdue;
    });
    long pause = SharedTimer.NEVER;
    for (QueuedCall<?, ?> request : waiting) {
      pause = Math.min(pause, request.deadlineNanos() - now);
    }
    return SharedTimer.pauseFor(waiting.size(), pause);
  }

  /**
   * Fails the requests that the stream leaves behind.
   *
   * @param error what its end says of the requests that were sent and got no answer
   */
  private void onStreamEnd(Stream ended, ErrorReader.ParsedError error) {
    List<QueuedCall<?, ?>> unanswered = ended.sent.takeAll();
    List<QueuedCall<?, ?>> unsent = List.of();
    if (stream == ended) {
      stream = null;
      unsent = List.copyOf(waiting);
      waiting.clear();
    }
    ErrorReader.ParsedError notSent = forUnsent(error);
    unanswered.forEach(request -> request.callback().onFailure(error));
    unsent.forEach(request -> request.callback().onFailure(notSent));
  }

  /** The next stream would meet the same access or TLS error, so those keep their cause. */
  private static ErrorReader.ParsedError forUnsent(ErrorReader.ParsedError error) {
    return error.hasTlsProblem() || ACCESS_ERRORS.contains(error.failure().reason())
        ? error.with(Outcome.NOT_APPLIED, error.failure().recovery())
        : ErrorReader.notSent(Status.UNAVAILABLE.withDescription(error.failure().text()));
  }

  /** One stream, from its start to its end. Brings gRPC's callbacks to the loop. */
  private final class Stream extends ClientCall.Listener<PipelineResponse> {
    private final NodeChannel.ConnectionTracer tracer = new NodeChannel.ConnectionTracer();
    private final ClientCall<PipelineRequest, PipelineResponse> call =
        node.newCall(KvServiceGrpc.getPipelineMethod(), CallOptions.DEFAULT, tracer);

    /** Requests without an answer, by their id on this stream. */
    private final SlotMap<QueuedCall<?, ?>> sent = new SlotMap<>();

    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final Token token;
    private boolean answered;

    Stream(Token token) {
      this.token = token;
    }

    void start() {
      call.start(this, token.headers());
      call.request(1);
    }

    /** False until there is a connection: what gRPC would buffer waits in the pipeline instead. */
    boolean isReady() {
      return call.isReady();
    }

    int inFlight() {
      return sent.size();
    }

    @Override
    public void onReady() {
      onLoop(Pipeline.this::flush);
    }

    @Override
    public void onMessage(PipelineResponse message) {
      onLoop(() -> take(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      // Never directly: a stream may end while it is being opened.
      loop.executeIfOpen(() -> end(status, trailers));
    }

    private void onLoop(Runnable task) {
      if (loop.isCurrentThread()) {
        task.run();
      } else {
        loop.executeIfOpen(task);
      }
    }

    private void take(PipelineResponse message) {
      answered = true;
      for (PipelineAnswer answer : message.getAnswersList()) {
        QueuedCall<?, ?> request = sent.take(answer.getId());
        if (request != null) {
          request.onAnswer(answer);
        }
      }
      call.request(1);
      flush();
    }

    private void end(Status status, @Nullable Metadata trailers) {
      closed.complete(null);
      if (status.isOk() && stream != this && inFlight() == 0) {
        // Nothing is left to fail, and reading a process's first error loads many classes.
        return;
      }
      ErrorReader.ParsedError error = node.errorOf(status, trailers, tracer);
      if (error.isTooLargeForProxy()) {
        isLimitedByProxy = true;
        error = ErrorReader.ParsedError.of(CopyFailure.lost(error.failure().text()));
      }
      onStreamEnd(this, error);
    }
  }
}
