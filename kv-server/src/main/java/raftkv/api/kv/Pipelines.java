package raftkv.api.kv;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.Errors;
import raftkv.api.GuardedCall;
import raftkv.api.RequestParts;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.proto.kv.v1.PipelineResponse;

/**
 * The open pipelines. A node that stops or is removed ends them after their calls are answered.
 * Owned by the loop.
 */
final class Pipelines {
  /** The error of one call, for the metrics and for its answer. */
  record CallError(Status status, com.google.rpc.Status message) {
    static CallError of(StatusRuntimeException thrown) {
      return new CallError(
          thrown.getStatus(), Objects.requireNonNull(StatusProto.fromThrowable(thrown), "status"));
    }
  }

  private record Wording(
      Function<Refusal, StatusRuntimeException> translation, Refusal.Fate fate) {}

  /** One for reads, and one for each outcome of a write. */
  private final Map<Wording, CallError> shedErrors = new HashMap<>();

  private final Requests requests;
  private final DataRequests data;
  private final Errors errors;
  private final RequestParts parts;

  private final Set<PipelineStream> open = new LinkedHashSet<>();

  /** Why this node does not serve while it is not a member. */
  private @Nullable Refusal suspension;

  Pipelines(Requests requests, DataRequests data, Errors errors, RequestParts parts) {
    this.parts = parts;
    this.requests = requests;
    this.data = data;
    this.errors = errors;
    requests.onSuspension(this::onSuspension);
  }

  /** Opens a stream. Runs inside the handler. */
  StreamObserver<PipelineFrame> open(ServerCallStreamObserver<PipelineResponse> observer) {
    PipelineStream stream = new PipelineStream(this, observer, endNanos());
    open.add(stream);
    GuardedCall.current().onDrain(refusal -> end(stream, refusal));
    stream.begin();
    endIfNotServing(stream);
    return stream;
  }

  /** Returns the deadline of the stream, if its client set one. */
  private long endNanos() {
    long now = requests.nowNanos();
    OptionalLong remaining = GuardedCall.current().remainingNanos();
    return remaining.isEmpty()
        ? Long.MAX_VALUE
        : RequestDeadline.endOfStream(now, remaining.getAsLong());
  }

  /** Building this error for each call would cost more than serving the call. */
  CallError shedError(Refusal shed, Function<Refusal, StatusRuntimeException> translation) {
    return shedErrors.computeIfAbsent(
        new Wording(translation, shed.fate()), first -> CallError.of(translation.apply(shed)));
  }

  void closed(PipelineStream stream) {
    open.remove(stream);
  }

  private void onSuspension(@Nullable Refusal refusal) {
    suspension = refusal;
    List.copyOf(open).forEach(this::endIfNotServing);
  }

  private void endIfNotServing(PipelineStream stream) {
    if (suspension != null) {
      end(stream, suspension);
    }
  }

  private void end(PipelineStream stream, Refusal refusal) {
    stream.end(errors.ofWrite(refusal, requests::header));
  }

  Requests requests() {
    return requests;
  }

  DataRequests data() {
    return data;
  }

  RequestParts parts() {
    return parts;
  }

  Errors errors() {
    return errors;
  }
}
