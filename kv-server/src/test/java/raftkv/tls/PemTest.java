package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.tls.ExternalCa.der;
import static raftkv.tls.ExternalCa.hex;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import raftkv.pem.Pem;
import raftkv.pem.PemException;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Usage;

/** The PEM reader of module proto, tested here because {@link ExternalCa} is here. */
final class PemTest {
  private static final byte[] P256 = hex("06082a8648ce3d030107");
  private static final ExternalCa CA = ExternalCa.root("root").intermediate("intermediate");
  private static final Issued EC = CA.issue("CN=ec", Usage.CLIENT, "dns:kv1");
  private static final Issued RSA = CA.issue(ExternalCa.newKeys("RSA"), "CN=rsa", Usage.CLIENT);

  @TempDir Path directory;

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no mkfifo")
  void readsAPipe() throws Exception {
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    String text = block("CERTIFICATE", EC.leaf().getEncoded());
    new Thread(new FutureTask<>(() -> Files.writeString(pipe, text))).start();

    assertThat(Pem.read(pipe).certificates()).containsExactly(EC.leaf());
  }

  @Test
  void readsPkcs1() throws Exception {
    Pem pem = read(block("RSA PRIVATE KEY", pkcs1()));

    assertThat(pem.privateKey().getEncoded()).isEqualTo(RSA.key().getEncoded());
    assertThat(Pem.isKeyOf(pem.privateKey(), RSA.leaf())).isTrue();
    assertThat(Pem.isKeyOf(pem.privateKey(), EC.leaf())).isFalse();
  }

  @Test
  void readsSec1AfterItsParametersAndBetweenItsChain() throws Exception {
    Pem pem =
        read(
            "Bag Attributes\n"
                + block("CERTIFICATE", EC.leaf().getEncoded())
                + block("EC PARAMETERS", P256)
                + block("EC PRIVATE KEY", sec1(der(0xa0, P256)))
                + block("CERTIFICATE", EC.chain().get(1).getEncoded()));

    assertThat(pem.certificates()).isEqualTo(EC.chain());
    assertThat(Pem.isKeyOf(pem.privateKey(), EC.leaf())).isTrue();
    assertThat(Pem.isKeyOf(pem.privateKey(), EC.root())).isFalse();
  }

  @Test
  void readsPkcs8OfEachAlgorithm() throws Exception {
    KeyPair edwards = ExternalCa.newKeys("Ed25519");
    for (Issued issued : List.of(EC, RSA, CA.issue(edwards, "CN=ed", Usage.CLIENT))) {
      Pem pem = read(block("PRIVATE KEY", issued.key().getEncoded()));

      assertThat(Pem.isKeyOf(pem.privateKey(), issued.leaf())).isTrue();
    }
  }

  @Test
  void unusableKeysAreExplained() {
    String legacy =
        block("RSA PRIVATE KEY", new byte[32])
            .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n");

    assertKeyRefused(legacy, "has an encrypted private key");
    assertKeyRefused(block("ENCRYPTED PRIVATE KEY", new byte[32]), "has an encrypted private key");
    assertKeyRefused(block("OPENSSH PRIVATE KEY", new byte[32]), "unsupported key (BEGIN OPENSSH");
    assertKeyRefused(block("EC PRIVATE KEY", sec1(new byte[0])), "EC with a named curve");
    assertKeyRefused(block("EC PARAMETERS", P256), "has no private key");
    assertKeyRefused(block("RSA PRIVATE KEY", pkcs1()).substring(0, 200), "is truncated");
  }

  /** Windows PowerShell writes UTF-16, even when it appends to an ASCII file. */
  @Test
  void readsUtf16() throws Exception {
    String leaf = block("CERTIFICATE", EC.leaf().getEncoded());
    String rest =
        block("CERTIFICATE", EC.chain().get(1).getEncoded())
            + block("PRIVATE KEY", EC.key().getEncoded());
    for (String encoding : List.of("UTF-16", "UTF-16LE", "x-UTF-16LE-BOM")) {
      for (String ofLeaf : List.of(encoding, "US-ASCII")) {
        Files.write(file(), leaf.getBytes(Charset.forName(ofLeaf)));
        Pem pem =
            Pem.read(
                Files.write(
                    file(), rest.getBytes(Charset.forName(encoding)), StandardOpenOption.APPEND));

        assertThat(pem.certificates()).isEqualTo(EC.chain());
        assertThat(pem.privateKey()).isEqualTo(EC.key());
      }
    }
  }

  @Test
  void otherFormatsAreNamed() throws Exception {
    String pem = block("CERTIFICATE", EC.leaf().getEncoded());

    assertNamed(EC.leaf().getEncoded(), "is binary (DER or PKCS #12)");
    assertNamed(EC.key().getEncoded(), "is binary (DER or PKCS #12)");
    assertNamed(keyStore("PKCS12"), "is binary (DER or PKCS #12)");
    assertNamed(keyStore("JKS"), "is a Java keystore");
    assertNamed(Base64.getEncoder().encode(ascii(pem)), "base64 -d");
    assertNamed(ascii(block("CERTIFICATE REQUEST", P256)), "only CERTIFICATE REQUEST");
    assertNamed(new byte[0], "is empty");
    assertThatThrownBy(() -> read(pem.replace("\n", "\\n")).certificates())
        .hasMessageContaining("\\n in place of line breaks");
  }

  private static byte[] keyStore(String type) throws Exception {
    KeyStore store = KeyStore.getInstance(type);
    store.load(null, null);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    store.store(bytes, "password".toCharArray());
    return bytes.toByteArray();
  }

  private void assertNamed(byte[] content, String words) throws IOException {
    Files.write(file(), content);
    assertThatThrownBy(() -> Pem.read(file()).certificates()).hasMessageContaining(words);
    assertThatThrownBy(() -> Pem.read(file()).privateKey()).hasMessageContaining(words);
  }

  @Test
  void damagedCertificateIsNotSkipped() throws Exception {
    String intact = block("CERTIFICATE", EC.leaf().getEncoded());
    Pem nested = read(intact + block("CERTIFICATE", hex("3080".repeat(100_000))));

    assertThatThrownBy(nested::certificates).hasMessageContaining("it is damaged");
    assertThatThrownBy(() -> read(intact.substring(0, 100) + intact).certificates())
        .hasMessageContaining("it is damaged");
  }

  @Test
  void sizeIsBounded() throws Exception {
    String certificate = block("CERTIFICATE", EC.leaf().getEncoded());
    String largest = certificate + "\n".repeat(Pem.MAX_BYTES - certificate.length());

    assertThat(read(largest).certificates()).hasSize(1);
    assertThatThrownBy(() -> read(largest + "\n")).hasMessageContaining("limit of 1024 KiB");
  }

  /** Mutates the DER inside valid armor, and the text itself. Nothing else may be thrown. */
  @Test
  void mutatedFilesAreReadOrRefused() throws Exception {
    List<String> labels =
        List.of("RSA PRIVATE KEY", "EC PRIVATE KEY", "PRIVATE KEY", "CERTIFICATE");
    List<byte[]> contents =
        List.of(pkcs1(), sec1(der(0xa0, P256)), EC.key().getEncoded(), EC.leaf().getEncoded());
    Random random = new Random(70);
    int rounds = 2_000;
    int refused = 0;
    for (int round = 0; round < rounds; round++) {
      String label = labels.get(round % labels.size());
      byte[] content = contents.get(round % labels.size());
      byte[] text =
          random.nextInt(4) == 0
              ? mutate(ascii(block(label, content)), random)
              : ascii(block(label, mutate(content, random)));
      try {
        Pem pem = Pem.read(Files.write(file(), text));
        assertThat(label.endsWith("KEY") ? pem.privateKey() : pem.certificates().get(0))
            .isNotNull();
      } catch (PemException expected) {
        assertThat(expected.sentence()).startsWith(file().toString()).doesNotContain("\n");
        refused++;
      }
    }
    assertThat(refused).isBetween(rounds / 10, rounds * 19 / 20);
  }

  private static byte[] mutate(byte[] original, Random random) {
    int length = random.nextInt(8) == 0 ? 1 + random.nextInt(original.length + 8) : original.length;
    byte[] mutated = Arrays.copyOf(original, length);
    byte[] lengthsAndTags = hex("0001308081828384a0ff");
    for (int changes = 1 + random.nextInt(2); changes > 0; changes--) {
      // Most of the structure is at the beginning.
      int at = random.nextInt(random.nextBoolean() ? Math.min(length, 40) : length);
      mutated[at] =
          random.nextBoolean()
              ? lengthsAndTags[random.nextInt(lengthsAndTags.length)]
              : (byte) random.nextInt(256);
    }
    return mutated;
  }

  private static byte[] pkcs1() {
    RSAPrivateCrtKey key = (RSAPrivateCrtKey) RSA.key();
    return der(
        0x30,
        Stream.of(
                BigInteger.ZERO,
                key.getModulus(),
                key.getPublicExponent(),
                key.getPrivateExponent(),
                key.getPrimeP(),
                key.getPrimeQ(),
                key.getPrimeExponentP(),
                key.getPrimeExponentQ(),
                key.getCrtCoefficient())
            .map(number -> der(0x02, number.toByteArray()))
            .toArray(byte[][]::new));
  }

  private static byte[] sec1(byte[] curve) {
    BigInteger secret = ((ECPrivateKey) EC.key()).getS();
    return der(0x30, hex("020101"), der(0x04, hex("%064x".formatted(secret))), curve);
  }

  private void assertKeyRefused(String text, String words) {
    assertThatThrownBy(() -> read(text).privateKey())
        .isInstanceOf(PemException.class)
        .hasMessageStartingWith(file().toString())
        .hasMessageContaining(words);
  }

  private Pem read(String text) throws IOException, PemException {
    return Pem.read(Files.writeString(file(), text));
  }

  private Path file() {
    return directory.resolve("file.pem");
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static String block(String label, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(content), label);
  }
}
