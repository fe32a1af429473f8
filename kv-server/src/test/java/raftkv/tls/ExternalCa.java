package raftkv.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/** Somebody else's CA. It encodes certificates itself, since keytool takes a second for each. */
public final class ExternalCa {
  private static final int SEQUENCE = 0x30;
  private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");

  private final KeyPair keys;
  private final List<X509Certificate> chain = new ArrayList<>();
  private final X500Principal name;

  /** The extended key usages of a certificate. */
  public enum Usage {
    SERVER("06082b06010505070301"),
    CLIENT("06082b06010505070302"),
    BOTH("06082b0601050507030106082b06010505070302");

    private final String identifiers;

    Usage(String identifiers) {
      this.identifiers = identifiers;
    }
  }

  /** A key and its chain, without the root. */
  public record Issued(PrivateKey key, List<X509Certificate> chain, X509Certificate root) {
    public X509Certificate leaf() {
      return chain.get(0);
    }

    public NodeCertificate asNode() {
      return new NodeCertificate(key, chain, List.of(root), null);
    }

    /** Writes the three files into a directory. */
    public TlsFiles write(Path directory) {
      TlsFiles files =
          new TlsFiles(
              directory.resolve("tls.crt"),
              directory.resolve("tls.key"),
              directory.resolve("ca.crt"));
      try {
        Files.createDirectories(directory);
        PemFiles.writeCertificates(files.certificate(), chain);
        PemFiles.writeKey(files.key(), key);
        PemFiles.writeCertificates(files.authorities(), List.of(root));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return files;
    }
  }

  private ExternalCa(String name) {
    this.keys = newKeys("EC");
    this.name = new X500Principal("CN=" + name);
  }

  public static ExternalCa root(String name) {
    ExternalCa root = new ExternalCa(name);
    root.chain.add(root.signCa(root));
    return root;
  }

  public ExternalCa intermediate(String intermediateName) {
    ExternalCa intermediate = new ExternalCa(intermediateName);
    intermediate.chain.add(signCa(intermediate));
    intermediate.chain.addAll(chain);
    return intermediate;
  }

  private X509Certificate signCa(ExternalCa ca) {
    return sign(ca.name, ca.keys, extension("551d13", hex("30030101ff")));
  }

  /** Issues a certificate with alternative names such as dns:kv1, ip:10.0.0.1 or uri:a://b. */
  public Issued issue(String subject, Usage usage, String... names) {
    return issue(newKeys("EC"), subject, usage, names);
  }

  Issued issue(KeyPair holder, String subject, Usage usage, String... names) {
    ByteArrayOutputStream extensions = new ByteArrayOutputStream();
    extensions.writeBytes(extension("551d25", der(SEQUENCE, hex(usage.identifiers))));
    if (names.length > 0) {
      byte[][] encoded = List.of(names).stream().map(ExternalCa::name).toArray(byte[][]::new);
      extensions.writeBytes(extension("551d11", der(SEQUENCE, encoded)));
    }
    List<X509Certificate> issued = new ArrayList<>(chain.subList(0, chain.size() - 1));
    issued.add(0, sign(new X500Principal(subject), holder, extensions.toByteArray()));
    return new Issued(holder.getPrivate(), issued, chain.get(chain.size() - 1));
  }

  private static byte[] name(String typed) {
    String[] parts = typed.split(":", 2);
    try {
      return switch (parts[0]) {
        case "dns" -> der(0x82, ascii(parts[1]));
        case "uri" -> der(0x86, ascii(parts[1]));
        default -> der(0x87, InetAddress.getByName(parts[1]).getAddress());
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private X509Certificate sign(X500Principal subject, KeyPair holder, byte[] extensions) {
    byte[] signed =
        der(
            SEQUENCE,
            hex("a003020102020101"), // version 3, serial number 1
            ECDSA_WITH_SHA256,
            name.getEncoded(),
            der(SEQUENCE, der(0x17, ascii("200101000000Z")), der(0x18, ascii("29990101000000Z"))),
            subject.getEncoded(),
            holder.getPublic().getEncoded(),
            der(0xa3, der(SEQUENCE, extensions)));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(keys.getPrivate());
      signature.update(signed);
      byte[] encoded =
          der(SEQUENCE, signed, ECDSA_WITH_SHA256, der(0x03, new byte[1], signature.sign()));
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private static byte[] extension(String identifier, byte[] value) {
    return der(SEQUENCE, der(0x06, hex(identifier)), der(0x04, value));
  }

  static KeyPair newKeys(String algorithm) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(algorithm.equals("RSA") ? 2048 : algorithm.equals("EC") ? 256 : 255);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  /** Encodes a DER element of less than 64 KiB. */
  static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    List.of(parts).forEach(content::writeBytes);
    int size = content.size();
    String length = size < 0x80 ? "%02x" : size < 0x100 ? "81%02x" : "82%04x";
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    element.writeBytes(hex(length.formatted(size)));
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }

  static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
