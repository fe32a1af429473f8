package raftkv.monitoring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.CallMetrics;
import raftkv.html.Html;
import raftkv.html.Units;
import raftkv.monitoring.health.ClusterHealth;

/** The overview of the cluster and of this node, most urgent first (ADR 72). */
final class StatusPage {
  /** The query that turns automatic reloading off. */
  static final String PAUSED = "refresh=off";

  private static final int REFRESH_SECONDS = 5;

  private final LocalNode node;
  private final CallMetrics calls;
  private final TrafficHistory history;

  StatusPage(LocalNode node, CallMetrics calls, TrafficHistory history) {
    this.node = node;
    this.calls = calls;
    this.history = history;
  }

  /**
   * Renders the page.
   *
   * @param facts null while the node is starting or stalled; the page then omits what needs them
   */
  String render(ClusterHealth health, @Nullable NodeFacts facts, boolean isPaused) {
    long nowMillis = node.wallMillis().getAsLong();
    String title = Verdict.headline(health) + " · node " + node.id() + " · raft-kv";
    Html page = new Html(title, isPaused ? 0 : REFRESH_SECONDS);
    addHeader(page, nowMillis, isPaused);
    page.open("main", "");
    Verdict.addTo(page, health);
    if (facts == null) {
      page.add("p", "dim", "Some sections are missing until this node's event loop responds.");
    } else {
      new SummaryTiles(page, health, nowMillis).add(facts);
    }
    if (!health.members().isEmpty()) {
      new MemberTable(page, health, node.id(), facts == null ? null : facts.status()).add();
    }
    new TrafficCharts(history.samples(), node.nanos().getAsLong())
        .addTo(page, facts == null ? List.of() : ElectionList.ages(facts));
    addColumns(page, facts);
    return page.end().toString();
  }

  private void addColumns(Html page, @Nullable NodeFacts facts) {
    page.open("div", "columns").open("div", "column");
    if (facts != null) {
      CapacityBars.addTo(page, facts);
    }
    RequestTables.addMethods(page, calls);
    page.end().open("div", "column");
    if (facts != null) {
      ElectionList.addTo(page, facts);
    }
    RequestTables.addClients(page, calls);
    page.end().end();
  }

  private void addHeader(Html page, long nowMillis, boolean isPaused) {
    page.open("header", "").open("h1", "").text("raft-kv ");
    page.add("span", "dim", "node " + node.id() + " · " + node.version()).end();
    page.open("p", "dim").text(Units.time(nowMillis) + " · ");
    if (isPaused) {
      page.add("a", "", "Resume refresh", "href", "?");
    } else {
      page.add("a", "", "Pause refresh", "href", "?" + PAUSED);
    }
    page.text("· ").add("a", "", "Metrics", "href", "metrics").end().end();
  }
}
