package raftkv.service.auth;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.TokenExpiries;
import raftkv.raft.ClusterId;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.User;

/**
 * Issues and verifies tokens with the replicated keys, so every node accepts them. A token is valid
 * by its signature until its own expiry, and afterwards by an entry in the {@link TokenExpiries}.
 * Such an entry is made with the newest key, so a token in use outlives the key that signed it, but
 * not the loss of all keys when authentication is disabled. Owned by the loop.
 */
final class Tokens {
  private final TokenExpiries expiries;

  /** The settings from which {@link #keys} were prepared. */
  private AuthSettings settings = AuthSettings.OFF;

  private List<Hmac> keys = List.of();

  Tokens(TokenExpiries expiries) {
    this.expiries = expiries;
  }

  /** Returns a token for the user's password as it was checked, or null if there is no key. */
  @Nullable String issue(User user, KvStateMachine machine) {
    List<Hmac> usable = keysOf(machine.auth());
    ClusterId cluster = machine.clusterId();
    if (usable.isEmpty() || cluster == null) {
      return null;
    }
    return Token.sign(
        new Token.Claims(
            cluster,
            user.name(),
            user.passwordIndex(),
            machine.appliedIndex(),
            expiries.nextExpiry()),
        usable.get(0));
  }

  /** Verifies a token and counts that as a use. Returns its expiry, or 0 if it is not valid. */
  long use(Token token, KvStateMachine machine) {
    List<Hmac> usable = keysOf(machine.auth());
    long expiry = token.claims.cluster().equals(machine.clusterId()) ? expiryOf(token, usable) : 0;
    if (expiry <= expiries.nowMillis()) {
      return 0;
    }
    if (expiries.isDue(expiry)) {
      expiry = expiries.nextExpiry();
      expiries.extend(token.idUnder(usable.get(0)), expiry);
    }
    return expiry;
  }

  /** Whether a stream has to {@link #use} its token again to keep it alive. */
  boolean isDue(long expiryMillis) {
    return expiries.isDue(expiryMillis);
  }

  /** The table comes first, so that a request usually costs one HMAC, however old its token is. */
  private long expiryOf(Token token, List<Hmac> usable) {
    long signed = token.claims.expiryMillis();
    if (expiries.isDue(signed)) {
      for (Hmac key : usable) {
        long extended = expiries.expiryOf(token.idUnder(key));
        if (extended > signed) {
          return extended;
        }
      }
    }
    for (Hmac key : usable) {
      if (token.isSignedBy(key)) {
        return signed;
      }
    }
    return 0;
  }

  private List<Hmac> keysOf(AuthState auth) {
    if (!auth.settings().equals(settings)) {
      settings = auth.settings();
      keys = auth.tokenKeys().stream().map(key -> new Hmac(key.secret().toByteArray())).toList();
    }
    return keys;
  }
}
