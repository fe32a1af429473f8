package raftkv.service.auth;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.Rights;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Principal;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;

/** What the caller of one call or stream has presented. Used on the loop. */
public interface Credentials {
  /** No token and no certificate. */
  Credentials NONE = of(Principal.ANONYMOUS);

  /** The credentials of a caller inside the process, who needs no verification. */
  static Credentials of(Principal principal) {
    return machine -> principal;
  }

  /** Who the caller is in this state. An invalid token yields a user that cannot exist. */
  Principal principal(KvStateMachine machine);

  /** What the caller may do in this state. */
  default Rights rights(KvStateMachine machine) throws Rejection {
    return machine.auth().rightsOf(principal(machine));
  }

  /** Whether the token claims to come from a later state than this one. */
  default boolean isAheadOf(KvStateMachine machine) {
    return false;
  }

  /**
   * Whether this state is too old to authorize the caller: it precedes the token, or the node is
   * still rebuilding it (safety rule 14.10).
   */
  default boolean needNewerState(KvStateMachine machine) {
    return false;
  }

  /** The connection of the call. */
  default Client client() {
    return Client.LOCAL;
  }

  /** The method, user and host of the call, for logs and statistics. */
  default AuditLog.Subject subject() {
    return new AuditLog.Subject("", "", "");
  }

  /** Records the refusal in the audit log, if it is about the caller's identity or rights. */
  default void audit(Refusal refusal) {}

  /** Records in the audit log which ranges the caller's transaction has deleted, if any. */
  default void auditDeletions(Txn txn, Outcome<Written> outcome) {}

  /** Whether the node audits any prefix. */
  default boolean auditsWrites() {
    return false;
  }

  /**
   * What records the outcome of the caller's write; null unless it can change an audited prefix.
   */
  default @Nullable AuditedWrite auditOf(KvCommand command, KvStateMachine machine) {
    return null;
  }
}
