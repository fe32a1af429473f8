package raftkv.net.inbound;

import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/** Makes calls abortable as the node's server does, for testing one guard without the others. */
public final class AbortableCalls implements ServerInterceptor {
  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> transport, Metadata headers, ServerCallHandler<Q, A> next) {
    AbortableCall<Q, A> call = new AbortableCall<>(transport);
    call.start(next, headers);
    return new ForwardingServerCallListener<>() {
      @Override
      protected ServerCall.Listener<Q> delegate() {
        return call.handler();
      }
    };
  }
}
