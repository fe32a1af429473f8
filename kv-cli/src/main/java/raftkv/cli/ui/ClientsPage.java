package raftkv.cli.ui;

import java.time.Duration;
import java.util.Map;
import raftkv.cli.activity.ClusterActivity;
import raftkv.cli.activity.ClusterActivity.Rates;
import raftkv.cli.activity.MemberPoll;
import raftkv.client.KvException;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.units.ByteSizes;

/** The busiest clients and prefixes, as in {@code kv-cli top}. */
final class ClientsPage {
  private static final int ROWS = 15;
  private static final int DEPTH = 3;
  private static final Duration TIMEOUT = Duration.ofMillis(800);

  private ClientsPage() {}

  static Reply render(Store store) {
    ClusterActivity activity;
    try {
      TopRequest request = TopRequest.newBuilder().setDepth(DEPTH).build();
      activity = ClusterActivity.top(store.client().cluster(), request, true, TIMEOUT);
    } catch (KvException denied) {
      Page page = new Page(store, "Clients", Page.Tab.CLIENTS, null).failure(denied);
      return page.empty("This page needs the role root, or an operator's certificate.").reply();
    }
    Page page = new Page(store, "Clients", Page.Tab.CLIENTS, Page.ALWAYS);
    Html html = page.html;
    for (MemberPoll.Missing node : activity.poll.missing) {
      page.notice(
          Tone.WARNING, "Without the load of " + node.endpoint(), Units.capitalized(node.reason()));
    }
    html.section(
        "Busiest clients",
        Units.rate(activity.total.requests)
            + " on "
            + Page.count(activity.poll.responses.size(), "node")
            + ", over the last 5 to 10 seconds");
    page.table("load", "Client", "Share of the work", "#Requests", "#Keys", "#In", "#Out");
    for (Map.Entry<ClusterActivity.Client, Rates> row : activity.clients(ROWS)) {
      String user = row.getKey().user();
      html.open("tr", "")
          .add("td", "", (user.isEmpty() ? "" : user + "@") + row.getKey().address());
      addRates(html, row.getValue(), activity.total);
    }
    page.endTable().html.end();
    addPrefixes(page, activity);
    return page.reply();
  }

  private static void addPrefixes(Page page, ClusterActivity activity) {
    Html html = page.html.section("Busiest prefixes", "");
    page.table(
        "load", "Operation and prefix", "Share of the work", "#Requests", "#Keys", "#In", "#Out");
    for (Map.Entry<ClusterActivity.Target, Rates> row : activity.prefixes(ROWS)) {
      String key = row.getValue().mainKey();
      Place place = Place.prefix(key.isEmpty() ? row.getKey().prefix() : key);
      html.open("tr", "").open("td", "").add("span", "badge neutral", row.getKey().operation());
      if (!row.getKey().operation().equals("other")) {
        html.add("a", "row", place.title(), "href", place.link());
      }
      addRates(html.end(), row.getValue(), activity.total);
    }
    page.endTable().html.end();
  }

  /** Ends the row. */
  private static void addRates(Html html, Rates rates, Rates total) {
    double share = total.workMillis > 0 ? Math.min(1, rates.workMillis / total.workMillis) : 0;
    html.open("td", "").open("div", "share").add("span", "", Math.round(100 * share) + "%");
    html.bar(share, Tone.NEUTRAL).end().end();
    html.add("td", "number", Units.rate(rates.requests))
        .add("td", "number", Units.rate(rates.keys));
    html.add("td", "number", ByteSizes.format(Math.round(rates.requestBytes)) + "/s");
    html.add("td", "number", ByteSizes.format(Math.round(rates.responseBytes)) + "/s").end();
  }
}
