package raftkv.pem;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;

/** Java parses private keys only as PKCS #8 (RFC 5208), so the older formats are wrapped in it. */
final class Pkcs8 {
  private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

  private static final byte[] VERSION_0 = HexFormat.of().parseHex("020100");
  private static final byte[] NULL = HexFormat.of().parseHex("0500");

  /** The object identifier 1.2.840.113549.1.1.1. */
  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d010101");

  /** The object identifier 1.2.840.10045.2.1. */
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  /** The tag of the field of a SEC1 key that names its curve (RFC 5915). */
  private static final int CURVE_FIELD = 0xa0;

  private Pkcs8() {}

  static PrivateKey parse(byte[] pkcs8) throws GeneralSecurityException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      } catch (InvalidKeySpecException otherAlgorithm) {
        // The next one may fit.
      }
    }
    throw new InvalidKeySpecException("no algorithm accepts the key");
  }

  static byte[] wrapPkcs1(byte[] key) {
    return wrap(RSA, NULL, key);
  }

  static byte[] wrapSec1(byte[] key) throws InvalidKeySpecException {
    Der curve =
        Der.parse(key).children().stream()
            .filter(field -> field.tag() == CURVE_FIELD)
            .flatMap(field -> field.children().stream())
            .filter(parameters -> parameters.tag() == Der.OBJECT_IDENTIFIER)
            .findFirst()
            .orElseThrow(() -> new InvalidKeySpecException("the key does not name its curve"));
    return wrap(EC, curve.encoded(), key);
  }

  private static byte[] wrap(byte[] algorithm, byte[] parameters, byte[] key) {
    return Der.encode(
        Der.SEQUENCE,
        VERSION_0,
        Der.encode(Der.SEQUENCE, algorithm, parameters),
        Der.encode(Der.OCTET_STRING, key));
  }
}
