package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.Security;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.pem.Pem;
import raftkv.pem.PemException;
import raftkv.raft.NodeId;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TlsFault;
import raftkv.tls.TlsFiles;

/** Here the library comes from Corretto's jar. {@code e2e/packages} tests how nodes load it. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class NativeCryptoTest {
  private static final String P256 = "ec -pkeyopt ec_paramgen_curve:P-256";
  private static final int MAX_STEPS = 100;
  private static final int BUFFER_BYTES = 1 << 16;

  private final Provider provider = new NativeCrypto(AmazonCorrettoCryptoProvider.INSTANCE);

  @TempDir Path directory;

  @AfterEach
  void restore() {
    Security.removeProvider(provider.getName());
    Security.removeProvider("FIPS");
    System.clearProperty(NativeCrypto.ENABLED);
  }

  @Test
  void aSourceBuildUsesJava() {
    assertThat(NativeCrypto.tryToInstall()).startsWith("Java, because the native library");
    assertThat(Security.getProvider(provider.getName())).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "no"})
  void itCanBeTurnedOff(String value) {
    System.setProperty(NativeCrypto.ENABLED, value);

    assertThat(NativeCrypto.tryToInstall()).endsWith("raftkv.nativeCrypto is not true");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void aProviderThatPrecedesJavasOwnIsLeftInCharge(int position) {
    Security.insertProviderAt(new Provider("FIPS", "1", "") {}, position);

    assertThat(NativeCrypto.tryToInstall()).endsWith("is customized");
  }

  @ParameterizedTest
  @CsvSource({"secp256r1, SHA256", "secp384r1, SHA384", "secp521r1, SHA512"})
  void signaturesOnNistCurvesAreNative(String curve, String hash) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    KeyPair keys = generator.generateKeyPair();
    Security.insertProviderAt(provider, 1);

    Signature signature = Signature.getInstance(hash + "withECDSA");
    signature.initSign(keys.getPrivate());

    assertThat(signature.getProvider()).isSameAs(provider);
    Signature java = Signature.getInstance(hash + "withECDSA", "SunEC");
    java.initVerify(keys.getPublic());
    assertThat(java.verify(signature.sign())).isTrue();
  }

  /** As TLS does, it works in place. The sizes surround that of the shared array. */
  @ParameterizedTest
  @ValueSource(
      ints = {0, 1, RecordCipher.RECORD_BYTES - 16, RecordCipher.RECORD_BYTES - 15, 200_000})
  void recordsEqualThoseOfJava(int length) throws GeneralSecurityException {
    byte[] plain = new byte[length];
    new Random(length).nextBytes(plain);
    byte[] sealed = cipher(Cipher.ENCRYPT_MODE).doFinal(plain);
    Security.insertProviderAt(provider, 1);
    assertThat(cipher(Cipher.ENCRYPT_MODE).getProvider()).isSameAs(provider);

    assertThat(inPlace(Cipher.ENCRYPT_MODE, plain)).isEqualTo(sealed);
    assertThat(inPlace(Cipher.DECRYPT_MODE, sealed)).isEqualTo(plain);
    ByteBuffer tooSmall = ByteBuffer.allocate(length + 15);
    assertThatThrownBy(() -> cipher(Cipher.ENCRYPT_MODE).doFinal(ByteBuffer.wrap(plain), tooSmall))
        .isInstanceOf(ShortBufferException.class);
    sealed[length / 2] ^= 1;
    assertThatThrownBy(() -> inPlace(Cipher.DECRYPT_MODE, sealed))
        .isInstanceOf(AEADBadTagException.class);
  }

  @Test
  void aConnectionKeepsNoCopyOfItsLargestRecord() throws GeneralSecurityException {
    byte[] sealed = cipher(Cipher.ENCRYPT_MODE).doFinal(new byte[16 << 10]);
    ByteBuffer record = ByteBuffer.allocateDirect(sealed.length);
    Security.insertProviderAt(provider, 1);
    List<Cipher> connections = new ArrayList<>();
    long before = liveBytes();

    while (connections.size() < 2_000) {
      connections.add(cipher(Cipher.DECRYPT_MODE));
      connections.getLast().doFinal(record.clear().put(sealed).flip().duplicate(), record);
    }

    assertThat((liveBytes() - before) / connections.size()).isLessThan(4 << 10);
  }

  private static long liveBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private static Cipher cipher(int mode) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(RecordCipher.ALGORITHM);
    cipher.init(
        mode, new SecretKeySpec(new byte[32], "AES"), new GCMParameterSpec(128, new byte[12]));
    cipher.updateAAD(new byte[] {23, 3, 3});
    return cipher;
  }

  private static byte[] inPlace(int mode, byte[] input) throws GeneralSecurityException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(5 + input.length + 16).put(5, input).position(5);
    byte[] output =
        new byte[cipher(mode).doFinal(buffer.duplicate().limit(5 + input.length), buffer)];
    buffer.get(5, output);
    return output;
  }

  /** Each kind of key is tried as a node's own, as a client's and as a CA's. Needs OpenSSL. */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    P256 + ", true",
    "ec -pkeyopt ec_paramgen_curve:P-384, true",
    "ec -pkeyopt ec_paramgen_curve:P-521, true",
    "rsa:2048, true",
    "rsa:2048 -pkeyopt rsa_keygen_pubexp:18446744073709551629, true",
    "ed25519, true",
    "ed448, true",
    "rsa:512, false",
    "ec -pkeyopt ec_paramgen_curve:secp256k1, false",
    "ec -pkeyopt ec_paramgen_curve:P-224, false",
    "ec -pkeyopt ec_paramgen_curve:brainpoolP256r1, false",
    P256 + " -pkeyopt ec_param_enc:explicit, false"
  })
  void theSameKeysAreAcceptedWithAndWithoutIt(String kind, boolean isAccepted) throws Exception {
    List<String> java = outcomes(kind);
    Security.insertProviderAt(provider, 1);

    assertThat(outcomes(kind)).isEqualTo(java);
    assertThat(java).allMatch(outcome -> outcome.equals("connected") == isAccepted);
  }

  /** Java caches certificates with the results of their checks, so these are new each time. */
  private List<String> outcomes(String kind) throws IOException, InterruptedException {
    issue("ca", P256, "");
    issue("usual", P256, "ca");
    issue("leaf", kind, "ca");
    issue("other-ca", kind, "");
    issue("below", P256, "other-ca");
    List<String> outcomes = new ArrayList<>();
    for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
      outcomes.add(connect(protocol, "leaf", "usual", "ca"));
      outcomes.add(connect(protocol, "usual", "leaf", "ca"));
      outcomes.add(connect(protocol, "below", "below", "other-ca"));
    }
    return outcomes;
  }

  private void issue(String name, String kind, String issuer)
      throws IOException, InterruptedException {
    String command =
        "openssl req -x509 -nodes -subj /CN=%s -keyout %1$s.key -out %1$s.crt -newkey %s"
            .formatted(name, kind);
    if (!issuer.isEmpty()) {
      command += " -CA %s.crt -CAkey %1$s.key".formatted(issuer);
      command += " -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE";
    }
    ProcessBuilder builder = new ProcessBuilder(List.of(command.split(" ", -1)));
    Process openssl = builder.directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(openssl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(openssl.waitFor()).as(output).isZero();
  }

  /** The node checks its files as at a start or a renewal. The client only parses its own. */
  private String connect(String protocol, String node, String client, String ca) {
    try {
      Path authority = directory.resolve(ca + ".crt");
      TlsFiles files =
          new TlsFiles(
              directory.resolve(node + ".crt"), directory.resolve(node + ".key"), authority);
      SSLEngine server = files.read(new NodeId(1), "localhost").context().createSSLEngine();
      server.setUseClientMode(false);
      server.setNeedClientAuth(true);
      NodeCertificate own =
          new NodeCertificate(
              Pem.read(directory.resolve(client + ".key")).privateKey(),
              Pem.read(directory.resolve(client + ".crt")).certificates(),
              Pem.read(authority).certificates(),
              null);
      SSLEngine caller = own.context().createSSLEngine();
      caller.setUseClientMode(true);
      caller.setEnabledProtocols(new String[] {protocol});
      return exchange(caller, server);
    } catch (TlsFault | PemException | SSLException refused) {
      return refused.toString();
    }
  }

  private static String exchange(SSLEngine caller, SSLEngine server) throws SSLException {
    ByteBuffer request = ByteBuffer.wrap("connected".getBytes(StandardCharsets.UTF_8));
    ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toServer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    ByteBuffer toCaller = ByteBuffer.allocateDirect(BUFFER_BYTES);
    for (int step = 0; step < MAX_STEPS && received.position() == 0; step++) {
      caller.wrap(request, toServer);
      receive(server, toServer, received);
      server.wrap(ByteBuffer.allocate(0), toCaller);
      receive(caller, toCaller, ByteBuffer.allocate(BUFFER_BYTES));
    }
    return StandardCharsets.UTF_8.decode(received.flip()).toString();
  }

  private static void receive(SSLEngine engine, ByteBuffer wire, ByteBuffer data)
      throws SSLException {
    engine.unwrap(wire.flip(), data);
    wire.compact();
    Stream.generate(engine::getDelegatedTask).takeWhile(it -> it != null).forEach(Runnable::run);
  }
}
