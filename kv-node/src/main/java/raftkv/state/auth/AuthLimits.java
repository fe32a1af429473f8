package raftkv.state.auth;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import raftkv.raft.Bytes;
import raftkv.state.model.Rejection;
import raftkv.state.model.Rejection.Reason;

/** The limits of users and roles. They decide what apply returns, so they are part of level 3. */
public final class AuthLimits {
  public static final int MAX_USERS = 10_000;
  public static final int MAX_ROLES = 10_000;
  public static final int MAX_ROLES_PER_USER = 256;
  public static final int MAX_PERMISSIONS_PER_ROLE = 10_000;
  public static final int MAX_NAME_BYTES = 255;
  public static final int MAX_PASSWORD_HASH_BYTES = 128;

  /** The keys and range ends of one role, which must fit into one item of a snapshot. */
  public static final int MAX_ROLE_BYTES = 1 << 20;

  /** The estimated heap of all users and roles. */
  public static final int MAX_HEAP_BYTES = 16 << 20;

  /** A higher cost would let one login occupy the hashing thread for seconds. */
  private static final Pattern BCRYPT =
      Pattern.compile("\\$2[aby]\\$(0[4-9]|1[0-4])\\$[./A-Za-z0-9]{53}");

  private AuthLimits() {}

  /** Whether a hash that was computed elsewhere is bcrypt, with a cost up to 14. */
  public static boolean isUsableHash(Bytes hash) {
    return BCRYPT.matcher(new String(hash.toByteArray(), StandardCharsets.US_ASCII)).matches();
  }

  /** Throws if a user exceeds a limit. */
  public static void check(User user) throws Rejection {
    checkName(user.name(), Reason.USER_NAME_EMPTY);
    atMost(user.passwordHash().length(), MAX_PASSWORD_HASH_BYTES, Reason.PASSWORD_HASH_TOO_LONG);
    atMost(user.roles().size(), MAX_ROLES_PER_USER, Reason.TOO_MANY_ROLES);
  }

  /** Throws if a role exceeds a limit. */
  public static void check(Role role) throws Rejection {
    checkName(role.name(), Reason.ROLE_NAME_EMPTY);
    atMost(role.permissions().size(), MAX_PERMISSIONS_PER_ROLE, Reason.TOO_MANY_PERMISSIONS);
    atMost(role.rangeBytes(), MAX_ROLE_BYTES, Reason.ROLE_TOO_LARGE);
  }

  /** Throws if all users and roles together exceed a limit. */
  public static void checkTotals(int users, int roles, long heapBytes) throws Rejection {
    atMost(users, MAX_USERS, Reason.TOO_MANY_USERS);
    atMost(roles, MAX_ROLES, Reason.TOO_MANY_ROLES);
    atMost(heapBytes, MAX_HEAP_BYTES, Reason.ACCOUNTS_TOO_LARGE);
  }

  private static void checkName(String name, Reason whenEmpty) throws Rejection {
    if (name.isEmpty()) {
      throw new Rejection(whenEmpty, 0);
    }
    atMost(name.getBytes(StandardCharsets.UTF_8).length, MAX_NAME_BYTES, Reason.NAME_TOO_LONG);
  }

  private static void atMost(long value, long max, Reason otherwise) throws Rejection {
    if (value > max) {
      throw new Rejection(otherwise, max);
    }
  }
}
