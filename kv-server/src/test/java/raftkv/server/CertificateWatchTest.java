package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.raft.NodeId;
import raftkv.tls.ExternalCa;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TestCertificates;
import raftkv.tls.TlsFiles;

final class CertificateWatchTest {
  private static final Path CERTS = TestCertificates.directory();
  private static final NodeId TWO = new NodeId(2);

  @TempDir Path folder;

  private final List<NodeCertificate> renewed = new ArrayList<>();
  private CertificateWatch.Source source;
  private CertificateWatch watch;

  @BeforeEach
  void startWithACertificate() throws Exception {
    copy("node2", "tls.crt", "tls.key");
    Files.writeString(
        folder.resolve("ca.crt"),
        Files.readString(CERTS.resolve("node2/ca.crt"))
            + Files.readString(CERTS.resolve("rogue/node2/ca.crt")));
    TlsFiles files =
        new TlsFiles(
            folder.resolve("tls.crt"), folder.resolve("tls.key"), folder.resolve("ca.crt"));
    source = () -> files.read(TWO, "kv2");
    watch = new CertificateWatch(source, source.read(), renewed::add, () -> 0);
  }

  @Test
  void sameFilesChangeNothing() {
    watch.check();

    assertThat(renewed).isEmpty();
  }

  @Test
  void newCertificateIsUsedOnceItFitsItsKey() throws Exception {
    copy("rogue/node2", "tls.crt");
    watch.check();
    assertThat(renewed).isEmpty();

    copy("rogue/node2", "tls.key");
    watch.check();
    watch.check();

    assertThat(renewed).hasSize(1);
    assertThat(renewed.get(0).identity()).hasToString("raftkv://raftkv/node/2");
  }

  @Test
  void externalCertificateIsRenewedButNeverChangesTheMode() throws Exception {
    ExternalCa ca = ExternalCa.root("root");
    ca.issue("CN=first", ExternalCa.Usage.BOTH, "dns:kv2").write(folder);
    watch.check();
    assertThat(renewed).isEmpty();

    watch = new CertificateWatch(source, source.read(), renewed::add, () -> 0);
    ca.issue("CN=elsewhere", ExternalCa.Usage.BOTH, "dns:kv3").write(folder);
    watch.check();
    ExternalCa.Issued next = ca.issue("CN=next", ExternalCa.Usage.BOTH, "dns:kv2");
    next.write(folder);
    watch.check();

    assertThat(renewed).singleElement().returns(next.chain(), NodeCertificate::chain);
  }

  private void copy(String from, String... names) throws Exception {
    for (String name : names) {
      Files.copy(
          CERTS.resolve(from).resolve(name),
          folder.resolve(name),
          StandardCopyOption.REPLACE_EXISTING);
    }
  }
}
