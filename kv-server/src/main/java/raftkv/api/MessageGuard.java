package raftkv.api;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.ports.EventLoop;

/**
 * Refuses requests that cannot be parsed, for every method. The caller gets an error with details,
 * and the handler does not see the request. Without this guard gRPC would answer UNKNOWN and log a
 * stack trace.
 *
 * <p>Every event of every call passes here, so this is also where the thread is checked (ADR 35).
 */
final class MessageGuard {
  private final EventLoop loop;
  private final Errors errors;
  private final RefusalLog log;

  MessageGuard(EventLoop loop, Errors errors, RefusalLog log) {
    this.loop = loop;
    this.errors = errors;
    this.log = log;
  }

  /** Returns the service with all methods guarded. */
  ServerServiceDefinition before(ServerServiceDefinition service) {
    return ServiceMethods.changed(service, this::before);
  }

  private <Q, A> ServerMethodDefinition<Received<Q>, A> before(
      ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> known = method.getMethodDescriptor();
    MethodDescriptor<Received<Q>, A> reporting =
        known.toBuilder(
                new ReportingMarshaller<>(known.getRequestMarshaller()),
                known.getResponseMarshaller())
            .build();
    return ServerMethodDefinition.create(
        reporting,
        (call, headers) -> {
          GuardedCall<Q, A> guarded = new GuardedCall<>(call, known);
          return new GuardedListener<>(
              guarded, method.getServerCallHandler().startCall(guarded, headers));
        });
  }

  /**
   * A received request.
   *
   * @param message null if the bytes cannot be parsed
   * @param fault the parser's error, or OK
   */
  private record Received<Q>(@Nullable Q message, Status fault) {}

  /** Returns the parser's error instead of throwing it. */
  private record ReportingMarshaller<Q>(MethodDescriptor.Marshaller<Q> usual)
      implements MethodDescriptor.Marshaller<Received<Q>> {
    @Override
    public InputStream stream(Received<Q> request) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    public Received<Q> parse(InputStream stream) {
      try {
        return new Received<>(usual.parse(stream), Status.OK);
      } catch (StatusRuntimeException malformed) {
        Status fault = malformed.getStatus();
        Throwable cause = malformed.getCause();
        return new Received<>(
            null, cause == null ? fault : fault.withDescription(Causes.message(cause)));
      }
    }
  }

  /** A call that drops the handler's responses once the request is refused. */
  private static final class GuardedCall<Q, A>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, A> {
    private final MethodDescriptor<Q, A> method;
    private boolean closed;
    private boolean refused;

    /** The cast is safe: a call does not use the type of its requests. */
    @SuppressWarnings("unchecked")
    GuardedCall(ServerCall<Received<Q>, A> call, MethodDescriptor<Q, A> method) {
      super((ServerCall<Q, A>) (ServerCall<?, A>) call);
      this.method = method;
    }

    void refuse(StatusRuntimeException status) {
      refused = true;
      Metadata trailers = Status.trailersFromThrowable(status);
      delegate().close(status.getStatus(), Objects.requireNonNull(trailers, "trailers"));
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!refused) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(A message) {
      if (!refused) {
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

    @Override
    public boolean isCancelled() {
      return refused || super.isCancelled();
    }
  }

  /** Passes messages that were parsed to the handler. */
  private final class GuardedListener<Q, A> extends ServerCall.Listener<Received<Q>> {
    private final GuardedCall<Q, A> call;
    private final ServerCall.Listener<Q> handler;
    private final @Nullable TransportFault transport = TransportFault.ofThisCall();
    private boolean passedOn;

    GuardedListener(GuardedCall<Q, A> call, ServerCall.Listener<Q> handler) {
      this.call = call;
      this.handler = handler;
    }

    @Override
    public void onMessage(Received<Q> received) {
      loop.checkThread();
      if (call.refused) {
        return;
      }
      Q message = received.message();
      if (message == null) {
        refuse(received.fault());
      } else {
        passedOn = true;
        handler.onMessage(message);
      }
    }

    private void refuse(Status fault) {
      log.refused(
          call.method.getFullMethodName() + " of " + remote(call.getAttributes()),
          String.valueOf(fault.getDescription()));
      call.refuse(errors.unreadable(fault, passedOn));
      // The handler sees a cancelled call.
      handler.onCancel();
    }

    @Override
    public void onHalfClose() {
      loop.checkThread();
      if (call.refused) {
        return;
      }
      if (!passedOn && call.method.getType().clientSendsOneMessage()) {
        refuse(Status.INTERNAL.withDescription("the call has no request message"));
      } else {
        handler.onHalfClose();
      }
    }

    /**
     * Called when the caller has gone, or when gRPC rejected a message and is about to end the
     * call.
     */
    @Override
    public void onCancel() {
      loop.checkThread();
      if (call.refused) {
        return;
      }
      Status fault = transport == null ? null : transport.status();
      // After earlier messages the outcome is not known, so no details are added (see
      // PipelineStream).
      if (fault != null && !passedOn && !call.closed) {
        refuse(fault);
      } else {
        handler.onCancel();
      }
    }

    @Override
    public void onComplete() {
      loop.checkThread();
      if (!call.refused) {
        handler.onComplete();
      }
    }

    @Override
    public void onReady() {
      loop.checkThread();
      if (!call.refused) {
        handler.onReady();
      }
    }
  }

  private static String remote(Attributes attributes) {
    return String.valueOf(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }
}
