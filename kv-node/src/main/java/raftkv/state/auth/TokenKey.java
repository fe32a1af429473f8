package raftkv.state.auth;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.random.RandomGenerator;
import raftkv.raft.Bytes;
import raftkv.state.model.AuthChange;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.MalformedInput;

/**
 * A key that signs tokens. The state hash covers only its digest, so a backup can omit the secret
 * (safety rule 14.7). Immutable; for any thread.
 *
 * <pre>
 *   8 index   32 SHA-256 of the secret   32 secret, or zeros if it is omitted
 * </pre>
 *
 * <p>A secret begins with the time of its creation, in 8 bytes. The other 24 are random.
 *
 * @param index the log index at which it was set
 */
public record TokenKey(long index, Bytes digest, Bytes secret) {
  private static final int DIGEST_BYTES = 32;
  private static final Bytes OMITTED = Bytes.wrap(new byte[AuthChange.TOKEN_SECRET_BYTES]);

  /** Creates a secret. In production, the generator must be cryptographically strong. */
  public static Bytes newSecret(RandomGenerator random, long wallMillis) {
    byte[] secret = new byte[AuthChange.TOKEN_SECRET_BYTES];
    random.nextBytes(secret);
    ByteBuffer.wrap(secret).putLong(wallMillis);
    return Bytes.wrap(secret);
  }

  /** When the secret was created, by the wall clock of the node that proposed it. */
  public long createdMillis() {
    return new ByteReader(secret).eightBytes();
  }

  static TokenKey of(Bytes secret, long index) {
    return new TokenKey(index, digestOf(secret), Bytes.wrap(secret.toByteArray()));
  }

  static TokenKey ofDigest(Bytes digest, long index) {
    return new TokenKey(index, Bytes.wrap(digest.toByteArray()), OMITTED);
  }

  public static Bytes digestOf(Bytes secret) {
    try {
      return Bytes.wrap(MessageDigest.getInstance("SHA-256").digest(secret.toByteArray()));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("SHA-256 is not available", impossible);
    }
  }

  static TokenKey read(ByteReader reader) {
    long index = reader.eightBytes();
    Bytes digest = Bytes.wrap(reader.raw(DIGEST_BYTES).toByteArray());
    Bytes secret = reader.raw(AuthChange.TOKEN_SECRET_BYTES);
    if (secret.equals(OMITTED)) {
      return new TokenKey(index, digest, OMITTED);
    }
    TokenKey key = of(secret, index);
    MalformedInput.unless(key.digest.equals(digest), "a token key does not match its digest");
    return key;
  }

  void writeTo(ByteWriter writer) {
    writer.eightBytes(index).raw(digest).raw(secret);
  }

  boolean hasSecret() {
    return !secret.equals(OMITTED);
  }

  TokenKey withoutSecret() {
    return new TokenKey(index, digest, OMITTED);
  }
}
