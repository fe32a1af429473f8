package raftkv.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import raftkv.identity.Identity;
import raftkv.raft.NodeId;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Template;
import raftkv.tls.ExternalCa.Usage;

/**
 * The certificates of a cluster of three, laid out as by {@code kv-server cert}, but created in
 * this process.
 */
public final class TestCertificates {
  private static final String LOCAL = "dns:localhost ip:127.0.0.1 ip:::1";
  private static final ExternalCa CA = authority();
  private static final Path DIRECTORY = make();

  private TestCertificates() {}

  private static ExternalCa authority() {
    return ExternalCa.root(Template.ca("raftkv authority of raftkv").pathLength(0).keyUsage(5));
  }

  private static Template template(String role, String name, String hosts) {
    String names = "uri:raftkv://raftkv/" + role + "/" + name + " " + hosts;
    Usage usage = role.equals("node") ? Usage.BOTH : Usage.CLIENT;
    return Template.leaf("CN=" + role + " " + name, usage, names.split(" "))
        .keyUsage(0)
        .until(Instant.now().plus(365, ChronoUnit.DAYS));
  }

  private static Path make() {
    try {
      Path own = Files.createTempDirectory("kv-test-certs");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(own)));
      Path authority = Files.createDirectory(own.resolve("authority"));
      PemFiles.writeKey(authority.resolve("ca.key"), CA.key());
      PemFiles.writeCertificates(authority.resolve("ca.crt"), List.of(CA.certificate()));
      CA.issue(template("node", "1", LOCAL)).write(own.resolve("node1"));
      CA.issue(template("node", "2", "dns:kv2 ip:10.0.0.2 " + LOCAL)).write(own.resolve("node2"));
      CA.issue(template("node", "3", LOCAL)).write(own.resolve("node3"));
      CA.issue(template("client", "web", "")).write(own.resolve("client-web"));
      CA.issue(template("operator", "alice", "")).write(own.resolve("operator-alice"));
      authority().issue(template("node", "2", LOCAL)).write(own.resolve("rogue/node2"));
      return own;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException leftover) {
      // The system cleans its temporary directory.
      return;
    }
  }

  /**
   * The directory with {@code node1} to {@code node3}, {@code client-web} and {@code
   * operator-alice}. Another authority has made {@code rogue/node2}.
   */
  public static Path directory() {
    return DIRECTORY;
  }

  /** Reads the files of a node, such as {@code rogue/node2}. */
  public static NodeCertificate ofNode(String folder, int node) {
    Path files = DIRECTORY.resolve(folder);
    try {
      return new TlsFiles(
              files.resolve("tls.crt"), files.resolve("tls.key"), files.resolve("ca.crt"))
          .read(new NodeId(node), "localhost");
    } catch (TlsFault fault) {
      throw new AssertionError(fault);
    }
  }

  /** Issues a certificate for node 2 that expires after the given time. */
  public static NodeCertificate expiringIn(int seconds) {
    Issued issued =
        CA.issue(template("node", "2", LOCAL).until(Instant.now().plusSeconds(seconds)));
    return new NodeCertificate(
        issued.key(), issued.chain(), List.of(issued.root()), Identity.of(issued.leaf()));
  }
}
