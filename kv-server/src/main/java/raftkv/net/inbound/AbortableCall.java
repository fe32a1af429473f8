package raftkv.net.inbound;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * An incoming call that a guard can end while its handler runs. The handler then sees a cancelled
 * call: it gets no more events, and whatever it still sends is dropped. The server wraps each call
 * once, and all guards share that object.
 *
 * <p>Owned by the loop, except that a handler may respond on a worker.
 */
public class AbortableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  private static final Listener<Object> IGNORING = new Listener<>() {};

  private Listener<Q> handler = ignoring();
  private boolean closed;
  private volatile boolean aborted;

  /** Wraps a call whose handler has not started yet. */
  public AbortableCall(ServerCall<Q, A> call) {
    super(call);
  }

  /** Returns the call that an interceptor of the server was given, as an abortable one. */
  public static <Q, A> AbortableCall<Q, A> of(ServerCall<Q, A> call) {
    return (AbortableCall<Q, A>) call;
  }

  /** A listener that does nothing. */
  @SuppressWarnings("unchecked")
  public static <Q> Listener<Q> ignoring() {
    return (Listener<Q>) IGNORING;
  }

  /** Starts the handler. */
  public void start(ServerCallHandler<Q, A> next, Metadata headers) {
    Listener<Q> started = next.startCall(this, headers);
    if (!aborted) {
      handler = started;
    }
  }

  /** The listener for the next event of the transport. After an abort, it does nothing. */
  public final Listener<Q> handler() {
    return handler;
  }

  /** Ends the call with an error, unless it is closed already, and cancels the handler. */
  public final void abort(StatusRuntimeException error) {
    aborted = true;
    Metadata trailers = error.getTrailers();
    close(error.getStatus(), trailers == null ? new Metadata() : trailers);
    Listener<Q> cancelled = handler;
    handler = ignoring();
    cancelled.onCancel();
  }

  public final boolean isAborted() {
    return aborted;
  }

  /** Whether the handler or a guard has closed the call. */
  public final boolean isClosed() {
    return closed;
  }

  /** Whether the client still waits for a status. */
  public final boolean isOpen() {
    return !closed && !isCancelled();
  }

  @Override
  public final boolean isCancelled() {
    return aborted || super.isCancelled();
  }

  @Override
  public final void sendHeaders(Metadata headers) {
    if (!aborted) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public void sendMessage(A message) {
    if (!aborted) {
      super.sendMessage(message);
    }
  }

  /** Only the first status is sent. */
  @Override
  public final void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      sendStatus(status, trailers);
    }
  }

  /** Closes the transport's call. Called at most once. */
  protected void sendStatus(Status status, Metadata trailers) {
    super.close(status, trailers);
  }
}
