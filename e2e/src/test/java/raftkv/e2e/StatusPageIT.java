package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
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
  private static final Pattern CHART = Pattern.compile("class=\"area\" d=\"M");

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

      String address = "http://localhost:" + port + "/";
      // The charts are empty until the first sample.
      await()
          .atMost(LIMIT)
          .until(
              () -> fetch(address),
              page -> page.contains("\"healthy\"") && CHART.matcher(page).find());

      Program shown = browse(address);

      assertThat(shown.out())
          .contains("<title>Healthy · node 1 · raft-kv</title>", "1 of 1 voter available")
          .containsPattern(CHART);
      // The browser reports a style that the page's policy does not allow.
      assertThat(shown.err()).doesNotContain("Content Security Policy");
    }
  }

  private static String fetch(String address) throws IOException, InterruptedException {
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(URI.create(address)).build(), BodyHandlers.ofString())
        .body();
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
