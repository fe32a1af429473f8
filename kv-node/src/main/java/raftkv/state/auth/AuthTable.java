package raftkv.state.auth;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Accounts;
import raftkv.state.model.Permission;
import raftkv.state.model.Rejection;
import raftkv.state.model.Rejection.Reason;
import raftkv.state.store.HashSum;

/**
 * Applies changes of users, roles and token keys by etcd's rules, and updates the state hash. A
 * change creates a new state that shares most of its maps, so a capture costs nothing. Owned by the
 * loop.
 */
public final class AuthTable implements Accounts {
  private final HashSum hash;
  private AuthState state;
  private boolean secretsAreDigests;

  /** Continues with a state whose hash is already in the sum. */
  public AuthTable(HashSum hash, AuthState state) {
    this.hash = hash;
    this.state = state;
  }

  public AuthState state() {
    return state;
  }

  @Override
  public void enable(Bytes tokenSecret, long index) throws Rejection {
    if (!state.isEnabled()) {
      state.requireRootUser();
      replaceSettings(new AuthSettings(true, List.of(keyOf(tokenSecret, index))), index);
    }
  }

  @Override
  public void disable(long index) {
    if (state.isEnabled()) {
      replaceSettings(AuthSettings.OFF, index);
    }
  }

  @Override
  public void rotateTokenKey(long replaced, Bytes tokenSecret, long index) {
    AuthSettings settings = state.settings();
    if (settings.enabled() && settings.keyIndex() == replaced) {
      replaceSettings(settings.rotatedTo(keyOf(tokenSecret, index)), state.revision());
    }
  }

  /** Applies changes that carry the digest of a token key in place of its secret. */
  public <T> T withDigests(Supplier<T> changes) {
    secretsAreDigests = true;
    try {
      return changes.get();
    } finally {
      secretsAreDigests = false;
    }
  }

  private TokenKey keyOf(Bytes secret, long index) {
    return secretsAreDigests ? TokenKey.ofDigest(secret, index) : TokenKey.of(secret, index);
  }

  @Override
  public void addUser(String name, Bytes passwordHash, long index) throws Rejection {
    require(state.user(name) == null, Reason.USER_EXISTS);
    putUser(new User(name, index, index, passwordHash, List.of()), index);
  }

  @Override
  public void deleteUser(String name, long index) throws Rejection {
    requireRootStays(name.equals(User.ROOT));
    Draft draft = new Draft();
    draft.replace(user(name), null);
    draft.commit(index);
  }

  @Override
  public void changePassword(String name, Bytes passwordHash, long index) throws Rejection {
    User user = user(name);
    putUser(user.withPassword(user.hasPassword() ? passwordHash : Bytes.EMPTY, index), index);
  }

  @Override
  public void grantRole(String userName, String role, long index) throws Rejection {
    User user = user(userName);
    require(role.equals(Role.ROOT) || state.role(role) != null, Reason.ROLE_NOT_FOUND);
    if (!user.hasRole(role)) {
      putUser(user.withRole(role), index);
    }
  }

  @Override
  public void revokeRole(String userName, String role, long index) throws Rejection {
    requireRootStays(userName.equals(User.ROOT) && role.equals(Role.ROOT));
    User user = user(userName);
    require(user.hasRole(role), Reason.ROLE_NOT_GRANTED);
    putUser(user.withoutRole(role), index);
  }

  @Override
  public void addRole(String name, long index) throws Rejection {
    require(state.role(name) == null, Reason.ROLE_EXISTS);
    putRole(new Role(name, List.of()), index);
  }

  @Override
  public void deleteRole(String name, long index) throws Rejection {
    requireRootStays(name.equals(Role.ROOT));
    Draft draft = new Draft();
    draft.replace(role(name), null);
    for (User user : state.users()) {
      if (user.hasRole(name)) {
        draft.replace(user, user.withoutRole(name));
      }
    }
    draft.commit(index);
  }

  @Override
  public void grantPermission(String role, Permission permission, long index) throws Rejection {
    require(permission.isValid(), Reason.INVALID_RANGE);
    putRole(role(role).with(permission), index);
  }

  @Override
  public void revokePermission(String name, Bytes key, Bytes rangeEnd, long index)
      throws Rejection {
    Role role = role(name);
    Role rest = role.without(key, rangeEnd);
    require(rest.permissions().size() < role.permissions().size(), Reason.PERMISSION_NOT_GRANTED);
    putRole(rest, index);
  }

  private User user(String name) throws Rejection {
    User user = state.user(name);
    if (user == null) {
      throw new Rejection(Reason.USER_NOT_FOUND, 0);
    }
    return user;
  }

  private Role role(String name) throws Rejection {
    Role role = state.role(name);
    if (role == null) {
      throw new Rejection(Reason.ROLE_NOT_FOUND, 0);
    }
    return role;
  }

  private void requireRootStays(boolean removesRoot) throws Rejection {
    require(!(removesRoot && state.isEnabled()), Reason.ROOT_MUST_STAY);
  }

  private static void require(boolean holds, Reason otherwise) throws Rejection {
    if (!holds) {
      throw new Rejection(otherwise, 0);
    }
  }

  private void putUser(User user, long index) throws Rejection {
    AuthLimits.check(user);
    Draft draft = new Draft();
    draft.replace(state.user(user.name()), user);
    draft.commit(index);
  }

  private void putRole(Role role, long index) throws Rejection {
    AuthLimits.check(role);
    Draft draft = new Draft();
    draft.replace(state.role(role.name()), role);
    draft.commit(index);
  }

  private void replaceSettings(AuthSettings settings, long revision) {
    moveTo(new AuthState(revision, settings, state.users, state.roles, state.heapBytes()));
  }

  private void moveTo(AuthState next) {
    if (state.revision() != 0) {
      hash.subtract(state.settings().hash(state.revision()));
    }
    hash.add(next.settings().hash(next.revision()));
    state = next;
  }

  /** Changes of users and roles that take effect together, if they stay within the limits. */
  private final class Draft {
    private NameMap<User> users = state.users;
    private NameMap<Role> roles = state.roles;
    private final HashSum hashChange = new HashSum();
    private long heapBytes = state.heapBytes();

    void replace(@Nullable User before, @Nullable User after) {
      if (before != null) {
        users = users.without(before.name());
        hashChange.subtract(before.hash());
        heapBytes -= before.heapBytes();
      }
      if (after != null) {
        users = users.with(after.name(), after);
        hashChange.add(after.hash());
        heapBytes += after.heapBytes();
      }
    }

    void replace(@Nullable Role before, @Nullable Role after) {
      if (before != null) {
        roles = roles.without(before.name());
        hashChange.subtract(before.hash());
        heapBytes -= before.heapBytes();
      }
      if (after != null) {
        roles = roles.with(after.name(), after);
        hashChange.add(after.hash());
        heapBytes += after.heapBytes();
      }
    }

    void commit(long index) throws Rejection {
      AuthLimits.checkTotals(users.size(), roles.size(), heapBytes);
      hash.add(hashChange);
      moveTo(new AuthState(index, state.settings(), users, roles, heapBytes));
    }
  }
}
