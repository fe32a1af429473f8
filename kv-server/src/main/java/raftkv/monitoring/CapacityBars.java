package raftkv.monitoring;

import java.util.function.LongFunction;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.TextFormat;
import raftkv.state.model.Limit;
import raftkv.units.ByteSizes;

/** The section of the status page that compares usage with its limits. */
final class CapacityBars {
  /** The fraction of a limit above which a bar warns. */
  private static final double NEAR_LIMIT = 0.8;

  private CapacityBars() {}

  static void addTo(Html page, NodeFacts facts) {
    NodeStatus status = facts.status();
    long maxClients = facts.maxClients() == Integer.MAX_VALUE ? 0 : facts.maxClients();
    page.section("Capacity", "on this node").open("div", "card").open("ul", "rows");
    bar(
        page,
        "Data in memory",
        facts.dataBytes(),
        status.store().maxIndexBytes(),
        ByteSizes::format);
    bar(page, "Data quota", facts.liveBytes(), facts.limit(Limit.DATA_BYTES), ByteSizes::format);
    bar(page, "Client connections", facts.clients(), maxClients, TextFormat::count);
    page.end().open("dl", "counts");
    // History is trimmed to its limit, so reaching that is no reason to warn.
    long maxHistory = facts.limit(Limit.HISTORY_BYTES);
    String ofMax = maxHistory == 0 ? "" : " of " + ByteSizes.format(maxHistory);
    count(page, "History", ByteSizes.format(facts.historyBytes()) + ofMax);
    count(page, "WAL", ByteSizes.format(status.snapshots().storedLogBytes()));
    count(page, "Leases", TextFormat.count(facts.leases()));
    count(page, "Watches", TextFormat.count(facts.watches()));
    count(page, "Sessions", TextFormat.count(facts.sessions()));
    count(page, "In flight", TextFormat.count(status.waitingRequests()));
    page.end().end().end();
  }

  /** Adds a bar, or only the usage if the limit is 0. */
  private static void bar(Html page, String name, long used, long max, LongFunction<String> unit) {
    page.open("li", "").open("div", "spread").add("span", "", name);
    if (max == 0) {
      page.add("span", "dim", unit.apply(used) + " used, no limit").end().end();
      return;
    }
    double fraction = (double) used / max;
    Tone tone = tone(fraction);
    page.open("span", "dim");
    if (tone != Tone.NEUTRAL) {
      page.icon(tone);
    }
    String percent = used > 0 && fraction < 0.01 ? "<1%" : (int) (100 * fraction) + "%";
    page.text(unit.apply(used) + " of " + unit.apply(max) + " (" + percent + ")");
    page.end().end().bar(fraction, tone).end();
  }

  static Tone tone(double fraction) {
    if (fraction >= 1) {
      return Tone.BAD;
    }
    return fraction > NEAR_LIMIT ? Tone.WARNING : Tone.NEUTRAL;
  }

  private static void count(Html page, String name, String value) {
    page.open("div", "").add("dt", "", name).add("dd", "", value).end();
  }
}
