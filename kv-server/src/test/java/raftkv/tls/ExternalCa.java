package raftkv.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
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
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** A CA for tests. It encodes certificates itself, since keytool takes a second for each. */
public final class ExternalCa {
  private static final int SEQUENCE = 0x30;
  private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");

  private static final AtomicLong SERIAL_NUMBERS = new AtomicLong();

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

  /** The contents of a certificate. Names look like dns:kv1, ip:10.0.0.1 or uri:a://b. */
  public static final class Template {
    private final X500Principal subject;
    private final Map<String, byte[]> extensions = new LinkedHashMap<>();
    private Instant from = Instant.parse("2020-01-01T00:00:00Z");
    private Instant until = Instant.parse("2999-01-01T00:00:00Z");

    /** Without any extension, the certificate has version 1. */
    Template(String subject) {
      this.subject = new X500Principal(subject);
    }

    public static Template ca(String name) {
      return new Template("CN=" + name).extension("551d13", true, hex("30030101ff"));
    }

    public static Template leaf(String subject, Usage usage, String... names) {
      return new Template(subject).usage(usage).names(names);
    }

    public Template from(Instant notBefore) {
      from = notBefore;
      return this;
    }

    public Template until(Instant notAfter) {
      until = notAfter;
      return this;
    }

    public Template usage(Usage usage) {
      return extension("551d25", false, der(SEQUENCE, hex(usage.identifiers)));
    }

    Template names(String... names) {
      byte[][] encoded = Stream.of(names).map(ExternalCa::name).toArray(byte[][]::new);
      return names.length == 0 ? this : extension("551d11", false, der(SEQUENCE, encoded));
    }

    /** Allows only one key usage: 0 is digitalSignature, 2 keyEncipherment, 5 keyCertSign. */
    Template keyUsage(int bit) {
      return extension(
          "551d0f", true, der(0x03, new byte[] {(byte) (7 - bit), (byte) (128 >> bit)}));
    }

    Template pathLength(int intermediates) {
      return extension("551d13", true, hex("30060101ff0201%02x".formatted(intermediates)));
    }

    /** Adds one name constraint. A network is ip:ADDRESS/MASK. */
    Template constraint(boolean isPermitted, boolean isCritical, String name) {
      byte[] subtrees = der(isPermitted ? 0xa0 : 0xa1, der(SEQUENCE, name(name)));
      return extension("551d1e", isCritical, der(SEQUENCE, subtrees));
    }

    Template extension(String identifier, boolean isCritical, byte[] value) {
      byte[] critical = hex(isCritical ? "0101ff" : "");
      extensions.put(
          identifier, der(SEQUENCE, der(0x06, hex(identifier)), critical, der(0x04, value)));
      return this;
    }
  }

  private ExternalCa(Template template, KeyPair keys, @Nullable ExternalCa issuer) {
    this.keys = keys;
    this.name = template.subject;
    chain.add((issuer == null ? this : issuer).sign(template, keys));
    chain.addAll(issuer == null ? List.of() : issuer.chain);
  }

  public static ExternalCa root(String name) {
    return root(Template.ca(name));
  }

  public static ExternalCa root(Template template) {
    return new ExternalCa(template, newKeys("EC"), null);
  }

  public ExternalCa intermediate(String intermediateName) {
    return intermediate(Template.ca(intermediateName));
  }

  public ExternalCa intermediate(Template template) {
    return new ExternalCa(template, newKeys("EC"), this);
  }

  /** Another certificate for the key of a CA: a renewal, or a cross-signature. */
  X509Certificate certify(ExternalCa ca, Template template) {
    return sign(template, ca.keys);
  }

  X509Certificate certificate() {
    return chain.get(0);
  }

  PrivateKey key() {
    return keys.getPrivate();
  }

  public Issued issue(String subject, Usage usage, String... names) {
    return issue(Template.leaf(subject, usage, names));
  }

  public Issued issue(Template template) {
    return issue(newKeys("EC"), template);
  }

  Issued issue(KeyPair holder, String subject, Usage usage) {
    return issue(holder, Template.leaf(subject, usage));
  }

  private Issued issue(KeyPair holder, Template template) {
    List<X509Certificate> issued = new ArrayList<>(chain.subList(0, chain.size() - 1));
    issued.add(0, sign(template, holder));
    return new Issued(holder.getPrivate(), issued, chain.getLast());
  }

  private static byte[] name(String typed) {
    String[] parts = typed.split(":", 2);
    return switch (parts[0]) {
      case "email" -> der(0x81, ascii(parts[1]));
      case "dns" -> der(0x82, ascii(parts[1]));
      case "dn" -> der(0xa4, new X500Principal(parts[1]).getEncoded());
      case "uri" -> der(0x86, ascii(parts[1]));
      default ->
          der(0x87, Stream.of(parts[1].split("/")).map(ExternalCa::address).toArray(byte[][]::new));
    };
  }

  private static byte[] address(String literal) {
    try {
      return InetAddress.getByName(literal).getAddress();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] time(Instant instant) {
    String digits = instant.truncatedTo(ChronoUnit.SECONDS).toString().replaceAll("[-:T]", "");
    // RFC 5280 requires two-digit years until 2049.
    return digits.compareTo("2050") < 0
        ? der(0x17, ascii(digits.substring(2)))
        : der(0x18, ascii(digits));
  }

  private X509Certificate sign(Template template, KeyPair holder) {
    byte[][] extensions = template.extensions.values().toArray(new byte[0][]);
    byte[] signed =
        der(
            SEQUENCE,
            hex(extensions.length == 0 ? "" : "a003020102"), // version 1 or 3
            der(0x02, BigInteger.valueOf(SERIAL_NUMBERS.incrementAndGet()).toByteArray()),
            ECDSA_WITH_SHA256,
            name.getEncoded(),
            der(SEQUENCE, time(template.from), time(template.until)),
            template.subject.getEncoded(),
            holder.getPublic().getEncoded(),
            extensions.length == 0 ? new byte[0] : der(0xa3, der(SEQUENCE, extensions)));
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
