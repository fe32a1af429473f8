package raftkv.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import raftkv.os.OperatingSystem;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/** Reads and writes keys and certificates in the text form that other programs use too. */
final class PemFiles {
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
    Files.createFile(whole, OperatingSystem.privateFile());
    Files.writeString(whole, text);
    OperatingSystem.setMode(whole, mode);
    Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static String block(String kind, byte[] content) {
    String body = Base64.getMimeEncoder(LINE_CHARACTERS, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + kind + "-----\n" + body + "\n-----END " + kind + "-----\n";
  }

  /** Reads all certificates of a file, at least one. */
  static List<X509Certificate> readCertificates(Path file) throws TlsFault {
    try {
      return Pem.read(file).certificates();
    } catch (PemException unusable) {
      throw new TlsFault(unusable.sentence());
    }
  }

  /** Reads the key of a file. */
  static PrivateKey readKey(Path file) throws TlsFault {
    try {
      return Pem.read(file).privateKey();
    } catch (PemException unusable) {
      throw new TlsFault(unusable.sentence());
    }
  }
}
