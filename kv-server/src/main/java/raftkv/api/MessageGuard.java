package raftkv.api;

import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.ports.EventLoop;

/**
 * Refuses requests that are too large or cannot be parsed, for every method. The caller gets an
 * error with details, and the handler does not see the request. Without this guard gRPC would
 * answer UNKNOWN and log a stack trace.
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

  /** Returns the method with a parser that reports its errors instead of throwing them. */
  static <Q, A> MethodDescriptor<Received<Q>, A> reportingFaults(MethodDescriptor<Q, A> method) {
    return method.toBuilder(
            new ReportingMarshaller<>(method.getRequestMarshaller()),
            method.getResponseMarshaller())
        .build();
  }

  /** Returns what receives the transport's events for a call that has just started. */
  <Q> ServerCall.Listener<Received<Q>> listenerOf(GuardedCall<Q, ?> call) {
    Events<Q> events = new Events<>(call);
    call.onOversizedRequest(why -> events.refuse(Status.RESOURCE_EXHAUSTED.withDescription(why)));
    return events;
  }

  /**
   * A received request.
   *
   * @param message null if the bytes cannot be parsed
   * @param fault the parser's error, or OK
   */
  record Received<Q>(@Nullable Q message, Status fault) {}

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

  /** Passes the events of one call to its handler. */
  private final class Events<Q> extends ServerCall.Listener<Received<Q>> {
    private final GuardedCall<Q, ?> call;
    private final @Nullable TransportFault transport = TransportFault.ofThisCall();
    private boolean passedOn;

    Events(GuardedCall<Q, ?> call) {
      this.call = call;
    }

    @Override
    public void onMessage(Received<Q> received) {
      loop.checkThread();
      Q message = received.message();
      if (message != null) {
        passedOn = true;
        call.onRequest();
        call.handler().onMessage(message);
      } else if (!call.isAborted()) {
        refuse(received.fault());
      }
    }

    private void refuse(Status fault) {
      Object remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      log.refused(
          call.getMethodDescriptor().getFullMethodName() + " of " + remote,
          String.valueOf(fault.getDescription()));
      call.abort(errors.unreadable(fault, passedOn));
    }

    @Override
    public void onHalfClose() {
      loop.checkThread();
      if (!call.isAborted()) {
        call.whenAdmitted(this::halfClose);
      }
    }

    private void halfClose() {
      if (!passedOn && call.getMethodDescriptor().getType().clientSendsOneMessage()) {
        refuse(Status.INTERNAL.withDescription("the call has no request message"));
      } else {
        call.handler().onHalfClose();
      }
    }

    /**
     * Called when the caller has gone, or when gRPC rejected a message and is about to end the
     * call.
     */
    @Override
    public void onCancel() {
      loop.checkThread();
      call.end();
      Status fault = transport == null ? null : transport.status();
      // After earlier messages the outcome is not known, so no details are added (see
      // PipelineStream).
      if (fault != null && !passedOn && !call.isClosed()) {
        refuse(fault);
      } else {
        call.handler().onCancel();
      }
    }

    @Override
    public void onComplete() {
      loop.checkThread();
      call.end();
      call.handler().onComplete();
    }

    @Override
    public void onReady() {
      loop.checkThread();
      call.releaseIfDrained();
      call.handler().onReady();
    }
  }
}
