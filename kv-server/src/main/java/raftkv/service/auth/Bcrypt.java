package raftkv.service.auth;

import java.nio.charset.StandardCharsets;
import org.springframework.security.crypto.bcrypt.BCrypt;

/** Password hashes in bcrypt's usual text form. Slow on purpose: never call this on the loop. */
final class Bcrypt {
  /** bcrypt ignores any further bytes. */
  static final int MAX_PASSWORD_BYTES = 72;

  private static final int COST = 10;

  /** Checked in place of a missing hash, so that the time taken does not reveal who exists. */
  private static final String DECOY = "$2a$" + COST + "$" + ".".repeat(53);

  private Bcrypt() {}

  static boolean fits(String password) {
    return password.length() <= MAX_PASSWORD_BYTES && bytes(password).length <= MAX_PASSWORD_BYTES;
  }

  /** Hashes a password that {@link #fits}. */
  static String hash(String password) {
    return BCrypt.hashpw(bytes(password), BCrypt.gensalt(COST));
  }

  /** Whether the password has this hash. An empty or malformed hash matches nothing. */
  static boolean matches(String password, String hash) {
    try {
      return BCrypt.checkpw(bytes(password), hash.isEmpty() ? DECOY : hash) && !hash.isEmpty();
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  private static byte[] bytes(String password) {
    return password.getBytes(StandardCharsets.UTF_8);
  }
}
