package raftkv.service.auth;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.state.auth.User;

/** Password hashes in bcrypt's usual text form. Slow on purpose: never call this on the loop. */
final class Bcrypt {
  /** bcrypt ignores any further bytes. */
  static final int MAX_PASSWORD_BYTES = 72;

  private static final int COST = 10;

  private Bcrypt() {}

  static boolean fits(String password) {
    return password.length() <= MAX_PASSWORD_BYTES && bytes(password).length <= MAX_PASSWORD_BYTES;
  }

  /**
   * Cuts off characters that cannot affect {@link #matches}, so that a waiting login holds little
   * memory. One more is kept in case the last that counts begins a surrogate pair.
   */
  static String shorten(String password) {
    return password.substring(0, Math.min(password.length(), MAX_PASSWORD_BYTES + 1));
  }

  /** Hashes a password that {@link #fits}. */
  static String hash(String password) {
    return BCrypt.hashpw(bytes(password), BCrypt.gensalt(COST));
  }

  /**
   * Whether the first 72 bytes of the password have this hash, as in etcd, whose older versions let
   * users set longer ones. A malformed hash matches nothing. Neither does an empty one, but it
   * takes as long as a real one, so that the time does not reveal who exists.
   */
  static boolean matches(String password, String hash) {
    byte[] all = bytes(password);
    byte[] compared = Arrays.copyOf(all, Math.min(all.length, MAX_PASSWORD_BYTES));
    try {
      return BCrypt.checkpw(compared, hash.isEmpty() ? User.UNMATCHABLE_HASH : hash)
          && !hash.isEmpty();
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  private static byte[] bytes(String password) {
    return password.getBytes(StandardCharsets.UTF_8);
  }
}
