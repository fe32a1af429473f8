package raftkv.cli.ui;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.advice.AccessAdvice;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.status.HealthReport;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Names the cluster and its health, as {@code kv-cli status} reports it. All pages share one check.
 * It runs only while pages ask, and in the background, so that a sick cluster does not delay them.
 */
final class ClusterHealth {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration PAGE_WAIT = Duration.ofMillis(150);
  private static final long REUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** An older verdict is not shown. */
  private static final long MAX_AGE_NANOS = Duration.ofSeconds(10).toNanos();

  private static final int ID_DIGITS = 8;
  private static final int MAX_DETAIL_CHARS = 300;

  record Verdict(Tone tone, String state, String detail) {}

  private final ClusterCalls cluster;
  private @Nullable CompletableFuture<Verdict> check;
  private @Nullable Verdict last;
  private long lastNanos;

  /** The last one that a node has reported. */
  private volatile String clusterId = "";

  ClusterHealth(ClusterCalls cluster) {
    this.cluster = cluster;
  }

  /** A cluster has no name of its own, and people know it by its address. */
  String name() {
    return cluster.endpoints().get(0);
  }

  /** Starts a check, unless one is running or has just ended. */
  synchronized CompletableFuture<Verdict> check() {
    if (check == null || (check.isDone() && System.nanoTime() - lastNanos > REUSE_NANOS)) {
      check = CompletableFuture.supplyAsync(() -> remember(ask()), ClusterHealth::startThread);
    }
    return check;
  }

  private static void startThread(Runnable task) {
    Thread thread = new Thread(task, "kv-cli-ui-health");
    thread.setDaemon(true);
    thread.start();
  }

  private synchronized Verdict remember(Verdict verdict) {
    last = verdict;
    lastNanos = System.nanoTime();
    return verdict;
  }

  private synchronized @Nullable Verdict recent() {
    return System.nanoTime() - lastNanos < MAX_AGE_NANOS ? last : null;
  }

  private Verdict ask() {
    ClusterView view;
    try {
      view = ClusterView.ask(cluster, TIMEOUT);
    } catch (KvException denied) {
      return new Verdict(Tone.WARNING, "Health unknown", String.valueOf(denied.getMessage()));
    }
    String conflict = view.withoutRemoved().clusterConflict();
    if (conflict != null) {
      clusterId = "";
      return new Verdict(Tone.BAD, "Several clusters", conflict);
    }
    for (StatusResponse status : view.withoutRemoved().statuses()) {
      if (status != null && !status.getHeader().getClusterId().isEmpty()) {
        clusterId = status.getHeader().getClusterId();
      }
    }
    HealthReport report = HealthReport.ask(view, cluster, TIMEOUT).get();
    if (report != null) {
      return of(report);
    }
    KvException tls = view.tlsFailure();
    String advice = tls == null ? "" : "; " + AccessAdvice.of(tls);
    String endpoints = String.join(", ", cluster.endpoints());
    return new Verdict(Tone.BAD, "Unreachable", "no node responds at " + endpoints + advice);
  }

  private static Verdict of(HealthReport report) {
    String problem = report.clusterProblem();
    String detail = problem == null ? report.health().getSummary() : problem;
    return switch (report.health().getState()) {
      case HEALTH_STATE_HEALTHY -> new Verdict(Tone.GOOD, "Healthy", detail);
      case HEALTH_STATE_DEGRADED -> new Verdict(Tone.WARNING, "Degraded", detail);
      case HEALTH_STATE_UNAVAILABLE -> new Verdict(Tone.BAD, "Unavailable", detail);
      default -> new Verdict(Tone.WARNING, "Health unknown", detail);
    };
  }

  void addTo(Html html) {
    CompletableFuture<Verdict> running = check();
    if (recent() == null) {
      try {
        Futures.await(running, PAGE_WAIT);
      } catch (InterruptedException stopping) {
        Thread.currentThread().interrupt();
      }
    }
    Verdict recent = recent();
    Verdict verdict = recent == null ? new Verdict(Tone.NEUTRAL, "Checking", "") : recent;
    String id = clusterId;
    html.open("p", "cluster", "id", "cluster");
    html.add("b", "", name(), "title", String.join(", ", cluster.endpoints()));
    if (!id.isEmpty()) {
      String start = id.substring(0, Math.min(id.length(), ID_DIGITS));
      html.add("span", "dim", "cluster " + start, "title", id);
    }
    html.open("span", "status " + verdict.tone.style(), "id", "health", "title", verdict.detail);
    html.icon(verdict.tone).text(verdict.state);
    if (verdict.tone != Tone.GOOD) {
      html.add("small", "", Units.capitalized(Page.shorten(verdict.detail, MAX_DETAIL_CHARS)));
    }
    html.end().end();
  }
}
