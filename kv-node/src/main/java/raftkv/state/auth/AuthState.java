package raftkv.state.auth;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.state.model.Principal;
import raftkv.state.model.Rejection;
import raftkv.state.model.Rejection.Reason;
import raftkv.state.store.HashSum;

/**
 * Users, roles and token keys at one log index. Every change creates a new object, so comparing
 * references tells whether rights may have changed. Immutable; for any thread.
 */
public final class AuthState {
  /** The state of a cluster that has never had a user or role. */
  public static final AuthState NONE = of(0, AuthSettings.OFF, List.of(), List.of());

  final NameMap<User> users;
  final NameMap<Role> roles;

  private final long revision;
  private final AuthSettings settings;
  private final long heapBytes;

  AuthState(
      long revision,
      AuthSettings settings,
      NameMap<User> users,
      NameMap<Role> roles,
      long heapBytes) {
    this.revision = revision;
    this.settings = settings;
    this.users = users;
    this.roles = roles;
    this.heapBytes = heapBytes;
  }

  /** Creates the state of a snapshot. The names must be distinct. */
  public static AuthState of(
      long revision, AuthSettings settings, Collection<User> users, Collection<Role> roles) {
    NameMap<User> usersByName = new NameMap<>();
    NameMap<Role> rolesByName = new NameMap<>();
    for (User user : users) {
      usersByName = usersByName.with(user.name(), user);
    }
    for (Role role : roles) {
      rolesByName = rolesByName.with(role.name(), role);
    }
    long heapBytes =
        users.stream().mapToLong(User::heapBytes).sum()
            + roles.stream().mapToLong(Role::heapBytes).sum();
    return new AuthState(revision, settings, usersByName, rolesByName, heapBytes);
  }

  /**
   * Returns what the caller may do: everything while authentication is off.
   *
   * @throws Rejection {@code NO_CREDENTIALS}; {@code STALE_CREDENTIALS} if the user of a token was
   *     deleted or has a new password; {@code PERMISSION_DENIED} if a certificate names no user
   */
  public Rights rightsOf(Principal caller) throws Rejection {
    if (!isEnabled()) {
      return Rights.UNCHECKED;
    }
    User user = users.get(caller.name());
    return switch (caller.kind()) {
      case ANONYMOUS -> throw new Rejection(Reason.NO_CREDENTIALS, 0);
      case OPERATOR -> Rights.OPERATOR;
      case CERTIFICATE -> {
        if (user == null) {
          throw new Rejection(Reason.PERMISSION_DENIED, 0);
        }
        yield Rights.of(user, roles);
      }
      case TOKEN -> {
        if (user == null || user.passwordIndex() != caller.passwordIndex()) {
          throw new Rejection(Reason.STALE_CREDENTIALS, 0);
        }
        yield Rights.of(user, roles);
      }
    };
  }

  public boolean isEnabled() {
    return settings.enabled();
  }

  /** The index of the last change of a user, a role or the switch; 0 if there was none. */
  public long revision() {
    return revision;
  }

  public AuthSettings settings() {
    return settings;
  }

  /**
   * The keys that verify tokens. The first one also signs. Empty while authentication is off, and
   * briefly after a restore.
   */
  public List<TokenKey> tokenKeys() {
    return settings.keys().stream().filter(TokenKey::hasSecret).toList();
  }

  public @Nullable User user(String name) {
    return users.get(name);
  }

  public @Nullable Role role(String name) {
    return roles.get(name);
  }

  /** Lists all users by ascending name, in linear time. */
  public Collection<User> users() {
    return users.values();
  }

  /** Lists all roles by ascending name, in linear time. */
  public Collection<Role> roles() {
    return roles.values();
  }

  /** The approximate heap that users and roles take. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Throws unless user root exists and has the root role, as authentication requires. */
  public void requireRootUser() throws Rejection {
    User root = users.get(User.ROOT);
    if (root == null) {
      throw new Rejection(Reason.ROOT_USER_MISSING, 0);
    }
    if (!root.hasRole(Role.ROOT)) {
      throw new Rejection(Reason.ROOT_ROLE_MISSING, 0);
    }
  }

  /** The state of a restored cluster, which accepts no token of the old one. */
  public AuthState withoutTokenKeys() {
    AuthSettings keyless = new AuthSettings(isEnabled(), List.of());
    return new AuthState(revision, keyless, users, roles, heapBytes);
  }

  /** Adds the recomputed hashes of everything here to the sum. {@link #NONE} adds nothing. */
  public void addTo(HashSum sum) {
    if (revision != 0) {
      sum.add(settings.hash(revision));
    }
    users.values().forEach(user -> sum.add(user.hash()));
    roles.values().forEach(role -> sum.add(role.hash()));
  }
}
