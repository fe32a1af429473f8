package raftkv.service.auth;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.Rights;
import raftkv.state.auth.User;
import raftkv.state.model.Access;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Rejection;

/** What a request requires of its caller while authentication is on. Checked on the loop. */
public interface Permit {
  /** Nothing: the request is open to anybody, or is the server's own. */
  Permit PUBLIC = (caller, machine) -> {};

  /** Any valid user. */
  Permit USER = (caller, machine) -> caller.rights(machine);

  /** The root role, or a named operator. */
  Permit ROOT = (caller, machine) -> caller.rights(machine).requireRoot();

  /** Throws unless the caller qualifies in the present state. */
  void require(Credentials caller, KvStateMachine machine) throws Rejection;

  /** The range that encloses the keys of a read; null for any other request. */
  default @Nullable KeyRange keys() {
    return null;
  }

  static Permit read(KeyRange range) {
    return new Permit() {
      @Override
      public void require(Credentials caller, KvStateMachine machine) throws Rejection {
        caller.rights(machine).require(range, Access.READ);
      }

      @Override
      public KeyRange keys() {
        return range;
      }
    };
  }

  /** The access to all keys of a lease. */
  static Permit lease(long lease, Access access) {
    return (caller, machine) ->
        caller.rights(machine).requireLease(machine.leases(), lease, access);
  }

  /** READ on all keys of a lock or election, and WRITE on the caller's own. */
  static Permit lock(KeyRange line, KeyRange own) {
    return (caller, machine) -> {
      Rights rights = caller.rights(machine);
      rights.require(line, Access.READ);
      rights.require(own, Access.WRITE);
    };
  }

  /** Being that user, or root. */
  static Permit user(String name) {
    return (caller, machine) -> {
      Permit needed = caller.principal(machine).name().equals(name) ? USER : ROOT;
      needed.require(caller, machine);
    };
  }

  /** Having that role, or being root. */
  static Permit role(String name) {
    return (caller, machine) -> {
      User user = machine.auth().user(caller.principal(machine).name());
      Permit needed = user != null && user.hasRole(name) ? USER : ROOT;
      needed.require(caller, machine);
    };
  }

  /** Why the caller does not qualify in the present state, or null if it does. */
  default @Nullable Refusal refusalOf(Credentials caller, KvStateMachine machine) {
    try {
      if (machine.isAuthEnabled()) {
        require(caller, machine);
      }
      return null;
    } catch (Rejection denied) {
      return denied.refusal();
    }
  }

  /** As {@link #refusalOf}, for a final verdict: a refusal goes to the audit log. */
  default @Nullable Refusal enforce(Credentials caller, KvStateMachine machine) {
    Refusal refusal = refusalOf(caller, machine);
    if (refusal != null) {
      caller.audit(refusal);
    }
    return refusal;
  }
}
