package raftkv.tls;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/**
 * The secret that members share. During a rotation there are two: the first signs, and both verify.
 * Thread-safe.
 */
public final class ClusterSecret {
  static final int MAX_FILE_BYTES = 4 << 10;

  private static final String ALGORITHM = "HmacSHA256";

  /** Whoever receives a proof can try guesses offline, so a password is not enough. */
  private static final int MIN_LENGTH = 32;

  /** Where openssl and base64 wrap their output. */
  private static final List<Integer> WRAP_COLUMNS = List.of(64, 76);

  private final List<SecretKeySpec> keys;

  private ClusterSecret(List<SecretKeySpec> keys) {
    this.keys = keys;
  }

  /**
   * Reads a file with one or two lines.
   *
   * @throws TlsFault if it cannot be used; the message contains nothing of the file
   */
  public static ClusterSecret read(Path file) throws TlsFault {
    List<String> lines = readLines(file);
    List<String> secrets = lines.stream().filter(line -> !line.isEmpty()).toList();
    String defect = defect(lines, secrets);
    if (defect != null) {
      throw new TlsFault(
          file
              + " must have one or two lines of at least 32 ASCII characters, without spaces, but "
              + defect
              + ". To create a new secret, run 'openssl rand -base64 32'");
    }
    ClusterSecret secret =
        new ClusterSecret(
            secrets.stream()
                .map(line -> new SecretKeySpec(line.getBytes(StandardCharsets.US_ASCII), ALGORITHM))
                .toList());
    // Loads the cryptography classes now, and not on the loop.
    var _ = secret.sign(new byte[0]);
    return secret;
  }

  /** Wrapped lines are never joined, because a second line is the second secret of a rotation. */
  private static @Nullable String defect(List<String> lines, List<String> secrets) {
    if (secrets.isEmpty()) {
      return "it is empty";
    }
    int width = secrets.get(0).length();
    boolean looksWrapped = secrets.size() > 1 && WRAP_COLUMNS.contains(width);
    String advice =
        looksWrapped
            ? "; it looks wrapped at " + width + " columns: put each secret on one line"
            : "";
    for (int number = 1; number <= lines.size(); number++) {
      String line = lines.get(number - 1);
      if (!line.matches("[ -~]*")) {
        return "line " + number + " is not printable ASCII";
      }
      if (line.contains(" ")) {
        return "line " + number + " contains a space";
      }
      if (!line.isEmpty() && line.length() < MIN_LENGTH) {
        return "line " + number + " has only " + line.length() + " characters" + advice;
      }
    }
    return secrets.size() > 2 ? "it has " + secrets.size() + " lines" + advice : null;
  }

  private static List<String> readLines(Path file) throws TlsFault {
    try {
      String text = Pem.readText(file, MAX_FILE_BYTES);
      return text.lines().map(String::strip).toList();
    } catch (PemException unreadable) {
      throw new TlsFault(unreadable.sentence());
    }
  }

  /** The message's HMAC under the first secret. */
  public byte[] sign(byte[] message) {
    return hmac(keys.get(0), message);
  }

  /** Whether the proof is the message's HMAC under either secret. Compares in constant time. */
  public boolean verifies(byte[] message, byte[] proof) {
    boolean matches = false;
    for (SecretKeySpec key : keys) {
      matches |= MessageDigest.isEqual(hmac(key, message), proof);
    }
    return matches;
  }

  private static byte[] hmac(SecretKeySpec key, byte[] message) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      return mac.doFinal(message);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("this Java has no " + ALGORITHM, impossible);
    }
  }
}
