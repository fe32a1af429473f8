package raftkv.api;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.CallerIdentity;
import raftkv.raft.Membership;

/** Refuses calls that the caller may not make by its certificate ({@link AccessRules}). */
final class AccessGuard implements ServerInterceptor {
  private final CallerIdentity.Lookup callers;
  private final Supplier<@Nullable Membership> committed;
  private final Errors errors;
  private final RefusalLog log;

  AccessGuard(
      CallerIdentity.Lookup callers,
      Supplier<@Nullable Membership> committed,
      Errors errors,
      RefusalLog log) {
    this.callers = callers;
    this.committed = committed;
    this.errors = errors;
    this.log = log;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Attributes ends = call.getAttributes();
    CallerIdentity caller =
        callers.callerOf(
            ends.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR), ends.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    // Unknown methods have an error of their own.
    boolean free = !caller.isSecured() || method.getType() == MethodDescriptor.MethodType.UNKNOWN;
    String refusal = free ? null : refusal(method, caller);
    if (refusal == null) {
      return next.startCall(call, headers);
    }
    log.refused(
        method.getFullMethodName() + " of " + ends.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR), refusal);
    return Errors.refuse(call, errors.notPermitted(refusal));
  }

  private @Nullable String refusal(MethodDescriptor<?, ?> method, CallerIdentity caller) {
    String refusal = AccessRules.refusal(method, caller);
    return refusal == null ? AccessRules.removalRefusal(method, caller, committed.get()) : refusal;
  }
}
