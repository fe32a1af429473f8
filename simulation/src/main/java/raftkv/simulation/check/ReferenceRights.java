package raftkv.simulation.check;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Permission;
import raftkv.state.model.Principal;

/**
 * Users, roles and permissions at one index, computed in the simplest way. Shares only records with
 * the product, and no logic. Keys are strings of one character a byte. Never changed once built.
 */
final class ReferenceRights {
  private static final String ROOT = "root";

  /** Sorts after every key. */
  private static final String NO_END = "\u0100";

  private record Account(long createdAt, long passwordAt) {}

  private record Grant(String from, String end, Access access) {}

  private final Map<String, Account> users = new TreeMap<>();
  private final Set<String> roles = new TreeSet<>();
  private final List<List<String>> userHasRole = new ArrayList<>();
  private final List<AuthChange.GrantPermission> permissions = new ArrayList<>();
  private boolean enabled;

  /** Returns the rights after a change, or null if it has to be refused. */
  @Nullable ReferenceRights after(AuthChange change, long index) {
    ReferenceRights next = new ReferenceRights();
    next.users.putAll(users);
    next.roles.addAll(roles);
    next.userHasRole.addAll(userHasRole);
    next.permissions.addAll(permissions);
    next.enabled = enabled;
    boolean applies = next.apply(change, index);
    boolean hasRoot = next.userHasRole.contains(List.of(ROOT, ROOT));
    return applies && (hasRoot || !next.enabled) ? next : null;
  }

  // Kept whole: one table, in which a missing change fails to compile.
  private boolean apply(AuthChange change, long index) {
    return switch (change) {
      case AuthChange.AddUser add -> users.put(add.name(), new Account(index, index)) == null;
      case AuthChange.DeleteUser delete -> {
        userHasRole.removeIf(pair -> pair.get(0).equals(delete.name()));
        yield users.remove(delete.name()) != null;
      }
      case AuthChange.ChangePassword set ->
          users.computeIfPresent(set.name(), (name, old) -> new Account(old.createdAt, index))
              != null;
      case AuthChange.GrantRole(String user, String role) -> {
        userHasRole.remove(List.of(user, role));
        userHasRole.add(List.of(user, role));
        yield users.containsKey(user) && (role.equals(ROOT) || roles.contains(role));
      }
      case AuthChange.RevokeRole(String user, String role) ->
          userHasRole.remove(List.of(user, role));
      case AuthChange.Enable _, AuthChange.Disable _ -> {
        enabled = change instanceof AuthChange.Enable;
        yield true;
      }
      case AuthChange.AddRole(String name) -> roles.add(name);
      case AuthChange.DeleteRole(String name) -> {
        userHasRole.removeIf(pair -> pair.get(1).equals(name));
        permissions.removeIf(each -> each.role().equals(name));
        yield roles.remove(name);
      }
      case AuthChange.GrantPermission grant -> {
        revoke(grant.role(), grant.permission().key(), grant.permission().rangeEnd());
        permissions.add(grant);
        yield roles.contains(grant.role());
      }
      case AuthChange.RevokePermission revoke ->
          revoke(revoke.role(), revoke.key(), revoke.rangeEnd());
      case AuthChange.RotateTokenKey _ -> true;
    };
  }

  private boolean revoke(String role, Bytes key, Bytes end) {
    return permissions.removeIf(each ->
        each.role().equals(role)
            && each.permission().key().equals(key)
            && each.permission().rangeEnd().equals(end));
  }

  boolean isEnabled() {
    return enabled;
  }

  List<AuthChange.GrantPermission> permissions() {
    return permissions;
  }

  /** The index of a user's password; 0 if there is no such user. */
  long passwordIndex(String user) {
    return users.getOrDefault(user, new Account(0, 0)).passwordAt;
  }

  /** Tells users apart, also those with the same name. 0 if the caller is no user or operator. */
  long idOf(Principal caller) {
    Account account = users.get(caller.name());
    return switch (caller.kind()) {
      case ANONYMOUS -> 0;
      case OPERATOR -> -1;
      case CERTIFICATE -> account == null ? 0 : account.createdAt;
      case TOKEN ->
          account == null || account.passwordAt != caller.passwordIndex() ? 0 : account.createdAt;
    };
  }

  boolean isRoot(Principal caller) {
    return !enabled
        || caller.kind() == Principal.Kind.OPERATOR
        || (idOf(caller) != 0 && userHasRole.contains(List.of(caller.name(), ROOT)));
  }

  /** A gap could begin only at the start of the range or at the end of a permission. */
  boolean may(Principal caller, Access access, KeyRange range) {
    if (isRoot(caller)) {
      return true;
    }
    List<Grant> grants = grantsOf(caller, access);
    byte[] bound = range.end();
    String from = text(Bytes.wrap(range.from()));
    String end = bound == null ? NO_END : text(Bytes.wrap(bound));
    return Stream.concat(Stream.of(from), grants.stream().map(Grant::end))
        .filter(key -> isIn(key, from, end))
        .allMatch(key -> grants.stream().anyMatch(grant -> isIn(key, grant.from, grant.end)));
  }

  private List<Grant> grantsOf(Principal caller, Access access) {
    return permissions.stream()
        .filter(each -> idOf(caller) != 0)
        .filter(each -> userHasRole.contains(List.of(caller.name(), each.role())))
        .map(each -> grant(each.permission()))
        .filter(grant -> grant.access == access || grant.access == Access.READ_WRITE)
        .toList();
  }

  private static Grant grant(Permission permission) {
    String key = text(permission.key());
    String end = text(permission.rangeEnd());
    String bound = end.equals("\0") ? NO_END : end;
    return new Grant(key, end.isEmpty() ? key + "\0" : bound, permission.access());
  }

  private static boolean isIn(String key, String from, String end) {
    return from.compareTo(key) <= 0 && key.compareTo(end) < 0;
  }

  private static String text(Bytes bytes) {
    return new String(bytes.toByteArray(), StandardCharsets.ISO_8859_1);
  }
}
