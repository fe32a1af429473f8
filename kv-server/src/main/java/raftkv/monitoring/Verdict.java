package raftkv.monitoring;

import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.HealthState;
import raftkv.monitoring.health.Problem;

/**
 * The banner of the status page: the cluster's state and its problems. Scripts can find both by the
 * attributes {@code data-state} and {@code data-problem}.
 */
final class Verdict {
  private Verdict() {}

  static void addTo(Html page, ClusterHealth health) {
    Tone tone = tone(health.state());
    page.open("div", "card verdict " + tone.style(), "data-state", health.state().word());
    page.open("header", "").open("h2", "").icon(tone).text(headline(health)).end();
    page.add("p", "", Units.capitalized(health.summary())).end().open("ul", "");
    for (Problem problem : health.problems()) {
      page.open("li", "", "data-problem", problem.kind().word()).icon(tone(problem));
      page.open("p", "").text(Units.capitalized(problem.description()) + ". ");
      page.add("small", "", "Runbook: " + problem.kind().runbook()).end().end();
    }
    page.end().end();
  }

  /** The state, such as "Degraded". */
  static String headline(ClusterHealth health) {
    boolean hasWarnings = health.state() == HealthState.HEALTHY && !health.problems().isEmpty();
    return Units.capitalized(health.state().word()) + (hasWarnings ? ", with warnings" : "");
  }

  private static Tone tone(HealthState state) {
    return switch (state) {
      case HEALTHY -> Tone.GOOD;
      case DEGRADED -> Tone.WARNING;
      case UNAVAILABLE -> Tone.BAD;
      case UNKNOWN -> Tone.NEUTRAL;
    };
  }

  /** Problems that stop a node or the cluster from serving writes are the worst. */
  static Tone tone(Problem problem) {
    return switch (problem.kind()) {
      case NO_QUORUM, MEMBER_DOWN, LOOP_STALLED, DISK_FULL, STORE_FULL -> Tone.BAD;
      default -> Tone.WARNING;
    };
  }
}
