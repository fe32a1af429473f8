package raftkv.monitoring;

import java.time.Duration;
import java.util.List;
import raftkv.html.Html;
import raftkv.html.Units;
import raftkv.node.contract.NodeStatus.LeaderChange;
import raftkv.node.turn.TextFormat;
import raftkv.units.Ages;

/** The recent elections on the status page, each with the first sign of it that this node saw. */
final class ElectionList {
  private ElectionList() {}

  static void addTo(Html page, NodeFacts facts) {
    List<LeaderChange> elections = facts.status().leaders().last();
    page.section("Recent elections", "as seen by this node").open("div", "card");
    if (elections.isEmpty()) {
      page.add("p", "dim", "No leader has been elected since this node started.");
    }
    page.open("ul", "elections");
    for (LeaderChange election : elections) {
      String ago = Ages.format(Duration.ofNanos(facts.nowNanos() - election.atNanos())) + " ago";
      page.open("li", "").open("div", "spread").open("span", "");
      page.add("b", "", "Node " + election.leader());
      page.text("won term " + TextFormat.count(election.term())).end();
      boolean sawStart = !election.cause().isEmpty();
      String took = sawStart ? ", took " + Units.latency(election.lengthNanos() / 1e9) : "";
      page.add("span", "dim", ago + took).end();
      String cause = sawStart ? election.cause() : "cause not observed";
      page.add("small", "", Units.capitalized(cause)).end();
    }
    page.end().end().end();
  }

  /** How long ago each election was, in seconds. */
  static List<Double> ages(NodeFacts facts) {
    return facts.status().leaders().last().stream()
        .map(election -> (facts.nowNanos() - election.atNanos()) / 1e9)
        .toList();
  }
}
