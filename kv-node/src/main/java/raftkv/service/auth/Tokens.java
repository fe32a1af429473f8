package raftkv.service.auth;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.ClusterId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.User;

/**
 * Issues and verifies tokens with the replicated keys, so every node accepts them. Owned by the
 * loop.
 */
final class Tokens {
  static final long LIFETIME_MILLIS = TimeUnit.HOURS.toMillis(12);

  private final LongSupplier wallMillis;

  /** The settings from which {@link #keys} were prepared. */
  private AuthSettings settings = AuthSettings.OFF;

  private List<Hmac> keys = List.of();

  Tokens(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
  }

  /** Returns a token for the user's password as it was checked, or null if there is no key. */
  @Nullable String issue(User user, KvStateMachine machine) {
    List<Hmac> usable = keysOf(machine.auth());
    ClusterId cluster = machine.clusterId();
    if (usable.isEmpty() || cluster == null) {
      return null;
    }
    long expiry = wallMillis.getAsLong() + LIFETIME_MILLIS;
    return Token.sign(
        new Token.Claims(
            cluster, user.name(), user.passwordIndex(), machine.appliedIndex(), expiry),
        usable.get(0));
  }

  /** Whether this cluster has signed the token, with its current or previous key. */
  boolean isGenuine(Token token, KvStateMachine machine) {
    if (token.claims.cluster().equals(machine.clusterId())) {
      for (Hmac key : keysOf(machine.auth())) {
        if (token.isSignedBy(key)) {
          return true;
        }
      }
    }
    return false;
  }

  /** The time until the token expires; 0 if it has. */
  long millisLeft(Token token) {
    long now = wallMillis.getAsLong();
    long expiry = token.claims.expiryMillis();
    return expiry <= now ? 0 : Math.min(expiry - now, LIFETIME_MILLIS);
  }

  private List<Hmac> keysOf(AuthState auth) {
    if (!auth.settings().equals(settings)) {
      settings = auth.settings();
      keys = auth.tokenKeys().stream().map(key -> new Hmac(key.secret().toByteArray())).toList();
    }
    return keys;
  }
}
