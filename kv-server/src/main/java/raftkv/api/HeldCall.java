package raftkv.api;

import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call with one request, whose handler runs only after the caller was checked in a linearizable
 * state. If it streams responses, the caller is checked again before each. Owned by the loop.
 */
final class HeldCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  /** Decides about the caller. */
  interface Gate {
    /** Runs the action once the state is current, or reports why it is not. */
    void whenCurrent(Runnable action, Consumer<StatusRuntimeException> failure);

    /** The error for this caller in the present state, or null. */
    @Nullable StatusRuntimeException error();
  }

  private final Gate gate;
  private boolean closed;
  private boolean refused;

  HeldCall(ServerCall<Q, A> call, Gate gate) {
    super(call);
    this.gate = gate;
  }

  /** gRPC runs the method when the request is complete, so that is the event to hold back. */
  Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
    Listener<Q> handler = next.startCall(this, headers);
    return new SimpleForwardingServerCallListener<>(handler) {
      @Override
      public void onHalfClose() {
        gate.whenCurrent(Context.current().wrap(() -> release(handler)), HeldCall.this::refuse);
      }

      @Override
      public void onCancel() {
        handler.onCancel();
        closed = true;
      }

      @Override
      public void onComplete() {
        if (refused) {
          handler.onCancel();
        } else {
          handler.onComplete();
        }
      }
    };
  }

  private void release(Listener<Q> handler) {
    if (!closed && !isCancelled() && passes()) {
      handler.onHalfClose();
    }
  }

  private boolean passes() {
    StatusRuntimeException error = gate.error();
    if (error != null) {
      refuse(error);
    }
    return error == null;
  }

  private void refuse(StatusRuntimeException error) {
    if (!closed) {
      Errors.refuse(this, error);
      refused = true;
    }
  }

  @Override
  public void sendMessage(A message) {
    if (!refused && (getMethodDescriptor().getType().serverSendsOneMessage() || passes())) {
      super.sendMessage(message);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!refused) {
      closed = true;
      super.close(status, trailers);
    }
  }
}
