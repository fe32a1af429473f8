package raftkv.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads and writes keys and certificates in the text form that other programs use too. */
final class PemFiles {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");

  private static final String CERTIFICATE = "BEGIN CERTIFICATE";
  private static final List<String> KEY_KINDS = List.of("EC", "RSA", "EdDSA");
  private static final int LINE_CHARACTERS = 64;

  private PemFiles() {}

  /** Writes certificates, which everybody may read. */
  static void writeCertificates(Path file, List<X509Certificate> certificates) throws IOException {
    StringBuilder text = new StringBuilder();
    try {
      for (X509Certificate certificate : certificates) {
        text.append(block("CERTIFICATE", certificate.getEncoded()));
      }
    } catch (CertificateException unencodable) {
      throw new IOException(unencodable);
    }
    write(file, text.toString(), "rw-r--r--");
  }

  /** Writes a key, which only its owner may read, whatever the umask is. */
  static void writeKey(Path file, PrivateKey key) throws IOException {
    write(file, block("PRIVATE KEY", key.getEncoded()), "rw-------");
  }

  /** Replaces the file as a whole, so that nobody reads a part of it. */
  private static void write(Path file, String text, String mode) throws IOException {
    Path whole = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(whole);
    Files.createFile(
        whole, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(whole, text);
    Files.setPosixFilePermissions(whole, PosixFilePermissions.fromString(mode));
    Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static String block(String kind, byte[] content) {
    String body = Base64.getMimeEncoder(LINE_CHARACTERS, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + kind + "-----\n" + body + "\n-----END " + kind + "-----\n";
  }

  /** Reads all certificates of a file, at least one. */
  static List<X509Certificate> readCertificates(Path file) throws TlsFault {
    String text = KEY.matcher(readText(file)).replaceAll("");
    byte[] content = text.getBytes(StandardCharsets.UTF_8);
    if (!text.contains(CERTIFICATE)) {
      throw new TlsFault(file + " has no certificate (" + CERTIFICATE + ")");
    }
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(content))
          .stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (CertificateException malformed) {
      throw new TlsFault(file + " has a certificate that cannot be read: it is damaged");
    }
  }

  /** Reads the key of a file. */
  static PrivateKey readKey(Path file) throws TlsFault {
    Matcher block = KEY.matcher(readText(file));
    if (!block.find()) {
      throw new TlsFault(file + " has no private key in PKCS #8 form (BEGIN PRIVATE KEY)");
    }
    try {
      byte[] encoded = Base64.getMimeDecoder().decode(block.group(1));
      for (String kind : KEY_KINDS) {
        try {
          return KeyFactory.getInstance(kind).generatePrivate(new PKCS8EncodedKeySpec(encoded));
        } catch (InvalidKeySpecException otherKind) {
          // The next kind may fit.
        }
      }
    } catch (IllegalArgumentException | GeneralSecurityException malformed) {
      throw new TlsFault(file + " has a private key that cannot be read: it is damaged");
    }
    throw new TlsFault(file + " has a private key that is damaged, or neither EC, RSA nor EdDSA");
  }

  /**
   * Reads a file without byte-order marks and indentation. Java silently skips a certificate whose
   * first line has either.
   */
  private static String readText(Path file) throws TlsFault {
    return new String(read(file), StandardCharsets.UTF_8)
        .replace("\ufeff", "")
        .replace("----------", "-----\n-----") // files concatenated without a final newline
        .lines()
        .map(String::strip)
        .collect(Collectors.joining("\n"));
  }

  private static byte[] read(Path file) throws TlsFault {
    try {
      return Files.readAllBytes(file);
    } catch (NoSuchFileException missing) {
      throw new TlsFault(file + " does not exist");
    } catch (AccessDeniedException denied) {
      throw new TlsFault(file + " cannot be read: permission denied");
    } catch (IOException unreadable) {
      throw new TlsFault(file + " cannot be read: " + unreadable.getMessage());
    }
  }
}
