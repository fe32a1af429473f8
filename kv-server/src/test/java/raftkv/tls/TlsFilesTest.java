package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.NodeId;

final class TlsFilesTest {
  private static final Path CERTS = TestCertificates.directory();

  @TempDir Path temporary;

  @Test
  void filesThatFitAreRead() throws TlsFault {
    NodeCertificate read =
        files("node1/tls.crt", "node1/tls.key", "node1/ca.crt").read(node(1), "any");

    assertThat(read.identity()).hasToString("raftkv://raftkv/node/1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "node1/tls.crt      | node3/tls.key      | node1/ca.crt       | does not match the"
            + " certificate",
        "node1/tls.crt      | node1/none         | node1/ca.crt       | does not exist",
        "node1/tls.crt      | node1/tls.crt      | node1/ca.crt       | has no private key",
        "node1/tls.key      | node1/tls.key      | node1/ca.crt       | has no certificate",
        "node3/tls.crt      | node3/tls.key      | node1/ca.crt       | belongs to node 3, not to"
            + " 1",
        "client-web/tls.crt | client-web/tls.key | node1/ca.crt       | is not a node's"
            + " certificate",
        "node1/tls.crt      | node1/tls.key      | rogue/node2/ca.crt | is not signed by a CA in",
      },
      quoteCharacter = '"')
  void filesThatDoNotFitAreRefusedInOneSentence(
      String certificate, String key, String authority, String sentence) {
    assertThat(refusal(files(certificate, key, authority))).contains(sentence);
  }

  @Test
  void endedCertificateIsRefused() throws Exception {
    NodeCertificate ended = TestCertificates.expiringIn(-60);
    TlsFiles files =
        new ExternalCa.Issued(ended.key(), ended.chain(), ended.authorities().get(0))
            .write(temporary);

    assertThat(refusal(files)).contains("expired on").contains("renew it");
  }

  @Test
  void bothAuthoritiesOfAFileAreAccepted() throws Exception {
    Path both = temporary.resolve("ca.crt");
    Files.writeString(
        both,
        Files.readString(CERTS.resolve("rogue/node2/ca.crt"))
            + Files.readString(CERTS.resolve("node1/ca.crt")));

    for (String folder : List.of("node2", "rogue/node2")) {
      Path own = CERTS.resolve(folder);
      assertThat(
              new TlsFiles(own.resolve("tls.crt"), own.resolve("tls.key"), both)
                  .read(node(2), "any")
                  .authorities())
          .hasSize(2);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"\ufeff", "\n  ", ""})
  void concatenatedFilesFromAnEditorLoseNothing(String start) throws Exception {
    StringBuilder text = new StringBuilder();
    for (String part : List.of("node1/tls.key", "node1/tls.crt", "node1/ca.crt")) {
      text.append(start)
          .append(Files.readString(CERTS.resolve(part)).strip().replace("\n", " \r\n"));
    }
    Path all = Files.writeString(temporary.resolve("all.pem"), text);

    assertThat(PemFiles.readCertificates(all)).hasSize(2);
    assertThat(PemFiles.readKey(all)).isEqualTo(PemFiles.readKey(CERTS.resolve("node1/tls.key")));
  }

  private static TlsFiles files(String certificate, String key, String authority) {
    return new TlsFiles(CERTS.resolve(certificate), CERTS.resolve(key), CERTS.resolve(authority));
  }

  private static String refusal(TlsFiles files) {
    return catchThrowableOfType(TlsFault.class, () -> files.read(node(1), "any")).sentence();
  }

  private static NodeId node(int id) {
    return new NodeId(id);
  }
}
