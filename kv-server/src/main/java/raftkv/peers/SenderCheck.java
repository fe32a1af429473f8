package raftkv.peers;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.function.ToIntFunction;
import raftkv.net.RateLimitedLog;
import raftkv.ports.CallerIdentity;
import raftkv.raft.NodeId;

/**
 * Refuses messages that a member sends in the name of another one. Every message that names its
 * sender is checked against the certificate of its connection. Without TLS there is none, and every
 * message passes.
 */
final class SenderCheck {
  /** For messages without a sender. They belong to the one that the first message has named. */
  static final int UNNAMED = 0;

  private final CallerIdentity.Lookup callers;
  private final RateLimitedLog warnings;

  SenderCheck(CallerIdentity.Lookup callers, RateLimitedLog warnings) {
    this.callers = callers;
    this.warnings = warnings;
  }

  /**
   * Checks messages before the handler gets them.
   *
   * @param senderOf the sender in a message, or {@link #UNNAMED}
   */
  <Q, A> ServerCallHandler<Q, A> before(
      ServerCallHandler<Q, A> handler, ToIntFunction<Q> senderOf) {
    return (call, headers) -> {
      CallerIdentity caller =
          callers.callerOf(
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      if (!caller.isSecured()) {
        return handler.startCall(call, headers);
      }
      CheckedCall<Q, A> checked = new CheckedCall<>(call);
      return new CheckedMessages<>(checked, handler.startCall(checked, headers), caller, senderOf);
    };
  }

  /** Drops what the handler still answers after a refusal. */
  private static final class CheckedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /** Written by gRPC's thread, read by the loop too. */
    private volatile boolean refused;

    CheckedCall(ServerCall<Q, A> call) {
      super(call);
    }

    void refuse(String sentence) {
      refused = true;
      delegate().close(Status.PERMISSION_DENIED.withDescription(sentence), new Metadata());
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
        super.close(status, trailers);
      }
    }
  }

  private final class CheckedMessages<Q> extends SimpleForwardingServerCallListener<Q> {
    private final CheckedCall<Q, ?> call;
    private final CallerIdentity caller;
    private final ToIntFunction<Q> senderOf;

    CheckedMessages(
        CheckedCall<Q, ?> call,
        ServerCall.Listener<Q> handler,
        CallerIdentity caller,
        ToIntFunction<Q> senderOf) {
      super(handler);
      this.call = call;
      this.caller = caller;
      this.senderOf = senderOf;
    }

    @Override
    public void onMessage(Q message) {
      if (call.refused) {
        return;
      }
      int sender = senderOf.applyAsInt(message);
      if (sender == UNNAMED || isCaller(sender)) {
        super.onMessage(message);
        return;
      }
      String sentence = caller + " sent a message in the name of node " + sender;
      warnings.warn("refused a message", sentence);
      call.refuse(sentence);
      super.onCancel();
    }

    private boolean isCaller(int sender) {
      return sender > 0
          && sender <= NodeId.MAX
          && caller.identity() != null
          && caller.identity().isNode(new NodeId(sender));
    }

    @Override
    public void onHalfClose() {
      if (!call.refused) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!call.refused) {
        super.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!call.refused) {
        super.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (!call.refused) {
        super.onReady();
      }
    }
  }
}
