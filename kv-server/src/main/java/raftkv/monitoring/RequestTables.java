package raftkv.monitoring;

import java.util.List;
import raftkv.api.CallMetrics;
import raftkv.api.CallerCounts;
import raftkv.api.MethodCalls;
import raftkv.html.Html;
import raftkv.html.Units;
import raftkv.node.turn.TextFormat;

/** The tables of the status page that break requests down by method and by client. */
final class RequestTables {
  private static final int CLIENTS = 5;

  private RequestTables() {}

  static void addMethods(Html page, CallMetrics calls) {
    page.section("Requests by method", "since this node started");
    table(
        page,
        List.of("Method", "Total", "Errors", "p50", "p99"),
        calls.calledMethods().stream().map(RequestTables::row).toList());
    page.end();
  }

  static void addClients(Html page, CallMetrics calls) {
    page.section("Busiest clients", "in the last full minute");
    table(
        page,
        List.of("Host", "Messages"),
        calls.callers.busiest(CLIENTS).stream().map(RequestTables::row).toList());
    page.end();
  }

  private static List<String> row(MethodCalls method) {
    Quantiles latency =
        method.hasLatency() ? Quantiles.of(method.durations.countsUpToBounds()) : Quantiles.NONE;
    return List.of(
        method.name(),
        TextFormat.count(method.endedCount()),
        TextFormat.count(method.failedCount()),
        Units.latency(latency.p50Seconds()),
        Units.latency(latency.p99Seconds()));
  }

  private static List<String> row(CallerCounts.Caller caller) {
    return List.of(caller.host(), TextFormat.count(caller.messages()));
  }

  private static void table(Html page, List<String> columns, List<List<String>> rows) {
    page.open("div", "card wide");
    if (rows.isEmpty()) {
      page.add("p", "dim", "No requests.");
    } else {
      page.open("table", "");
      addRow(page, "th", columns);
      rows.forEach(row -> addRow(page, "td", row));
      page.end();
    }
    page.end();
  }

  /** All columns but the first hold numbers. */
  private static void addRow(Html page, String element, List<String> cells) {
    page.open("tr", "");
    for (int i = 0; i < cells.size(); i++) {
      page.add(element, i == 0 ? "" : "number", cells.get(i));
    }
    page.end();
  }
}
