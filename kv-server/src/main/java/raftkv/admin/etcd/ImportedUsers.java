package raftkv.admin.etcd;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.Access;
import raftkv.state.model.Permission;
import raftkv.state.model.Rejection;

/**
 * Converts etcd's users, roles and authentication switch, and checks them against the limits.
 *
 * <pre>
 *   user:        1 name   2 bcrypt hash   3 roles   4 options (1 no password)
 *   role:        1 name   2 permissions
 *   permission:  1 access   2 key   3 range end
 * </pre>
 */
final class ImportedUsers {
  private final List<User> users = new ArrayList<>();
  private final List<Role> roles = new ArrayList<>();

  /** The users and roles beyond a limit, by the sentence that names it. */
  private final Map<String, NameList> excess = new TreeMap<>();

  private final NameList rolesWithDroppedPermissions = new NameList();

  private long heapBytes;
  private boolean enabled;

  private ImportedUsers() {}

  /** Reads the three buckets. The result has no token key: the first leader sets one. */
  static AuthState read(BoltFile database, Consumer<String> notes) {
    ImportedUsers found = new ImportedUsers();
    database.scan("auth", found::readSwitch);
    database.scan("authUsers", found::addUser);
    database.scan("authRoles", found::addRole);
    if (!found.rolesWithDroppedPermissions.isEmpty()) {
      notes.accept(
          "warning: dropped permissions that grant nothing in etcd (an empty key, an empty or"
              + " inverted range, or an unknown type) from "
              + found.rolesWithDroppedPermissions.describe("roles"));
    }
    return found.finish();
  }

  private void readSwitch(byte[] name, Extent value) {
    if (Arrays.equals(name, "authEnabled".getBytes(StandardCharsets.US_ASCII))) {
      enabled = value.part(0, 1).read().get() != 0;
    }
  }

  private void addUser(byte[] name, Extent record) {
    TreeSet<String> granted = new TreeSet<>();
    ProtoFields.forEach(
        record,
        3,
        value -> {
          if (granted.size() <= AuthLimits.MAX_ROLES_PER_USER) {
            granted.add(text(value.toArray()));
          }
        });
    byte[] hash = passwordHash(new ProtoFields(record));
    // etcd does not record when a user was created; any distinct indexes of the past will do.
    long id = users.size() + 1L;
    User user = new User(text(name), id, id, Bytes.wrap(hash), List.copyOf(granted));
    try {
      AuthLimits.check(user);
    } catch (Rejection beyond) {
      exceeds("user " + user.name(), beyond.refusal().sentence());
      return;
    }
    if (hash.length > 0 && !AuthLimits.isUsableHash(Bytes.wrap(hash))) {
      exceeds("user " + user.name(), "the password hash is not bcrypt with a cost up to 14");
    }
    users.add(user);
    count(user.heapBytes());
  }

  /**
   * etcd stores an empty hash when a password is changed to empty, and accepts a new one later.
   * Here, an empty hash means that the user can never have a password.
   */
  private static byte[] passwordHash(ProtoFields user) {
    boolean noPassword = new ProtoFields(user.bytes(4)).number(1) != 0;
    if (noPassword) {
      return new byte[0];
    }
    byte[] hash = user.bytes(2).toArray();
    return hash.length > 0 ? hash : User.UNMATCHABLE_HASH.getBytes(StandardCharsets.US_ASCII);
  }

  private void addRole(byte[] name, Extent record) {
    TreeSet<Permission> permissions = new TreeSet<>(Permission.BY_RANGE);
    boolean[] dropped = {false};
    ProtoFields.forEach(
        record,
        2,
        value -> {
          Permission permission = effectivePermission(value);
          if (permission == null) {
            dropped[0] = true;
          } else if (permissions.size() <= AuthLimits.MAX_PERMISSIONS_PER_ROLE) {
            merge(permission, permissions);
          }
        });
    if (dropped[0]) {
      rolesWithDroppedPermissions.add(name);
    }
    Role role = new Role(text(name), List.copyOf(permissions));
    try {
      AuthLimits.check(role);
    } catch (Rejection beyond) {
      exceeds("role " + role.name(), beyond.refusal().sentence());
      return;
    }
    roles.add(role);
    count(role.heapBytes());
  }

  /**
   * Returns null for a permission that grants nothing in etcd, which older versions stored without
   * checking. etcd's permission check sorts the empty key after all others, so a range that starts
   * there is empty.
   */
  private static @Nullable Permission effectivePermission(Extent record) {
    ProtoFields fields = new ProtoFields(record);
    long access = fields.number(1);
    if (access < 0 || access >= Access.values().length) {
      return null;
    }
    Bytes key = Bytes.wrap(fields.bytes(2).toArray());
    Bytes rangeEnd = Bytes.wrap(fields.bytes(3).toArray());
    Permission permission = new Permission(key, rangeEnd, Access.values()[(int) access]);
    return permission.isValid() ? permission : null;
  }

  /** etcd may store one range twice, and then grants the access of both. */
  private static void merge(Permission permission, TreeSet<Permission> permissions) {
    if (!permissions.add(permission)) {
      Permission twin = permissions.tailSet(permission).first();
      if (twin.access() != permission.access()) {
        permissions.remove(twin);
        permissions.add(new Permission(twin.key(), twin.rangeEnd(), Access.READ_WRITE));
      }
    }
  }

  private String text(byte[] name) {
    String text = new String(name, StandardCharsets.UTF_8);
    if (!Arrays.equals(text.getBytes(StandardCharsets.UTF_8), name)) {
      excess
          .computeIfAbsent("the name of a user or role is not UTF-8", first -> new NameList())
          .add(name);
    }
    return text;
  }

  private void exceeds(String who, String sentence) {
    excess.computeIfAbsent(sentence, first -> new NameList()).add(who);
  }

  private void count(long moreBytes) {
    heapBytes += moreBytes;
    try {
      AuthLimits.checkTotals(users.size(), roles.size(), heapBytes);
    } catch (Rejection beyond) {
      throw unfit(beyond.refusal().sentence());
    }
  }

  private AuthState finish() {
    if (!excess.isEmpty()) {
      StringJoiner all = new StringJoiner("; ");
      excess.forEach((limit, names) -> all.add(names.describe(limit)));
      throw unfit(all.toString());
    }
    if (!enabled && users.isEmpty() && roles.isEmpty()) {
      return AuthState.NONE;
    }
    AuthState state =
        AuthState.of(users.size() + 1L, new AuthSettings(enabled, List.of()), users, roles);
    try {
      if (enabled) {
        state.requireRootUser();
      }
    } catch (Rejection lockedOut) {
      throw unfit(lockedOut.refusal().sentence());
    }
    return state;
  }

  private static StorageFailure unfit(String what) {
    return new StorageFailure(
        ExitCode.USAGE,
        ("cannot import etcd's users: " + what + "; change them in etcd and save a new snapshot,")
            + (" or add " + EtcdSnapshot.WITHOUT_USERS));
  }
}
