package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.admin.Tools;
import raftkv.errors.ExitCode;
import raftkv.identity.Identity;

/** Each certificate that the tool creates starts keytool, so most tests use the fixture's CA. */
@Tag("long")
final class CertToolTest {
  @TempDir Path temporary;

  private Path certs;

  private record Result(ExitCode code, String out, String err) {}

  @BeforeEach
  void copyTheFixture(@TempDir Path copy) throws IOException {
    certs = copy;
    for (String folder : List.of("authority", "node2", "client-web")) {
      Files.createDirectory(certs.resolve(folder));
      try (Stream<Path> files = Files.list(TestCertificates.directory().resolve(folder))) {
        for (Path file : files.toList()) {
          Files.copy(file, certs.resolve(folder).resolve(file.getFileName()));
        }
      }
    }
  }

  @Test
  void newClusterHasItsIdentitiesNamesAndPrivateKeys() throws Exception {
    certs = temporary.resolve("certs");
    assertThat(run(certs, "init", "--nodes", "1=localhost,2=kv2,2=10.0.0.2,3=[::1]:9001").code())
        .isEqualTo(ExitCode.CLEAN);
    run(certs, "client", "web");
    run(certs, "operator", "alice");

    assertEachHolderHasItsIdentityFromTheAuthority();
    assertNodeHasAllItsNames();
    assertOnlyTheOwnerReadsKeys();
  }

  private void assertEachHolderHasItsIdentityFromTheAuthority() throws Exception {
    PublicKey authority = certificate("authority/ca.crt").getPublicKey();
    for (String folder : List.of("node1", "node2", "node3", "client-web", "operator-alice")) {
      certificate(folder + "/tls.crt").verify(authority);
    }

    assertThat(Identity.of(certificate("node2/tls.crt"))).hasToString("raftkv://raftkv/node/2");
    assertThat(Identity.of(certificate("client-web/tls.crt")))
        .hasToString("raftkv://raftkv/client/web");
    assertThat(Identity.of(certificate("operator-alice/tls.crt")))
        .hasToString("raftkv://raftkv/operator/alice");
    assertThat(Identity.of(certificate("authority/ca.crt"))).isNull();
  }

  private void assertNodeHasAllItsNames() throws Exception {
    assertThat(names("node2/tls.crt"))
        .containsExactly(
            "raftkv://raftkv/node/2",
            "kv2",
            "10.0.0.2",
            "localhost",
            "127.0.0.1",
            "0:0:0:0:0:0:0:1");
  }

  private void assertOnlyTheOwnerReadsKeys() throws Exception {
    for (String file : List.of("authority/ca.key", "node1/tls.key", "client-web/tls.key")) {
      if (!OS.WINDOWS.isCurrentOs()) {
        assertThat(
                PosixFilePermissions.toString(Files.getPosixFilePermissions(certs.resolve(file))))
            .isEqualTo("rw-------");
      }
    }
    assertThat(certs.resolve("node1/ca.key")).doesNotExist();
  }

  @Test
  void renewedCertificateKeepsItsNamesAndHasAnotherKey() throws Exception {
    X509Certificate before = certificate("node2/tls.crt");
    List<String> names = names("node2/tls.crt");

    Result run = run(certs, "renew", "node2", "--days", "7");

    assertThat(run.code()).isEqualTo(ExitCode.CLEAN);
    X509Certificate after = certificate("node2/tls.crt");
    assertThat(names("node2/tls.crt")).isEqualTo(names);
    assertThat(after.getPublicKey()).isNotEqualTo(before.getPublicKey());
    assertThat(after.getNotAfter()).isBefore(before.getNotAfter());
    assertThat(run.out()).doesNotContain("warning");
  }

  @Test
  void renewalBeyondTheExpiryOfTheCaWarns() throws Exception {
    Instant soon = Instant.now().plus(Duration.ofDays(2));
    ExternalCa ca = ExternalCa.root(ExternalCa.Template.ca("old").until(soon));
    PemFiles.writeKey(certs.resolve("authority/ca.key"), ca.key());
    PemFiles.writeCertificates(certs.resolve("authority/ca.crt"), List.of(ca.certificate()));

    assertThat(run(certs, "renew", "node2").out()).contains("works only until its CA expires");
  }

  @Test
  void laterNodeGetsItsCertificateFromTheSameAuthority() throws Exception {
    Result run = run(certs, "node", "14=kv14:9001,14=10.0.0.14");

    assertThat(run.code()).isEqualTo(ExitCode.CLEAN);
    certificate("node14/tls.crt").verify(certificate("authority/ca.crt").getPublicKey());
    assertThat(names("node14/tls.crt"))
        .startsWith("raftkv://raftkv/node/14", "kv14", "10.0.0.14", "localhost");
  }

  @Test
  void noNodeIsAddedIfOneOfThemExists() {
    Result run = run(certs, "node", "15=kv15", "2=other");

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("node2 already exists");
    assertThat(certs.resolve("node15")).doesNotExist();
  }

  @Test
  void nothingIsReplacedWithoutBeingAsked() throws Exception {
    byte[] key = Files.readAllBytes(certs.resolve("authority/ca.key"));

    Result again = run(certs, "init", "--nodes", "1=a");
    Result client = run(certs, "client", "web");

    assertThat(again.code()).isEqualTo(ExitCode.USAGE);
    assertThat(again.err()).contains("authority already exists");
    assertThat(client.err()).contains("client-web already exists");
    assertThat(Files.readAllBytes(certs.resolve("authority/ca.key"))).isEqualTo(key);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "init                               | --nodes is required",
        "init --nodes kv1                   | 'kv1' in --nodes is not id=host",
        "init --nodes 0=kv1                 | '0' is not a node id",
        "init --nodes 256=kv1               | '256' is not a node id",
        "init --nodes 1=a/b                 | 'a/b' has an invalid host",
        "init --nodes 1=kv_1                | 'kv_1' cannot be in a certificate",
        "init --nodes 1=https://kv_1:9001   | 'kv_1' cannot be in a certificate",
        "init --nodes 1=10.0.0.256          | '10.0.0.256' cannot be in a certificate",
        "init --nodes 1=9001                | '9001' cannot be in a certificate",
        "init --nodes 1=a --cluster A_B     | 'A_B' is not a valid cluster name",
        "init --nodes 1=a --days 0          | --days 0 is not between",
        "init --nodes 1=a more              | unexpected arguments after 'init'",
        "init --nodes 1=a --colour red      | unknown option '--colour'",
        "init --node 1=a                    | did you mean --nodes?",
        "client                             | 'client' needs one name",
        "client web --cluster other         | apply only to 'init'",
        "node                               | 'node' needs an id and a host",
        "sign                               | expected a command",
      })
  void wrongWordsAreOneSentenceAndWriteNothing(String words, String sentence) {
    Path directory = temporary.resolve("certs");

    Result run = run(directory, words.strip().split(" +"));

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err().lines()).singleElement().asString().contains(sentence);
    assertThat(directory).doesNotExist();
  }

  @Test
  void withoutAnAuthorityNothingCanBeIssued() {
    Result run = run(temporary, "client", "web");

    assertThat(run.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(run.err()).contains("does not exist: run 'cert init' first");
  }

  @Test
  void nameOutsideOfTheDirectoryIsRefused() {
    Result run = run(certs, "client", "../web");

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("'../web' is not a valid name");
  }

  private static Result run(Path directory, String... words) {
    List<String> all = new ArrayList<>(List.of("cert"));
    all.addAll(List.of(words));
    all.addAll(List.of("--dir", directory.toString()));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        Tools.run(all.toArray(new String[0]), new PrintStream(out), new PrintStream(err));
    return new Result(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  private X509Certificate certificate(String file) throws TlsFault {
    return PemFiles.readCertificates(certs.resolve(file)).get(0);
  }

  private List<String> names(String file) throws Exception {
    return certificate(file).getSubjectAlternativeNames().stream()
        .map(name -> String.valueOf(name.get(1)))
        .toList();
  }
}
