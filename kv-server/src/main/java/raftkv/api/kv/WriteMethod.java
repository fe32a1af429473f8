package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import raftkv.api.Call;
import raftkv.node.contract.WriteRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;

/**
 * A method that writes. It converts the request to a command, and the command's result to a
 * response.
 *
 * @param <R> the result of the command
 */
abstract class WriteMethod<Q extends MessageLite, R extends KvAnswer.Result, A extends MessageLite>
    extends DataMethod<Q, A> {
  private final Class<R> result;

  WriteMethod(MethodDescriptor<Q, A> descriptor, PipelineCall.CallCase callCase, Class<R> result) {
    super(descriptor, callCase);
    this.result = result;
  }

  abstract KvCommand command(Q request, RequestFields fields);

  abstract Routing routing(Q request);

  abstract boolean tracksAttempts(Q request);

  abstract A response(R done, ResponseHeader header);

  /** Makes the response if the command can have another result than the usual one. */
  A responseTo(KvAnswer answer, ResponseHeader header) {
    return response(result.cast(answer), header);
  }

  /** Sets a stored result, without a header, in the response of {@code GetRequestOutcome}. */
  abstract void addTo(R stored, GetRequestOutcomeResponse.Builder outcome);

  @Override
  void begin(Q request, DataRequests data, long answerBy, Call<A> call) {
    write(command(request, data.fields()), request, data, answerBy, call);
  }

  final void write(KvCommand command, Q request, DataRequests data, long answerBy, Call<A> call) {
    data.fields().checkSize(request);
    WriteRequest.Routing routing = RequestFields.routing(routing(request));
    call.setTracksAttempts(tracksAttempts(request));
    data.write(command, routing, answerBy, call, this::responseTo);
  }

  /** Sets the stored result in the response if it belongs to this method; else returns false. */
  final boolean putIfItsResult(KvAnswer.Result stored, GetRequestOutcomeResponse.Builder outcome) {
    boolean matches = result.isInstance(stored);
    if (matches) {
      addTo(result.cast(stored), outcome);
    }
    return matches;
  }
}
