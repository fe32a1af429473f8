package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import raftkv.api.Call;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;

/**
 * A method of the data service. It is called directly or as one call of a pipeline. Thread-safe.
 * All methods are listed in {@link DataMethods}.
 */
abstract class DataMethod<Q extends MessageLite, A extends MessageLite> {
  final MethodDescriptor<Q, A> descriptor;

  /** The method's case in a pipeline's call. */
  final PipelineCall.CallCase callCase;

  DataMethod(MethodDescriptor<Q, A> descriptor, PipelineCall.CallCase callCase) {
    this.descriptor = descriptor;
    this.callCase = callCase;
  }

  /** Returns the request that a pipeline's call contains. */
  abstract Q requestOf(PipelineCall call);

  /** Sets the response in a pipeline's answer. */
  abstract void addTo(A response, PipelineAnswer.Builder answer);

  /**
   * Parses the request and passes it to the node.
   *
   * @throws raftkv.api.InvalidRequest if it is malformed
   */
  abstract void begin(Q request, DataRequests data, long answerBy, Call<A> call);
}
