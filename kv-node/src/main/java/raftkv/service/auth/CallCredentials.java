package raftkv.service.auth;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Client;
import raftkv.ports.Written;
import raftkv.raft.ClusterId;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Principal;
import raftkv.state.model.Txn;

/**
 * The token and certificate of a call. A token wins over the certificate, even an invalid one, but
 * is ignored while authentication is off. Once it is verified, a stream outlives its expiry, and
 * each check of the caller keeps it alive. Whether its user and password are still valid is for the
 * state to say.
 */
final class CallCredentials implements Credentials {
  /** No user has an empty name. */
  private static final Principal INVALID = Principal.ofToken("", 0);

  private final Authenticator.Call call;
  private final Tokens tokens;
  private final AuditLog audit;
  private final Supplier<RebuildMonitor.Phase> rebuild;

  /** Null if the call has no token, or a malformed one. */
  private final @Nullable Token token;

  private @Nullable Principal verified;

  /** The token's expiry when this call last used it; 0 if it was not valid. */
  private long expiryMillis;

  CallCredentials(
      Authenticator.Call call,
      Tokens tokens,
      AuditLog audit,
      Supplier<RebuildMonitor.Phase> rebuild) {
    this.call = call;
    this.tokens = tokens;
    this.audit = audit;
    this.rebuild = rebuild;
    this.token = call.token().isEmpty() ? null : Token.parse(call.token());
  }

  @Override
  public Principal principal(KvStateMachine machine) {
    if (call.token().isEmpty() || !machine.isAuthEnabled()) {
      return ofCertificate(call.connection());
    }
    if (token != null && (verified == null || (expiryMillis > 0 && tokens.isDue(expiryMillis)))) {
      expiryMillis = tokens.use(token, machine);
      if (expiryMillis > 0) {
        verified = Principal.ofToken(token.claims.user(), token.claims.passwordIndex());
      }
    }
    return verified == null ? INVALID : verified;
  }

  private static Principal ofCertificate(CallerIdentity connection) {
    String user = connection.user();
    if (user == null) {
      return Principal.ANONYMOUS;
    }
    return connection.isNamedOperator() ? Principal.operator(user) : Principal.ofCertificate(user);
  }

  @Override
  public boolean isAheadOf(KvStateMachine machine) {
    if (token == null || token.claims.issueIndex() <= machine.appliedIndex()) {
      return false;
    }
    ClusterId cluster = machine.clusterId();
    return cluster == null || cluster.equals(token.claims.cluster());
  }

  @Override
  public boolean needNewerState(KvStateMachine machine) {
    boolean hasAllRights = call.token().isEmpty() && call.connection().isNamedOperator();
    return isAheadOf(machine) || (!hasAllRights && rebuild.get() != RebuildMonitor.Phase.DONE);
  }

  @Override
  public AuditLog.Subject subject() {
    Principal known = verified == null ? ofCertificate(call.connection()) : verified;
    return new AuditLog.Subject(call.method(), known.name(), call.client().host());
  }

  @Override
  public Client client() {
    return call.client();
  }

  @Override
  public void audit(Refusal refusal) {
    if (AuthRefusals.isDenial(refusal)) {
      audit.refused(subject(), AuthRefusals.causeOf(refusal));
    }
  }

  @Override
  public void auditDeletions(Txn txn, Outcome<Written> outcome) {
    RangeDeletion deletion = RangeDeletion.of(txn, outcome);
    if (deletion != null) {
      audit.deleted(subject(), deletion);
    }
  }

  @Override
  public boolean auditsWrites() {
    return !audit.prefixes().isEmpty();
  }

  @Override
  public @Nullable AuditedWrite auditOf(KvCommand command, KvStateMachine machine) {
    return AuditedWrite.of(command, machine, audit, this);
  }
}
