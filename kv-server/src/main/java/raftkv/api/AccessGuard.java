package raftkv.api;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Check;
import raftkv.service.Callbacks;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;

/**
 * Gives each call its {@link Credentials}, and refuses methods that its caller may not call ({@link
 * AccessRules}). Rights on keys are checked later, in the state that serves the request.
 */
final class AccessGuard implements GuardedMethods.Guard {
  private final ApiServer.Node node;
  private final KvStateMachine machine;
  private final ApiServer.Shared shared;
  private final Authenticator authenticator;

  /** How the API of each service words a refusal. */
  private final Map<String, Function<Refusal, StatusRuntimeException>> wordings;

  private final BooleanSupplier isAuditing;

  AccessGuard(
      ApiServer.Node node,
      ApiServer.Shared shared,
      Map<String, Function<Refusal, StatusRuntimeException>> wordings,
      Authenticator authenticator,
      BooleanSupplier isAuditing) {
    this.isAuditing = isAuditing;
    this.node = node;
    this.machine = node.machine();
    this.shared = shared;
    this.authenticator = authenticator;
    this.wordings = wordings;
  }

  @Override
  public boolean admits(GuardedCall<?, ?> call, Metadata headers) {
    // Unknown methods have an error of their own.
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNKNOWN) {
      return true;
    }
    Verdict verdict = new Verdict(call, headers);
    call.setCredentials(verdict.credentials);
    if (verdict.needsCurrentState()) {
      call.holdAt(verdict);
    } else if (!verdict.admits()) {
      return false;
    }
    if (verdict.hasToken && !verdict.method.getType().serverSendsOneMessage()) {
      call.onEnd(authenticator.keepAlive(verdict.credentials));
    }
    return true;
  }

  /** Applies the rule of its method to one call. */
  private final class Verdict implements GuardedCall.Gate {
    private final GuardedCall<?, ?> call;
    private final MethodDescriptor<?, ?> method;
    private final AccessRules rule;
    private final CallerIdentity caller;
    private final boolean hasToken;
    private final boolean isInternal;
    private final Credentials credentials;

    Verdict(GuardedCall<?, ?> call, Metadata headers) {
      this.call = call;
      this.method = call.getMethodDescriptor();
      this.rule = AccessRules.of(method);
      this.caller = call.caller(node.callers());
      Authenticator.Call presented = CredentialsReader.read(call, headers, caller);
      this.hasToken = !presented.token().isEmpty();
      this.isInternal = CallMetrics.isInternal(headers);
      this.credentials = authenticator.credentialsOf(presented);
    }

    /** Whether this node's own state, which may be old, is not enough for the verdict. */
    boolean needsCurrentState() {
      return caller.isAdmitted()
          && switch (rule) {
            case OPERATOR_WITH_QUORUM -> hasToken || !caller.isNamedOperator();
            case OPERATOR, OWN_ACCOUNT, ROOT -> mayRefuseWrongly() || mayAdmitWrongly();
            case STATUS -> mayRefuseWrongly();
            case MEMBER, DATA, PUBLIC, NOBODY -> false;
          };
    }

    /** The warm-up must not wait for the node, which starts after it. */
    private boolean mayRefuseWrongly() {
      return (hasToken || caller.user() != null)
          && !isInternal
          && credentials.needNewerState(machine)
          && (connectionRefusal() != null || denial() != null);
    }

    /** An empty node is exempt, so that a cluster that fails to form can be diagnosed. */
    private boolean mayAdmitWrongly() {
      return authenticator.rebuildPhase() == RebuildMonitor.Phase.IN_PROGRESS
          && credentials.needNewerState(machine);
    }

    @Override
    public void whenCurrent(Runnable action) {
      // The service makes a stale read linearizable if the credentials require it.
      ReadRequest.Consistency consistency =
          rule == AccessRules.OPERATOR_WITH_QUORUM
              ? new ReadRequest.Linearizable()
              : new ReadRequest.Stale(0, 0);
      shared
          .service()
          .whenReadable(
              new ReadRequest(consistency, Call.answerBy(node.requests().nowNanos())),
              new Callbacks<>(
                  credentials,
                  none -> {},
                  refusal -> refuse(worded(refusal)),
                  thrown -> refuse(shared.errors().ofFailure(thrown))),
              action);
    }

    @Override
    public boolean admits() {
      StatusRuntimeException error = error();
      if (error != null) {
        refuse(error);
      }
      return error == null;
    }

    private void refuse(StatusRuntimeException error) {
      if (call.isOpen()) {
        shared.errors().log().abort(call, error);
      }
    }

    private @Nullable StatusRuntimeException error() {
      String sentence = connectionRefusal();
      if (sentence == null) {
        sentence = rule.removalRefusal(caller, machine.membership());
      }
      if (sentence != null) {
        return shared.errors().notPermitted(sentence);
      }
      Refusal denial = denial();
      if (denial != null && isAuditing.getAsBoolean()) {
        credentials.audit(denial);
      }
      return denial == null ? null : worded(denial);
    }

    private @Nullable String connectionRefusal() {
      return rule.connectionRefusal(method, caller, machine.isAuthEnabled());
    }

    private @Nullable Refusal denial() {
      return rule.permitFor(caller).refusalOf(credentials, machine);
    }

    private StatusRuntimeException worded(Refusal refusal) {
      var wording = wordings.get(String.valueOf(method.getServiceName()));
      return Check.present(wording, "only the APIs need users").apply(refusal);
    }
  }
}
