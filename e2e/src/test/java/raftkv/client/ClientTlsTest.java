package raftkv.client;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Template;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.TlsFiles;

final class ClientTlsTest {
  private static final ExternalCa CA = ExternalCa.root("root");

  private final Issued old = CA.issue("CN=old", Usage.CLIENT);
  private final Issued renewed = CA.issue("CN=renewed", Usage.CLIENT);

  @TempDir Path directory;
  private TlsFiles files;
  private TlsConfig config;
  private ClientTls tls;

  @BeforeEach
  void read() {
    files = old.write(directory);
    readWith(files.key());
  }

  private void readWith(Path key) {
    config = TlsConfig.of(files.authorities(), files.certificate(), key);
    tls = ClientTls.read(config);
  }

  private ClientTls later() {
    tls = tls.renewed(config);
    return tls;
  }

  private void replace(Path file, Issued issued) throws IOException {
    Path staged = Files.createTempDirectory(directory, "staged");
    issued.write(staged);
    Files.move(staged.resolve(file.getFileName()), file, REPLACE_EXISTING);
  }

  @Test
  void aNewCertificateIsUsedOnceItsKeyHasArrived() throws IOException {
    replace(files.certificate(), renewed);
    ClientTls halfway = later();
    assertThat(halfway.chain()).isEqualTo(old.chain());
    assertThat(halfway.reloadNote()).contains("does not match");

    replace(files.key(), renewed);
    assertThat(later().chain()).isEqualTo(renewed.chain());
    assertThat(later().reloadNote()).isEmpty();
  }

  @Test
  void theNoteEndsWhenAFailedRenewalIsUndone() throws IOException {
    replace(files.certificate(), renewed);
    assertThat(later().toString()).doesNotContain("PRIVATE KEY");

    replace(files.certificate(), old);

    assertThat(later().reloadNote()).isEmpty();
  }

  @Test
  void filesAreParsedOnlyIfTheyHaveChanged() throws IOException {
    ClientTls first = later();
    assertThat(later()).isSameAs(first);

    replace(files.authorities(), ExternalCa.root("next").issue("CN=any", Usage.CLIENT));
    assertThat(later().context()).isNotSameAs(first.context());
  }

  @Test
  void aCertificateThatIsNotValidYetDoesNotReplaceAValidOne() throws IOException {
    Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
    Issued early = CA.issue(Template.leaf("CN=early", Usage.CLIENT).from(tomorrow));
    replace(files.certificate(), early);
    replace(files.key(), early);

    assertThat(later().chain()).isEqualTo(old.chain());
  }

  /** Opening the pipe again would block forever. */
  @Test
  @DisabledOnOs(OS.WINDOWS)
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aPipeAndADeletedFileKeepTheirTextsWhileAnotherFileChanges() throws Exception {
    assertThat(shell("mkfifo pipe").waitFor()).isZero();
    shell("cat tls.key >pipe");
    readWith(directory.resolve("pipe"));
    ClientTls first = later();
    Files.delete(files.certificate());
    replace(files.authorities(), ExternalCa.root("next").issue("CN=any", Usage.CLIENT));

    assertThat(later().context()).isNotSameAs(first.context());
    assertThat(later().chain()).isEqualTo(old.chain());
  }

  private Process shell(String line) throws IOException {
    return new ProcessBuilder("sh", "-c", line).directory(directory.toFile()).start();
  }
}
