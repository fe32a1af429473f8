package raftkv.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import raftkv.ports.ExitCode;
import raftkv.raft.NodeId;

/**
 * The certificates of a cluster of three. They are made once for all test processes, because each
 * starts another program. Each process has a copy, which it may change.
 */
public final class TestCertificates {
  private static final Path DIRECTORY = make();

  private TestCertificates() {}

  /** What the command has printed, and its exit code. */
  record Result(ExitCode code, String out, String err) {}

  private static Path make() {
    try {
      Path own = Files.createTempDirectory("kv-test-certs");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(own)));
      Path built = Files.createDirectories(Path.of("target"));
      Path shared = built.resolve("test-certificates");
      try (FileChannel file =
              FileChannel.open(
                  built.resolve("test-certificates.lock"),
                  StandardOpenOption.CREATE,
                  StandardOpenOption.WRITE);
          FileLock onlyOne = file.lock()) {
        assertThat(onlyOne.isValid()).isTrue();
        if (!isCurrent(shared)) {
          delete(shared);
          fill(shared);
        }
        copy(shared, own);
      }
      return own;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void fill(Path directory) {
    assertThat(run(directory, "init", "--nodes", "1=localhost,2=kv2,2=10.0.0.2,3=[::1]:9001"))
        .matches(run -> run.code() == ExitCode.CLEAN);
    run(directory, "client", "web");
    run(directory, "operator", "alice");
    run(directory.resolve("rogue"), "init", "--nodes", "2=localhost");
  }

  /** Whether all certificates were made today, by the classes as they are now. */
  private static boolean isCurrent(Path directory) throws IOException {
    Path last = directory.resolve("rogue/node2/tls.key");
    if (!Files.exists(last)) {
      return false;
    }
    Instant made = Files.getLastModifiedTime(last).toInstant();
    try (Stream<Path> classes = Files.list(Path.of("target/classes/raftkv/tls"))) {
      return made.isAfter(Instant.now().minus(1, ChronoUnit.DAYS))
          && classes.allMatch(file -> file.toFile().lastModified() < made.toEpochMilli());
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = to.resolve(from.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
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

  static Result run(Path directory, String... words) {
    List<String> all = new ArrayList<>(List.of("cert"));
    all.addAll(List.of(words));
    all.addAll(List.of("--dir", directory.toString()));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        CertTool.run(all.toArray(new String[0]), new PrintStream(out), new PrintStream(err));
    return new Result(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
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
  public static NodeCertificate expiringIn(int seconds) throws TlsFault {
    NodeCertificate usual = ofNode("node2", 2);
    CertificateAuthority ca =
        CertificateAuthority.of(
            new CertificateAuthority.Credentials(
                PemFiles.readKey(DIRECTORY.resolve("authority/ca.key")),
                usual.authorities().get(0)));
    var validity = new CertificateAuthority.Validity("-24H+" + seconds + "S", 1);
    var issued = ca.issue(usual.identity(), List.of("localhost"), validity);
    return new NodeCertificate(
        issued.key(), List.of(issued.certificate()), usual.authorities(), usual.identity());
  }
}
