package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;

/** The status page in a browser, which applies the page's own rules for what it may load. */
@Tag("long")
class StatusPageIT {
  private static final String BROWSER = "chromium";
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void browserShowsItAsItIsMeant() {
    Assumptions.assumeTrue(isInstalled(), "there is no " + BROWSER + " on the PATH");
    int port = Installation.freePorts(1).get(0);
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.install(null, "--http-port", Integer.toString(port));
      cluster.startAll();
      cluster.awaitHealthy();

      Program shown = browse("http://localhost:" + port + "/");

      assertThat(shown.out())
          .contains("<title>node 1: leader</title>")
          .contains("Yes: the only voter has every acknowledged write on disk.");
      // The browser reports a style that the page's policy does not allow.
      assertThat(shown.err()).doesNotContain("Content Security Policy");
    }
  }

  private static boolean isInstalled() {
    return Stream.of(System.getenv("PATH").split(":"))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, BROWSER)));
  }

  /** Loads a page in a browser without a window; its output is the page after that. */
  private Program browse(String address) {
    List<String> command =
        new ArrayList<>(
            List.of(
                BROWSER,
                "--headless",
                "--disable-gpu",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--enable-logging=stderr",
                "--user-data-dir=" + directory.resolve("browser"),
                "--virtual-time-budget=1000",
                "--dump-dom",
                address));
    // Chromium does not start as root with its sandbox.
    if (System.getProperty("user.name").equals("root")) {
      command.add(1, "--no-sandbox");
    }
    return Program.run(directory, Map.of(), LIMIT, command);
  }
}
