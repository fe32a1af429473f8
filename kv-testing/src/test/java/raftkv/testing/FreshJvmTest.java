package raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;

/**
 * Runs clusters in a JVM like a user's: it verifies bytecode, has only the libraries that Maven
 * gives a user, and has nothing else to do.
 */
@Tag("long")
final class FreshJvmTest {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @TempDir private Path directory;

  @Test
  void clustersInARowLeakNothingAndLetTheJvmExit() throws Exception {
    String clusters = Boolean.getBoolean("exhaustive") ? "50" : "15";
    run(userClassPath("assertj|awaitility|hamcrest"), Child.class.getName(), clusters);
  }

  @Test
  void optionsNeedNoLibraryButPicocli() throws Exception {
    String certs = directory.resolve("certs").toString();
    String nodes = "--nodes=1=localhost,2=localhost";
    run(CLASS_PATH, "raftkv.server.Main", "cert", "init", "--dir", certs, nodes);
    run(CLASS_PATH, "raftkv.server.Main", "cert", "operator", "--dir", certs, "ann");

    run(userClassPath("picocli"), WithOptions.class.getName(), certs);
  }

  /** Adds the libraries whose file names begin with a match of the pattern. */
  private static String userClassPath(String libraries) throws IOException {
    List<String> entries = new ArrayList<>();
    entries.add(Path.of("target/classes").toAbsolutePath().toString());
    entries.add(Path.of("target/test-classes").toAbsolutePath().toString());
    entries.add(Files.readString(Path.of("target/user-class-path")).strip());
    Stream.of(CLASS_PATH.split(File.pathSeparator))
        .filter(entry -> new File(entry).getName().matches("(" + libraries + ").*"))
        .forEach(entries::add);
    return String.join(File.pathSeparator, entries);
  }

  private void run(String classPath, String... mainAndArguments) throws Exception {
    Path temporary = Files.createTempDirectory(directory, "tmp");
    Path output = directory.resolve("output");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary));
    command.addAll(List.of("-cp", classPath));
    command.addAll(List.of(mainAndArguments));
    Process child =
        new ProcessBuilder(command)
            .directory(temporary.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean exited = child.waitFor(10, TimeUnit.MINUTES);
      System.out.print(Files.readString(output));

      assertThat(exited).as("the JVM exits by itself").isTrue();
      assertThat(child.exitValue()).as(Files.readString(output)).isZero();
      assertThat(Files.readString(output)).doesNotContain("NoClassDefFoundError");
      assertThat(temporary).isEmptyDirectory();
    } finally {
      child.destroyForcibly();
    }
  }

  /** Uses TLS between nodes and for the client, and asks for the log, which the user owns. */
  static final class WithOptions {
    private WithOptions() {}

    public static void main(String[] arguments) {
      Path own = Path.of(arguments[0], "operator-ann");
      TlsConfig tls =
          TlsConfig.of(own.resolve("ca.crt"), own.resolve("tls.crt"), own.resolve("tls.key"));
      Duration timeout = Duration.ofSeconds(60);
      try (KvCluster cluster =
          KvCluster.builder()
              .nodes(2)
              .options("--log-to=console")
              .client(config -> KvClient.connect(config.withTls(tls).withTimeout(timeout)))
              .build()) {
        for (int id = 1; id <= 2; id++) {
          Path files = Path.of(arguments[0], "node" + id);
          cluster.startNode(
              id,
              "--tls-ca=" + files.resolve("ca.crt"),
              "--tls-cert=" + files.resolve("tls.crt"),
              "--tls-key=" + files.resolve("tls.key"));
        }
        cluster.awaitReady();
        cluster.client().put("key", "value");
        cluster.client().cluster().diagnose(0, timeout).join();
      }
    }
  }

  static final class Child {
    private Child() {}

    /**
     * The JVM and the libraries create a few threads and descriptors on first use, and idle pools
     * shrink later. A leak adds at least one for each cluster, and it stays.
     */
    public static void main(String[] arguments) {
      int clusters = Integer.parseInt(arguments[0]);
      assertThatThrownBy(() -> KvCluster.builder().options("--heartbeat-ms=50").start())
          .hasMessageContaining("need info.picocli:picocli");
      useCluster();
      int threads = threads().size();
      long descriptors = descriptors();

      for (int i = 0; i < clusters; i++) {
        useCluster();
      }

      Awaitility.await()
          .pollInSameThread()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() -> {
            assertThat(threads()).noneMatch(name -> name.startsWith("kv-"));
            assertThat(threads()).hasSizeLessThan(threads + clusters / 2);
            assertThat(descriptors()).isLessThan(descriptors + clusters / 2);
          });
      assertThat(Thread.getDefaultUncaughtExceptionHandler()).isNull();
      assertThat(System.getProperty("java.util.logging.manager")).isNull();
      System.out.printf(
          "after %d more clusters: %d threads instead of %d, %d descriptors instead of %d%n",
          clusters, threads().size(), threads, descriptors(), descriptors);
    }

    private static void useCluster() {
      try (KvCluster cluster =
          KvCluster.builder()
              .client(config -> KvClient.connect(config.withTimeout(Duration.ofSeconds(60))))
              .start()) {
        cluster.client().put("key", "value");
      }
    }

    private static List<String> threads() {
      return Thread.getAllStackTraces().keySet().stream().map(Thread::getName).toList();
    }

    private static long descriptors() {
      return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
          ? unix.getOpenFileDescriptorCount()
          : 0;
    }
  }
}
