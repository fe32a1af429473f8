package raftkv.peers;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.net.inbound.AbortableCall;
import raftkv.raft.NodeId;

/**
 * Refuses the calls of peers that do not satisfy the {@link PeerRules}, and messages that a peer
 * sends under another id than its certificate or its proof names. The rules are applied again to
 * each message, because authentication may be enabled while a stream is open. The server must pass
 * each call as an {@link AbortableCall}.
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
      AbortableCall<Q, A> checked = AbortableCall.of(call);
      Status refusal = rule.refusal(caller);
      if (refusal != null) {
        refuse(checked, refusal);
        return AbortableCall.ignoring();
      }
      return new CheckedMessages<>(
          checked, handler.startCall(checked, headers), caller, senderOf, rule);
    };
  }

  private void refuse(AbortableCall<?, ?> call, Status refusal) {
    if (refusal.getCode() == Status.Code.PERMISSION_DENIED) {
      Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      context.warnings().warn("refused a peer", address + ": " + refusal.getDescription());
    }
    call.abort(refusal.asRuntimeException());
  }

  private final class CheckedMessages<Q> extends SimpleForwardingServerCallListener<Q> {
    private final AbortableCall<Q, ?> call;
    private final CallerIdentity caller;
    private final ToIntFunction<Q> senderOf;
    private final Rule rule;

    CheckedMessages(
        AbortableCall<Q, ?> call,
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
      }
    }

    /** A caller that has proven no id may use any. */
    private boolean isCaller(int sender) {
      Identity certified = caller.identity();
      NodeId proven = caller.provenId();
      return (certified == null || certified.name().equals(Integer.toString(sender)))
          && (proven == null || proven.value() == sender);
    }
  }
}
