package raftkv.service.auth;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import raftkv.ports.TokenExpiries;
import raftkv.raft.ClusterId;

/**
 * A signed token. Its claims mean nothing until {@link #isSignedBy} holds. As text it is URL-safe
 * base64, without padding, of:
 *
 * <pre>
 *   1 version   16 cluster   8 password index   8 issue index   8 expiry   n user   32 HMAC
 * </pre>
 */
final class Token {
  private static final byte VERSION = 1;
  private static final int FIXED_BYTES = 1 + 5 * Long.BYTES;

  /**
   * What a token states.
   *
   * @param passwordIndex the log index of the password that was checked
   * @param issueIndex a node needs the state at this index to verify the token
   * @param expiryMillis since 1970; use extends it ({@link TokenExpiries})
   */
  record Claims(
      ClusterId cluster, String user, long passwordIndex, long issueIndex, long expiryMillis) {}

  final Claims claims;
  private final byte[] signed;
  private final byte[] signature;

  private Token(Claims claims, byte[] signed, byte[] signature) {
    this.claims = claims;
    this.signed = signed;
    this.signature = signature;
  }

  static String sign(Claims claims, Hmac key) {
    byte[] user = claims.user.getBytes(StandardCharsets.UTF_8);
    ByteBuffer bytes =
        ByteBuffer.allocate(FIXED_BYTES + user.length + Hmac.BYTES)
            .put(VERSION)
            .putLong(claims.cluster.high())
            .putLong(claims.cluster.low())
            .putLong(claims.passwordIndex)
            .putLong(claims.issueIndex)
            .putLong(claims.expiryMillis)
            .put(user);
    bytes.put(key.of(Arrays.copyOf(bytes.array(), bytes.position())));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }

  /** Returns null if the text is not a token. The transport's header limit bounds its length. */
  static @Nullable Token parse(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
    int end = bytes.length - Hmac.BYTES;
    if (end <= FIXED_BYTES || bytes[0] != VERSION) {
      return null;
    }
    ByteBuffer fields = ByteBuffer.wrap(bytes, 1, FIXED_BYTES - 1);
    Claims claims =
        new Claims(
            new ClusterId(fields.getLong(), fields.getLong()),
            new String(bytes, FIXED_BYTES, end - FIXED_BYTES, StandardCharsets.UTF_8),
            fields.getLong(),
            fields.getLong(),
            fields.getLong());
    return new Token(
        claims, Arrays.copyOf(bytes, end), Arrays.copyOfRange(bytes, end, bytes.length));
  }

  /** Covers the signature too, so that knowing the claims is not enough. */
  TokenExpiries.Id idUnder(Hmac key) {
    byte[] whole =
        ByteBuffer.allocate(signed.length + Hmac.BYTES).put(signed).put(signature).array();
    ByteBuffer digest = ByteBuffer.wrap(key.of(whole));
    return new TokenExpiries.Id(digest.getLong(), digest.getLong());
  }

  /** Compares in constant time. */
  boolean isSignedBy(Hmac key) {
    return MessageDigest.isEqual(key.of(signed), signature);
  }
}
