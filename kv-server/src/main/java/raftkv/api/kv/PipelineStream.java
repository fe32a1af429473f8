package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.CallMetrics;
import raftkv.api.GuardedCall;
import raftkv.api.InvalidRequest;
import raftkv.api.RequestParts;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineResponse;
import raftkv.service.Allowance;

/**
 * One pipeline. At the end of a turn it sends the responses of that turn together. Owned by the
 * loop.
 *
 * <pre>
 *   message --&gt; a Reply per call --&gt; unsent --turn ends--&gt; undrained --written--&gt; read more
 * </pre>
 *
 * <p>A large response has an allowance of its own, as on a unary call. Small ones are charged to
 * the stream's allowance when they are sent.
 *
 * <p>The stream ends when reading has ended (the client has finished, or the node stops) and all
 * calls that were read are answered. So after a regular end, a call without an answer was never
 * started.
 */
final class PipelineStream implements StreamObserver<PipelineFrame> {
  /** The maximum size of a message. A single larger answer is sent alone. */
  private static final int MAX_MESSAGE_BYTES = 256 << 10;

  private static final long MILLISECOND = 1_000_000;

  private static final Map<PipelineCall.CallCase, DataMethod<?, ?>> METHODS =
      DataMethods.ALL.stream().collect(Collectors.toMap(method -> method.callCase, each -> each));

  private record Response(PipelineAnswer answer, @Nullable Allowance allowance) {}

  private final Pipelines pipelines;
  private final DataRequests data;
  private final ServerCallStreamObserver<PipelineResponse> out;
  private final long endNanos;
  private final StreamBudget budget = new StreamBudget();

  private final GuardedCall<?, ?> guarded = GuardedCall.current();
  private final @Nullable CallMetrics metrics = CallMetrics.current();
  private final Allowance streamAllowance = guarded.allowance();

  /** The allowances of single calls that are open. */
  private final Set<Allowance> callAllowances = new HashSet<>();

  private final ArrayDeque<Response> unsent = new ArrayDeque<>();
  private final List<Allowance> undrained = new ArrayList<>();
  private int undrainedCalls;
  private long undrainedBytes;
  private boolean flushing;
  private boolean closed;
  private @Nullable StatusRuntimeException end;

  /**
   * Creates a stream that does not read yet.
   *
   * @param endNanos the deadline for all calls of the stream
   */
  PipelineStream(
      Pipelines pipelines, ServerCallStreamObserver<PipelineResponse> out, long endNanos) {
    this.pipelines = pipelines;
    this.data = pipelines.data();
    this.out = out;
    this.endNanos = endNanos;
  }

  /** Starts reading. Runs inside the handler that opened the stream. */
  void begin() {
    out.disableAutoRequest();
    out.setOnReadyHandler(this::resume);
    out.setOnCancelHandler(this::abandon);
    guarded.onProgress(() -> {
      streamAllowance.progress();
      undrained.forEach(Allowance::progress);
    });
    askForMore();
  }

  private void askForMore() {
    if (budget.mayAsk()) {
      out.request(1);
    }
  }

  @Override
  public void onNext(PipelineFrame message) {
    String fault = message.fault();
    int count = message.count();
    if (fault != null || count > StreamBudget.MAX_CALLS) {
      end(
          fault != null
              ? pipelines.errors().malformed(fault)
              : pipelines.errors().invalid(tooManyCalls(count)));
      return;
    }
    if (!budget.take(count, sizeOf(message.calls()))) {
      return;
    }
    long now = pipelines.requests().nowNanos();
    for (PipelineFrame.Unparsed call : message.calls()) {
      begin(call, now);
    }
    askForMore();
  }

  private static long sizeOf(List<PipelineFrame.Unparsed> calls) {
    long bytes = 0;
    for (PipelineFrame.Unparsed call : calls) {
      bytes += call.bytes().size();
    }
    return bytes;
  }

  private static InvalidRequest tooManyCalls(int count) {
    return new InvalidRequest(
        "TOO_MANY_CALLS",
        "calls",
        "too many calls in one message: " + count + "; the limit is " + StreamBudget.MAX_CALLS);
  }

  private void begin(PipelineFrame.Unparsed unparsed, long now) {
    int size = unparsed.bytes().size();
    PipelineCall call;
    try {
      call =
          pipelines
              .parts()
              .parse(unparsed.bytes(), PipelineCall.parser(), PipelineCall.getDescriptor());
    } catch (RequestParts.TooManyPartsException excess) {
      long id = unparsed.id();
      pipelines.parts().refuse(excess, why -> refuse(id, size, pipelines.errors().ofUnparsed(why)));
      return;
    } catch (IOException malformed) {
      String fault = String.valueOf(malformed.getMessage());
      refuse(unparsed.id(), size, pipelines.errors().malformed(fault));
      return;
    }
    DataMethod<?, ?> method = METHODS.get(call.getCallCase());
    if (method == null) {
      InvalidRequest missing = new InvalidRequest("CALL_MISSING", "call", "call is not set");
      refuse(call.getId(), size, pipelines.errors().invalid(missing));
    } else {
      begin(method, call, size, now);
    }
  }

  private <Q extends MessageLite, A extends MessageLite> void begin(
      DataMethod<Q, A> method, PipelineCall call, int requestBytes, long now) {
    long timeoutNanos = Integer.toUnsignedLong(call.getTimeoutMs()) * MILLISECOND;
    long remaining = timeoutNanos - guarded.queuedNanos();
    long answerBy =
        timeoutNanos == 0
            ? now + RequestDeadline.DEFAULT_NANOS
            : RequestDeadline.answerBy(now, remaining);
    Reply<A> reply =
        new Reply<>(
            method.descriptor,
            call.getId(),
            requestBytes,
            (answer, response) -> method.addTo(response, answer));
    reply.isShed = timeoutNanos != 0 && !guarded.admitRequest(remaining);
    data.begin(method, method.requestOf(call), Math.min(answerBy, endNanos), reply);
  }

  private void refuse(long id, int requestBytes, StatusRuntimeException why) {
    new Reply<PipelineAnswer>(null, id, requestBytes, (answer, none) -> {}).fail(why);
  }

  @Override
  public void onCompleted() {
    budget.endReading();
    closeIfDone();
  }

  @Override
  public void onError(Throwable gone) {
    abandon();
  }

  /** One call of this pipeline. */
  private final class Reply<T extends MessageLite> extends Call<T> {
    /** Null if the call names no method, or cannot be parsed. */
    private final @Nullable MethodDescriptor<?, ?> method;

    private final long startNanos = metrics == null ? 0 : metrics.nowNanos();
    private final long id;
    private final int requestBytes;
    private final BiConsumer<PipelineAnswer.Builder, T> setter;
    private final long queuedNanos = guarded.queuedNanos();
    private @Nullable Allowance allowance;
    private boolean isShed;

    Reply(
        @Nullable MethodDescriptor<?, ?> method,
        long id,
        int requestBytes,
        BiConsumer<PipelineAnswer.Builder, T> setter) {
      super(data.errors(), data.readErrors(), guarded);
      this.method = method;
      this.id = id;
      this.requestBytes = requestBytes;
      this.setter = setter;
    }

    @Override
    public void succeed(T response) {
      PipelineAnswer.Builder answer = PipelineAnswer.newBuilder().setId(id);
      setter.accept(answer, response);
      count(io.grpc.Status.OK);
      answered(requestBytes, new Response(answer.build(), allowance));
    }

    @Override
    protected void sendRefusal(
        Refusal refusal, Function<Refusal, StatusRuntimeException> translation) {
      if (refusal.isShed()) {
        send(pipelines.shedError(refusal, translation));
      } else {
        super.sendRefusal(refusal, translation);
      }
    }

    @Override
    protected void sendError(StatusRuntimeException thrown) {
      send(Pipelines.CallError.of(thrown));
    }

    private void send(Pipelines.CallError error) {
      PipelineAnswer answer =
          PipelineAnswer.newBuilder().setId(id).setError(error.message()).build();
      count(error.status());
      answered(requestBytes, new Response(answer, allowance));
    }

    private void count(io.grpc.Status status) {
      if (metrics != null && method != null) {
        metrics.countPipelined(method, status, startNanos);
      }
    }

    @Override
    public long queuedNanos() {
      return queuedNanos;
    }

    @Override
    public boolean admit() {
      return !isShed;
    }

    @Override
    public boolean isAbandoned() {
      return guarded.isAbandoned();
    }

    @Override
    public long sizeOf(T response) {
      return response.getSerializedSize();
    }

    @Override
    public long requestBytes() {
      return requestBytes;
    }

    @Override
    public Allowance allowance() {
      if (allowance == null) {
        allowance = closed ? streamAllowance : guarded.openAllowance();
        callAllowances.add(allowance);
      }
      return allowance;
    }
  }

  private void answered(int requestBytes, Response response) {
    budget.exchange(requestBytes, response.answer.getSerializedSize());
    if (closed) {
      return;
    }
    unsent.add(response);
    if (!flushing) {
      flushing = true;
      pipelines.requests().whenTurnEnds(this::flush);
    }
  }

  private void flush() {
    flushing = false;
    while (!unsent.isEmpty()) {
      send();
    }
    resume();
  }

  private void send() {
    PipelineResponse.Builder message = PipelineResponse.newBuilder();
    long bytes = 0;
    long unreserved = 0;
    while (!unsent.isEmpty()) {
      int size = unsent.element().answer.getSerializedSize();
      if (bytes > 0 && bytes + size > MAX_MESSAGE_BYTES) {
        break;
      }
      Response next = unsent.remove();
      message.addAnswers(next.answer);
      bytes += size;
      if (next.allowance == null) {
        unreserved += size;
      } else {
        undrained.add(next.allowance);
      }
    }
    if (streamAllowance.tryOverdraw(unreserved)) {
      undrainedCalls += message.getAnswersCount();
      undrainedBytes += bytes;
      out.onNext(message.build());
    } else {
      guarded.reset();
      abandon();
    }
  }

  /** Releases the responses that were sent if all have left, and reads on if possible. */
  private void resume() {
    if (out.isReady()) {
      budget.sent(undrainedCalls, undrainedBytes);
      undrainedCalls = 0;
      undrainedBytes = 0;
      List<Allowance> drained = List.copyOf(undrained);
      undrained.clear();
      for (Allowance allowance : drained) {
        callAllowances.remove(allowance);
        allowance.close();
      }
    }
    askForMore();
    closeIfDone();
  }

  /**
   * Stops reading. The stream closes with the status once all calls that were read are answered.
   */
  void end(StatusRuntimeException status) {
    if (end == null) {
      end = status;
    }
    budget.endReading();
    closeIfDone();
  }

  private void closeIfDone() {
    if (closed || !budget.isDone()) {
      return;
    }
    closed = true;
    pipelines.closed(this);
    StatusRuntimeException status = end;
    if (status == null) {
      out.onCompleted();
    } else {
      out.onError(status);
    }
  }

  private void abandon() {
    budget.endReading();
    if (!closed) {
      closed = true;
      pipelines.closed(this);
    }
    unsent.clear();
    undrained.clear();
    streamAllowance.close();
    List.copyOf(callAllowances).forEach(Allowance::close);
    callAllowances.clear();
  }
}
