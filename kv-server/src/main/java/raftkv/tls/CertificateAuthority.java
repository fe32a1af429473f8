package raftkv.tls;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import raftkv.identity.Identity;
import raftkv.os.OperatingSystem;

/**
 * Makes certificates for the holders of one or more clusters. The work is done by {@code keytool},
 * which is part of each Java runtime.
 */
final class CertificateAuthority {
  /**
   * The password of the file that is shared with {@code keytool}, which insists on one. It protects
   * nothing: the file is in a directory of this user alone, and only exists meanwhile.
   */
  private static final String PASSWORD = "meanwhile";

  private static final String SELF = "authority";
  private static final String ISSUED = "issued";
  private static final int AUTHORITY_DAYS = 3_650;
  private static final Pattern NUMBER = Pattern.compile("[0-9.]+|.*:.*");

  private final Credentials own;

  private CertificateAuthority(Credentials own) {
    this.own = own;
  }

  /** A key and its certificate. */
  record Credentials(PrivateKey key, X509Certificate certificate) {}

  /** Makes a new authority. */
  static CertificateAuthority create(String cluster) throws TlsFault {
    List<String> options =
        List.of(
            "-dname",
            "CN=raftkv authority of " + cluster,
            "-ext",
            "BasicConstraints:critical=ca:true,pathlen:0",
            "-ext",
            "KeyUsage:critical=keyCertSign,cRLSign");
    return new CertificateAuthority(
        inStore(store -> generate(store, SELF, AUTHORITY_DAYS, options)));
  }

  /** The authority with that key. */
  static CertificateAuthority of(Credentials own) {
    return new CertificateAuthority(own);
  }

  Credentials credentials() {
    return own;
  }

  /**
   * Makes a key and a certificate.
   *
   * @param hosts names and addresses by which clients reach a node; none for others
   */
  Credentials issue(Identity identity, List<String> hosts, int days) throws TlsFault {
    boolean node = identity.role() == Identity.Role.NODE;
    List<String> names = new ArrayList<>(List.of("uri:" + identity));
    for (String host : hosts) {
      names.add((NUMBER.matcher(host).matches() ? "ip:" : "dns:") + host);
    }
    List<String> options =
        List.of(
            "-signer",
            SELF,
            "-dname",
            "CN=" + identity.role().word() + " " + identity.name(),
            "-ext",
            "KeyUsage:critical=digitalSignature",
            "-ext",
            "ExtendedKeyUsage=" + (node ? "serverAuth,clientAuth" : "clientAuth"),
            "-ext",
            "SubjectAlternativeName=" + String.join(",", names));
    return inStore(store -> {
      save(store);
      return generate(store, ISSUED, days, options);
    });
  }

  /** Something that is done with a key store. */
  private interface StoreWork {
    Credentials in(Path store) throws IOException, GeneralSecurityException, TlsFault;
  }

  /** Does the work with a file that does not exist yet, and deletes it afterwards. */
  private static Credentials inStore(StoreWork work) throws TlsFault {
    try {
      // Java creates it for this user alone.
      Path directory = Files.createTempDirectory("kv-cert");
      Path store = directory.resolve("store.p12");
      try {
        return work.in(store);
      } finally {
        Files.deleteIfExists(store);
        Files.deleteIfExists(directory);
      }
    } catch (IOException | GeneralSecurityException failed) {
      throw new TlsFault("cannot create a certificate: " + failed);
    }
  }

  private void save(Path store) throws IOException, GeneralSecurityException {
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    keys.setKeyEntry(
        SELF, own.key(), PASSWORD.toCharArray(), new Certificate[] {own.certificate()});
    try (OutputStream file = Files.newOutputStream(store)) {
      keys.store(file, PASSWORD.toCharArray());
    }
  }

  private static Credentials generate(Path store, String alias, int days, List<String> options)
      throws IOException, GeneralSecurityException, TlsFault {
    List<String> command =
        new ArrayList<>(List.of("-genkeypair", "-alias", alias, "-keyalg", "EC"));
    command.addAll(List.of("-groupname", "secp256r1", "-sigalg", "SHA256withECDSA"));
    // Valid since an hour ago, because the clocks of other machines may be behind.
    command.addAll(List.of("-startdate", "-1H", "-validity", "" + days));
    command.addAll(List.of("-keystore", store.toString(), "-storetype", "PKCS12"));
    command.addAll(List.of("-storepass", PASSWORD));
    command.addAll(options);
    keytool(command);
    KeyStore keys = KeyStore.getInstance("PKCS12");
    try (InputStream file = Files.newInputStream(store)) {
      keys.load(file, PASSWORD.toCharArray());
    }
    return new Credentials(
        (PrivateKey) keys.getKey(alias, PASSWORD.toCharArray()),
        (X509Certificate) keys.getCertificate(alias));
  }

  private static void keytool(List<String> arguments) throws IOException, TlsFault {
    Path program = OperatingSystem.javaTool("keytool");
    if (!Files.isExecutable(program)) {
      throw new TlsFault(
          program + " is missing: set JAVA_HOME to a Java installation that includes keytool");
    }
    List<String> command = new ArrayList<>(List.of(program.toString()));
    // A short-lived Java starts fastest with these.
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    command.addAll(arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    try {
      if (process.waitFor() != 0) {
        throw new TlsFault("keytool failed: " + said.strip().replaceAll("\\s*\\R\\s*", " "));
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new TlsFault("interrupted while waiting for keytool");
    }
  }
}
