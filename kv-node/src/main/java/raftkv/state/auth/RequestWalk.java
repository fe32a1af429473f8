package raftkv.state.auth;

import java.util.Set;
import java.util.TreeSet;
import raftkv.raft.Bytes;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SetLimits;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * The one walk over a request that checks every range and lease in it. It visits both branches of a
 * transaction, so the verdict reveals nothing about its conditions (safety rule 14.2).
 */
public final class RequestWalk {
  private final Rights rights;

  /** The leases to which keys are attached, each checked once. */
  private final Set<Long> attached = new TreeSet<>();

  private RequestWalk(Rights rights) {
    this.rights = rights;
  }

  /** Whether only nodes propose the command. No API call can produce it, so it has no caller. */
  public static boolean isInternal(KvCommand command) {
    return switch (command.kind()) {
      case END_LEASES, LEASE_TIMES, LEASE_TICK, RAISE_LEVEL, TRIM_HISTORY -> true;
      case SET_LIMITS -> isHeapReport(((SetLimits) command).change());
      case AUTH -> ((AuthCommand) command).change() instanceof AuthChange.RotateTokenKey;
      case PUT,
          DELETE,
          COMPARE_AND_SET,
          CANCEL,
          TRANSACTION,
          GRANT_LEASE,
          REVOKE_LEASE,
          COMPACT,
          FORGET_CLIENT_IDS ->
          false;
    };
  }

  private static boolean isHeapReport(OnlineLimits change) {
    return change.values().isEmpty() && !change.heaps().isEmpty();
  }

  /** Whether the rights suffice for the command. Called on the loop. */
  public static boolean allows(Rights rights, KvCommand command, LeaseTable leases) {
    return rights.isRoot() || new RequestWalk(rights).allowsCommand(command, leases);
  }

  static boolean allowsRanges(Rights rights, TxnBranches branches) {
    return new RequestWalk(rights).allowsBranches(branches);
  }

  private boolean allowsCommand(KvCommand command, LeaseTable leases) {
    return switch (command.kind()) {
      case PUT -> allowsKey(((Put) command).key(), Access.WRITE);
      case DELETE -> allowsDelete((Delete) command);
      case COMPARE_AND_SET -> allowsKey(((CompareAndSet) command).key(), Access.READ_WRITE);
      case TRANSACTION ->
          allowsBranches(((Txn) command).branches())
              && attached.stream().allMatch(id -> rights.allowsLease(leases, id, Access.WRITE));
      case REVOKE_LEASE ->
          rights.allowsLease(leases, ((RevokeLease) command).lease(), Access.WRITE);
      case CANCEL, GRANT_LEASE -> true;
      case COMPACT, SET_LIMITS, AUTH, FORGET_CLIENT_IDS -> false;
      case END_LEASES, LEASE_TIMES, LEASE_TICK, RAISE_LEVEL, TRIM_HISTORY -> false;
    };
  }

  private boolean allowsDelete(Delete delete) {
    return allowsKey(delete.key(), writing(delete.expectedModIndex() != Delete.ANY));
  }

  private boolean allowsBranches(TxnBranches branches) {
    for (Compare condition : branches.conditions()) {
      if (!rights.allows(condition.range(), Access.READ)) {
        return false;
      }
    }
    return branches.then().stream().allMatch(this::allowsStep)
        && branches.otherwise().stream().allMatch(this::allowsStep);
  }

  private boolean allowsStep(TxnStep step) {
    return switch (step) {
      case TxnStep.Store store -> {
        if (store.lease() == TxnStep.LeaseChange.ATTACH) {
          attached.add(store.leaseNumber());
        }
        yield allowsKey(store.key(), writing(store.withPrevious()));
      }
      case TxnStep.Remove(var range, boolean withPrevious) ->
          rights.allows(range, writing(withPrevious));
      case TxnStep.Read(var query, _) -> rights.allows(query.range(), Access.READ);
      case TxnStep.Nested(var branches) -> allowsBranches(branches);
    };
  }

  private boolean allowsKey(Bytes key, Access access) {
    return rights.allows(KeyRange.only(key), access);
  }

  private static Access writing(boolean alsoReads) {
    return alsoReads ? Access.READ_WRITE : Access.WRITE;
  }
}
