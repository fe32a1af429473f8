package raftkv.server;

import java.io.IOException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import raftkv.net.TestPorts;

/** Reads the pages of one node's monitoring port or {@code --port}. */
final class MonitoringClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** What /metrics, /livez and the status page say if the event loop takes over two seconds. */
  private static final Pattern STALLED =
      Pattern.compile("condition=\"loop stalled\"|loop has not answered|event loop responds");

  final int port;

  /** Chooses a value for the node's {@code --http-port}. */
  MonitoringClient() {
    this(TestPorts.next());
  }

  MonitoringClient(int port) {
    this.port = port;
  }

  RawHttp.Response get(String path) throws IOException {
    try (RawHttp http = new RawHttp(port)) {
      return http.get(path, "Host: localhost");
    }
  }

  /** Returns a page for which the event loop responded in time. */
  String page(String path) {
    return awaitPage(path, "");
  }

  /** Waits until such a page contains the text, and returns it. */
  String awaitPage(String path, String text) {
    return Awaitility.await(path + " with '" + text + "'")
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .atMost(TIMEOUT)
        .until(
            () -> get(path).body(), page -> page.contains(text) && !STALLED.matcher(page).find());
  }

  void awaitMetric(String line) {
    awaitPage("/metrics", "\n" + line + "\n");
  }
}
