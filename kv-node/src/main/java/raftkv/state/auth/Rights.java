package raftkv.state.auth;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.Access;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.model.TxnBranches;
import raftkv.state.sessions.Session;

/**
 * What one caller may do in one {@link AuthState}: the union of the permissions of its roles. The
 * {@code require} methods throw {@code PERMISSION_DENIED}. Immutable; for any thread.
 */
public final class Rights {
  /** Of every caller while authentication is off, and of the nodes' own commands. */
  public static final Rights UNCHECKED = new Rights(Session.NO_USER, true, List.of());

  /** All named operators share one id, which no user has. */
  public static final Rights OPERATOR = new Rights(-1, true, List.of());

  /** Keys are not empty, so a range from the empty key begins here. */
  private static final byte[] FIRST_KEY = {0};

  private final long userId;
  private final boolean root;
  private final List<Role> roles;

  private Rights(long userId, boolean root, List<Role> roles) {
    this.userId = userId;
    this.root = root;
    this.roles = roles;
  }

  static Rights of(User user, NameMap<Role> allRoles) {
    List<Role> roles = new ArrayList<>(user.roles().size());
    for (String name : user.roles()) {
      Role role = allRoles.get(name);
      if (role != null) {
        roles.add(role);
      }
    }
    return new Rights(user.id(), user.hasRole(Role.ROOT), roles);
  }

  /** Identifies the caller as the owner of sessions. */
  public long userId() {
    return userId;
  }

  /** Whether the caller may do everything. */
  public boolean isRoot() {
    return root;
  }

  /** Whether the caller has the access to every possible key of the range. */
  public boolean allows(KeyRange range, Access access) {
    if (root) {
      return true;
    }
    if (access == Access.READ_WRITE) {
      return allows(range, Access.READ) && allows(range, Access.WRITE);
    }
    byte[] end = range.end();
    byte[] next = range.from().length == 0 ? FIRST_KEY : range.from();
    do {
      KeyRange granted = grantAround(next, access);
      if (granted == null) {
        return false;
      }
      next = granted.end();
    } while (next != null && (end == null || Arrays.compareUnsigned(next, end) < 0));
    return true;
  }

  /**
   * Whether the caller has the access to every key of a lease. It skips all keys within a granted
   * range at once, so attaching many keys is not quadratic. Called on the loop.
   */
  public boolean allowsLease(LeaseTable leases, long lease, Access access) {
    if (root) {
      return true;
    }
    if (access == Access.READ_WRITE) {
      return allowsLease(leases, lease, Access.READ) && allowsLease(leases, lease, Access.WRITE);
    }
    byte[] next = leases.firstKeyFrom(lease, FIRST_KEY);
    while (next != null) {
      KeyRange granted = grantAround(next, access);
      if (granted == null) {
        return false;
      }
      byte[] end = granted.end();
      next = end == null ? null : leases.firstKeyFrom(lease, end);
    }
    return true;
  }

  private @Nullable KeyRange grantAround(byte[] key, Access access) {
    for (Role role : roles) {
      KeyRange granted = role.grantAround(key, access);
      if (granted != null) {
        return granted;
      }
    }
    return null;
  }

  /** Omits the entry that a delete returns unasked, unless the caller may read it. */
  public KvAnswer visiblePart(KvAnswer answer) {
    if (!root && answer instanceof Delete.Done done) {
      KvEntry entry = done.entry();
      if (entry != null && !allows(KeyRange.only(entry.key()), Access.READ)) {
        return new Delete.Done(done.index(), done.succeeded(), null, done.deduplicated());
      }
    }
    return answer;
  }

  public void requireRoot() throws Rejection {
    denyUnless(root);
  }

  public void require(KeyRange range, Access access) throws Rejection {
    denyUnless(allows(range, access));
  }

  /** Checks a transaction that cannot write, and therefore names no lease. */
  public void requireReadOnly(TxnBranches branches) throws Rejection {
    denyUnless(root || (!branches.canWrite() && RequestWalk.allowsRanges(this, branches)));
  }

  /** Called on the loop. */
  public void requireLease(LeaseTable leases, long lease, Access access) throws Rejection {
    denyUnless(allowsLease(leases, lease, access));
  }

  private static void denyUnless(boolean allowed) throws Rejection {
    if (!allowed) {
      throw new Rejection(Rejection.Reason.PERMISSION_DENIED, 0);
    }
  }
}
