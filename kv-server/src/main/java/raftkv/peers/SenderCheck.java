package raftkv.peers;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.raft.NodeId;

/**
 * Refuses the calls of peers that do not satisfy the {@link PeerRules}, and messages that a peer
 * sends under another id than its certificate or its proof names. The rules are applied again to
 * each message, because authentication may be enabled while a stream is open.
 */
final class SenderCheck {
  /** For messages without a sender. They belong to the one that the first message has named. */
  static final int UNNAMED = 0;

  private final LinkContext context;

  /** Why a caller is refused now, or null. */
  private interface Rule {
    @Nullable Status refusal(CallerIdentity caller);
  }

  SenderCheck(LinkContext context) {
    this.context = context;
  }

  /**
   * Checks a call and its messages before the handler gets them.
   *
   * @param senderOf the sender in a message, or {@link #UNNAMED}
   */
  <Q, A> ServerCallHandler<Q, A> before(
      ServerCallHandler<Q, A> handler, ToIntFunction<Q> senderOf) {
    return checked(handler, senderOf, context.rules()::refusal);
  }

  /** Like {@link #before}, for the one call that needs no earlier proof. */
  <Q, A> ServerCallHandler<Q, A> beforeProof(
      ServerCallHandler<Q, A> handler, ToIntFunction<Q> senderOf) {
    return checked(handler, senderOf, context.rules()::certificateRefusal);
  }

  private <Q, A> ServerCallHandler<Q, A> checked(
      ServerCallHandler<Q, A> handler, ToIntFunction<Q> senderOf, Rule rule) {
    return (call, headers) -> {
      Attributes ends = call.getAttributes();
      CallerIdentity caller =
          context
              .netty()
              .callers()
              .callerOf(
                  ends.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                  ends.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      CheckedCall<Q, A> checked = new CheckedCall<>(call);
      Status refusal = rule.refusal(caller);
      if (refusal != null) {
        refuse(checked, refusal);
        return new ServerCall.Listener<>() {};
      }
      return new CheckedMessages<>(
          checked, handler.startCall(checked, headers), caller, senderOf, rule);
    };
  }

  private void refuse(CheckedCall<?, ?> call, Status refusal) {
    if (refusal.getCode() == Status.Code.PERMISSION_DENIED) {
      Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      context.warnings().warn("refused a peer", address + ": " + refusal.getDescription());
    }
    call.refuse(refusal);
  }

  /** Drops what the handler still answers after a refusal. */
  private static final class CheckedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /** Read by the workers that respond to snapshots and log requests. */
    private volatile boolean refused;

    private boolean closed;

    CheckedCall(ServerCall<Q, A> call) {
      super(call);
    }

    void refuse(Status refusal) {
      close(refusal, new Metadata());
      refused = true;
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
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }

  private final class CheckedMessages<Q> extends SimpleForwardingServerCallListener<Q> {
    private final CheckedCall<Q, ?> call;
    private final CallerIdentity caller;
    private final ToIntFunction<Q> senderOf;
    private final Rule rule;

    CheckedMessages(
        CheckedCall<Q, ?> call,
        ServerCall.Listener<Q> handler,
        CallerIdentity caller,
        ToIntFunction<Q> senderOf,
        Rule rule) {
      super(handler);
      this.rule = rule;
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
      Status refusal =
          sender == UNNAMED || isCaller(sender)
              ? rule.refusal(caller)
              : PeerRules.denied(
                  "refused a message: " + caller + " sent it in the name of node " + sender);
      if (refusal == null) {
        super.onMessage(message);
      } else {
        refuse(call, refusal);
        super.onCancel();
      }
    }

    /** A caller that has proven no id may use any. */
    private boolean isCaller(int sender) {
      Identity certified = caller.identity();
      NodeId proven = caller.provenId();
      return (certified == null || certified.name().equals(Integer.toString(sender)))
          && (proven == null || proven.value() == sender);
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
