package raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;

/** Runs clusters in a JVM that has none of the optional libraries, and nothing else to do. */
@Tag("long")
final class FreshJvmTest {
  private static final Pattern OPTIONAL = Pattern.compile("(log4j-core|log4j-jul|picocli|junit).*");

  @Test
  void clustersInARowLeakNothingAndLetTheJvmExit(@TempDir Path directory) throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Path output = directory.resolve("output");
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !OPTIONAL.matcher(new File(entry).getName()).matches())
            .collect(Collectors.joining(File.pathSeparator));
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporary,
                "-cp",
                classPath,
                Child.class.getName(),
                Boolean.getBoolean("exhaustive") ? "50" : "15")
            .directory(temporary.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean exited = child.waitFor(10, TimeUnit.MINUTES);
      System.out.print(Files.readString(output));

      assertThat(exited).as("the JVM exits by itself").isTrue();
      assertThat(child.exitValue()).as(Files.readString(output)).isZero();
      assertThat(temporary).isEmptyDirectory();
    } finally {
      child.destroyForcibly();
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
