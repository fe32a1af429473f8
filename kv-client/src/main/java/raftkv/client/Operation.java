package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestKind;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * One request as the engine sends it: the gRPC method, the message, and how the response is read.
 *
 * @param given the identity that the caller chose; {@link SessionFields#NONE} if it chose none
 * @param form how the request travels in a pipeline; null if it is always a call of its own
 * @param encode makes the message of one copy; called for each copy, because the acknowledged
 *     sequence number rises between them
 */
record Operation<Q extends MessageLite, A, R>(
    MethodDescriptor<Q, A> method,
    RequestKind kind,
    SessionFields given,
    @Nullable PipelineForm<Q, A> form,
    Function<SessionFields, Q> encode,
    Function<A, ResponseHeader> header,
    ToResult<A, R> result) {

  /**
   * Where a request and its response stand in the messages of a pipeline.
   *
   * @param put sets the request in a call
   * @param take gets the response out of an answer without error
   */
  record PipelineForm<Q, A>(
      BiConsumer<PipelineCall.Builder, Q> put, Function<PipelineAnswer, A> take) {}

  /** Makes the result from a response. */
  interface ToResult<A, R> {
    /**
     * Makes the result.
     *
     * @param retried as in {@link AnsweredBy}
     */
    R of(A response, boolean retried);
  }

  /** A request without session fields: all its copies are equal. */
  Operation(
      MethodDescriptor<Q, A> method,
      RequestKind kind,
      @Nullable PipelineForm<Q, A> form,
      Q message,
      Function<A, ResponseHeader> header,
      Function<A, R> result) {
    this(
        method,
        kind,
        SessionFields.NONE,
        form,
        fields -> message,
        header,
        (response, retried) -> result.apply(response));
  }

  Operation<Q, A, R> as(RequestKind other) {
    return new Operation<>(method, other, given, form, encode, header, result);
  }

  /** The name of the gRPC method, for the trace. */
  String name() {
    return String.valueOf(method.getBareMethodName());
  }
}
