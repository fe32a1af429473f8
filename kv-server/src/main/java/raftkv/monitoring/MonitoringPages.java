package raftkv.monitoring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import raftkv.api.CallMetrics;
import raftkv.net.http.Request;
import raftkv.node.contract.Condition;
import raftkv.node.contract.NodeStatus;

/** The pages of the port for monitoring. The port opens first; the node follows when it runs. */
public final class MonitoringPages {
  static final long LOOP_SECONDS = 2;

  private final String version;
  private final Metrics metrics;
  private final TrafficHistory history;
  private final StatusPage statusPage;
  private volatile @Nullable NodeSource node;

  /** Creates the pages of a node that is starting. */
  public MonitoringPages(LocalNode local, Metrics metrics) {
    CallMetrics calls = metrics.calls();
    this.version = local.version();
    this.metrics = metrics;
    this.history =
        new TrafficHistory(
            new TrafficHistory.Counters(
                calls::requestCount, calls::serverErrorCount, calls.latencies, metrics.forces()),
            local.nanos());
    this.statusPage = new StatusPage(local, calls, history);
  }

  /** Adds a sample to the charts. Never blocks. */
  void sample() {
    history.sample();
  }

  /** The node runs from now on, and the pages show its state. */
  public void follow(NodeSource running) {
    node = running;
  }

  /** Returns null if the node's loop does not answer in time. */
  private static @Nullable NodeFacts facts(NodeSource node) {
    CompletableFuture<NodeFacts> facts = new CompletableFuture<>();
    node.requests().status(status -> facts.complete(node.facts(status)));
    try {
      return facts.get(LOOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    } catch (TimeoutException e) {
      return null;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Whether a page names no user and no host, so that monitors may read it without proof. */
  static boolean isOpen(String path) {
    return path.equals("/metrics") || path.equals("/version") || Probes.serves(path);
  }

  /** The condition for those pages. A joiner's details name hosts, and change with each attempt. */
  static String openCondition(NodeStatus status) {
    Condition condition = status.condition();
    return condition.kind() == Condition.Kind.JOINING ? condition.kind().text() : condition.text();
  }

  Answer answer(Request request) {
    if (Probes.serves(request.path())) {
      NodeSource running = node;
      NodeFacts facts = running == null ? null : facts(running);
      NodeStatus status = facts == null ? null : facts.status();
      return new Probes(running == null, status).answer(request);
    }
    return switch (request.path()) {
      case "/" -> status(request.query().equals(StatusPage.PAUSED));
      case "/metrics" -> metrics();
      case "/version" -> new Answer(200, "application/json", "{\"version\":\"" + version + "\"}\n");
      default ->
          Answer.plain(
              404,
              "there are /, /metrics, /livez, /readyz and /version; the API is on the node's --port");
    };
  }

  private Answer status(boolean isPaused) {
    NodeSource running = node;
    NodeFacts facts = running == null ? null : facts(running);
    String page = statusPage.render(metrics.health().get(), facts, isPaused);
    return new Answer(facts == null ? 503 : 200, "text/html", page);
  }

  private Answer metrics() {
    return new Answer(200, "text/plain; version=0.0.4", metricsText());
  }

  /** The metrics. Waits up to two seconds for the node's loop. */
  public String metricsText() {
    NodeSource running = node;
    if (running == null) {
      return metrics.textWithoutLoop("starting");
    }
    NodeFacts facts = facts(running);
    return facts == null ? metrics.textWithoutLoop("loop stalled") : metrics.text(facts);
  }
}
