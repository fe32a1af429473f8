package raftkv.pem;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The blocks of a PEM file (RFC 7468). A file may hold a key and certificates in any order. Other
 * blocks, such as {@code EC PARAMETERS}, and any text between blocks are ignored.
 */
public final class Pem {
  /** The size of the largest file. An operating system's CA bundle takes a quarter of it. */
  public static final int MAX_BYTES = 1 << 20;

  private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");
  private static final Pattern WHITESPACE = Pattern.compile("\\s+");

  /** The byte order marks of UTF-8 and UTF-16, and the zero bytes that pad ASCII in UTF-16. */
  private static final Pattern ENCODING =
      Pattern.compile("\\xEF\\xBB\\xBF|\\xFF\\xFE|\\xFE\\xFF|\\x00");

  /** A SEQUENCE that soon has an INTEGER, as keys, certificates and PKCS #12 files do. */
  private static final Pattern DER = Pattern.compile("(?s)\\x30.{1,12}\\x02");

  private final String name;
  private final List<Block> blocks = new ArrayList<>();

  private record Block(String label, String body) {
    byte[] decode() {
      return Base64.getDecoder().decode(WHITESPACE.matcher(body).replaceAll(""));
    }

    /** Why it cannot be parsed. Text copied from JSON keeps its escapes. */
    String defect(String otherwise) {
      return body.contains("\\n") ? "has \\n in place of line breaks" : otherwise;
    }

    /** PKCS #8 says so in the label, the older formats in a header line. */
    boolean isEncrypted() {
      return label.startsWith("ENCRYPTED") || body.contains("Proc-Type: 4,ENCRYPTED");
    }
  }

  /**
   * Splits a text from {@link #readText} into blocks. The name is for error messages.
   *
   * @throws PemException if the text is empty, truncated or of another format
   */
  public Pem(String name, String text) throws PemException {
    this.name = name;
    Matcher begin = BEGIN.matcher(text);
    int position = 0;
    while (begin.find(position)) {
      String label = begin.group(1);
      String endLine = "-----END " + label + "-----";
      int end = text.indexOf(endLine, begin.end());
      if (end < 0) {
        throw new PemException(name + " is truncated or damaged: END " + label + " is missing");
      }
      blocks.add(new Block(label, text.substring(begin.end(), end)));
      position = end + endLine.length();
    }
    if (blocks.isEmpty()) {
      refuseOtherFormat(text);
    }
  }

  private void refuseOtherFormat(String text) throws PemException {
    if (text.isBlank()) {
      throw new PemException(name + " is empty");
    }
    if (DER.matcher(text).lookingAt()) {
      throw new PemException(
          name
              + " is binary (DER or PKCS #12), not PEM: convert it with 'openssl x509 -inform DER',"
              + " 'openssl pkey -inform DER' or 'openssl pkcs12 -nodes'");
    }
    if (text.startsWith("\u00fe\u00ed\u00fe\u00ed")) {
      throw new PemException(
          name
              + " is a Java keystore, not PEM: convert it with 'keytool -importkeystore', then"
              + " 'openssl pkcs12 -nodes'");
    }
    // "-----BEGIN" as it appears in a Kubernetes secret or a kubeconfig.
    if (text.strip().startsWith("LS0tLS1CRUdJT")) {
      throw new PemException(name + " is PEM encoded in base64: decode it with 'base64 -d'");
    }
  }

  private PemException missing(String what) {
    String found = blocks.stream().map(Block::label).distinct().collect(Collectors.joining(", "));
    return new PemException(name + " has no " + what + (found.isEmpty() ? "" : ", only " + found));
  }

  /**
   * Reads a file.
   *
   * @throws PemException if it is missing, unreadable, truncated or too large
   */
  public static Pem read(Path file) throws PemException {
    return new Pem(file.toString(), readText(file, MAX_BYTES));
  }

  /**
   * Reads a file with credentials as ASCII text. It may be encoded as UTF-8 or UTF-16, or be a
   * concatenation of both. Any other byte becomes one character above 127.
   *
   * @throws PemException if it is missing, unreadable or too large
   */
  public static String readText(Path file, int maxBytes) throws PemException {
    byte[] content;
    // On Java 21, the file stream's own readNBytes fails for a pipe. The wrapper's does not.
    try (InputStream input = new DataInputStream(Files.newInputStream(file))) {
      content = input.readNBytes(maxBytes + 1);
    } catch (NoSuchFileException missing) {
      throw new PemException(file + " does not exist");
    } catch (AccessDeniedException denied) {
      throw new PemException(file + " cannot be read: permission denied");
    } catch (IOException unreadable) {
      throw new PemException(file + " cannot be read: " + unreadable.getMessage());
    }
    if (content.length > maxBytes) {
      throw new PemException(file + " is larger than the limit of " + (maxBytes >> 10) + " KiB");
    }
    return ENCODING.matcher(new String(content, StandardCharsets.ISO_8859_1)).replaceAll("");
  }

  /**
   * All certificates, in the order of the file.
   *
   * @throws PemException if there is none, or one is damaged
   */
  public List<X509Certificate> certificates() throws PemException {
    List<X509Certificate> certificates = new ArrayList<>();
    for (Block block : blocks) {
      if (block.label().endsWith("CERTIFICATE")) {
        certificates.add(certificate(block));
      }
    }
    if (certificates.isEmpty()) {
      throw missing("certificate (BEGIN CERTIFICATE)");
    }
    return List.copyOf(certificates);
  }

  private X509Certificate certificate(Block block) throws PemException {
    try {
      // Der refuses indefinite lengths, whose nesting Java would follow until the stack overflows.
      InputStream encoded = new ByteArrayInputStream(Der.parse(block.decode()).encoded());
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(encoded);
    } catch (CertificateException | RuntimeException malformed) {
      // Java's parsers also throw unchecked exceptions at malformed input.
      throw new PemException(
          name + " has a certificate that cannot be read: it " + block.defect("is damaged"));
    }
  }

  /**
   * The first private key: RSA, EC or EdDSA, as PKCS #8, PKCS #1 or SEC1.
   *
   * @throws PemException if there is none, or it is encrypted, damaged or of another kind
   */
  public PrivateKey privateKey() throws PemException {
    Block key =
        blocks.stream()
            .filter(block -> block.label().endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(() -> missing("private key (BEGIN PRIVATE KEY)"));
    if (key.isEncrypted()) {
      throw new PemException(
          name + " has an encrypted private key: decrypt it with 'openssl pkey -in FILE -out NEW'");
    }
    try {
      return Pkcs8.parse(asPkcs8(key));
    } catch (GeneralSecurityException | RuntimeException malformed) {
      throw new PemException(
          name
              + " has a private key that "
              + key.defect("is damaged, or not RSA, EdDSA or EC with a named curve"));
    }
  }

  /** Advice to append when a key does not match the first certificate; empty if there is none. */
  public static String adviceOnOrder(PrivateKey key, List<X509Certificate> chain) {
    return chain.stream().anyMatch(certificate -> isKeyOf(key, certificate))
        ? ": the key's certificate must come first in that file, before its CAs"
        : "";
  }

  /** Whether a private key belongs to a certificate. */
  public static boolean isKeyOf(PrivateKey key, X509Certificate certificate) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> key.getAlgorithm();
        };
    byte[] message = {1, 2, 3};
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(message);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(message);
      return signature.verify(signed);
    } catch (GeneralSecurityException otherAlgorithm) {
      return false;
    }
  }

  private byte[] asPkcs8(Block key) throws GeneralSecurityException, PemException {
    return switch (key.label()) {
      case "PRIVATE KEY" -> key.decode();
      case "RSA PRIVATE KEY" -> Pkcs8.wrapPkcs1(key.decode());
      case "EC PRIVATE KEY" -> Pkcs8.wrapSec1(key.decode());
      default ->
          throw new PemException(
              "%s has an unsupported key (BEGIN %s): use PKCS #8, PKCS #1 or SEC1"
                  .formatted(name, key.label()));
    };
  }
}
