package raftkv.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.RequestParts.TooManyPartsException;
import raftkv.errors.Causes;
import raftkv.errors.Refusal;
import raftkv.net.inbound.WireRequest;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.EventLoop;
import raftkv.proto.kv.v1.KvServiceGrpc;

/**
 * Refuses requests that are too large, have too many {@linkplain RequestParts parts} or cannot be
 * parsed, for every method. The caller gets an error with details, and the handler does not see the
 * request. Without this guard gRPC would answer UNKNOWN and log a stack trace.
 *
 * <p>Every event of every call passes here, so this is also where the thread is checked (ADR 35).
 */
final class MessageGuard {
  private final EventLoop loop;
  private final Errors errors;
  private final RequestParts parts;
  private final Map<String, Function<Refusal, StatusRuntimeException>> wordings;

  /** Takes the wording of refusals for each service that has its own. */
  MessageGuard(
      ApiServer.Node node,
      Errors errors,
      Map<String, Function<Refusal, StatusRuntimeException>> wordings) {
    this.loop = node.loop();
    this.errors = errors;
    this.parts = new RequestParts(node.machine(), node.requests());
    this.wordings = wordings;
  }

  /** Returns the method with a parser that reports its errors instead of throwing them. */
  <Q, A> MethodDescriptor<Received<Q>, A> reportingFaults(MethodDescriptor<Q, A> method) {
    return method.toBuilder(new ReportingMarshaller<>(method), method.getResponseMarshaller())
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
   * @param message null if the bytes were not parsed
   * @param fault the parser's error, or OK
   * @param excess not null if the request has too many parts
   */
  record Received<Q>(@Nullable Q message, Status fault, @Nullable TooManyPartsException excess) {}

  private final class ReportingMarshaller<Q> implements MethodDescriptor.Marshaller<Received<Q>> {
    private final MethodDescriptor.Marshaller<Q> usual;

    /** Null if the method bounds its requests itself, as pipelines and members do. */
    private final @Nullable Message prototype;

    ReportingMarshaller(MethodDescriptor<Q, ?> method) {
      this.usual = method.getRequestMarshaller();
      this.prototype =
          ConnectionGuard.kindOf(method) != CallKind.MEMBER
                  && usual instanceof MethodDescriptor.PrototypeMarshaller<Q> generated
                  && generated.getMessagePrototype() instanceof Message message
              ? message
              : null;
    }

    @Override
    public InputStream stream(Received<Q> request) {
      throw new UnsupportedOperationException("a server sends no requests");
    }

    @Override
    public Received<Q> parse(InputStream stream) {
      try {
        return new Received<>(parseBounded(stream), Status.OK, null);
      } catch (TooManyPartsException excess) {
        return new Received<>(null, Status.OK, excess);
      } catch (IOException malformed) {
        return unreadable(Status.INTERNAL.withDescription(Causes.message(malformed)));
      } catch (StatusRuntimeException malformed) {
        Status fault = malformed.getStatus();
        Throwable cause = malformed.getCause();
        return unreadable(cause == null ? fault : fault.withDescription(Causes.message(cause)));
      }
    }

    private Received<Q> unreadable(Status fault) {
      return new Received<>(null, fault, null);
    }

    @SuppressWarnings("unchecked") // The prototype is a Q.
    private Q parseBounded(InputStream stream) throws IOException, TooManyPartsException {
      if (prototype == null
          || (stream instanceof KnownLength && stream.available() <= RequestParts.SMALL_BYTES)) {
        return usual.parse(stream);
      }
      ByteString bytes = UnsafeByteOperations.unsafeWrap(WireRequest.readAll(stream));
      return (Q) parts.parse(bytes, prototype.getParserForType(), prototype.getDescriptorForType());
    }
  }

  /** Passes the events of one call to its handler. */
  private final class Events<Q> extends ServerCall.Listener<Received<Q>> {
    private final GuardedCall<Q, ?> call;
    private final @Nullable TransportFault transport = TransportFault.ofThisCall();
    private boolean passedOn;

    /** Whether a request had too many parts. The call is aborted as soon as that is confirmed. */
    private boolean hasExcess;

    Events(GuardedCall<Q, ?> call) {
      this.call = call;
    }

    @Override
    public void onMessage(Received<Q> received) {
      loop.checkThread();
      Q message = received.message();
      TooManyPartsException excess = received.excess();
      if (hasExcess) {
        return;
      } else if (excess != null) {
        hasExcess = true;
        parts.refuse(excess, this::refuseUnparsed);
      } else if (message != null) {
        passedOn = true;
        call.onRequest();
        call.handler().onMessage(message);
      } else if (!call.isAborted()) {
        refuse(received.fault());
      }
    }

    private void refuseUnparsed(Refusal refusal) {
      String service = call.getMethodDescriptor().getServiceName();
      if (call.isOpen()) {
        errors.log().refused(call, refusal, null, 0);
        call.abort(
            KvServiceGrpc.SERVICE_NAME.equals(service)
                ? errors.ofUnparsed(refusal)
                : wordings.getOrDefault(service, errors::ofUnparsed).apply(refusal));
      }
    }

    private void refuse(Status fault) {
      errors.log().abort(call, errors.unreadable(fault, passedOn));
    }

    @Override
    public void onHalfClose() {
      loop.checkThread();
      if (!call.isAborted() && !hasExcess) {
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
