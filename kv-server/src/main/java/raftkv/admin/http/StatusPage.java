package raftkv.admin.http;

import java.util.List;
import raftkv.api.CallerCounts;
import raftkv.api.MethodCalls;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.TextFormat;
import raftkv.ports.DurationHistogram;
import raftkv.state.model.Limit;

/** The page for the first minutes of an incident: one node, its members, and what they do. */
final class StatusPage {
  private static final int REFRESH_SECONDS = 5;
  private static final int CALLERS = 5;
  private static final long MICROSECOND = 1_000;
  private static final long SECOND = 1_000_000_000L;

  private final String version;
  private final Metrics metrics;

  StatusPage(String version, Metrics metrics) {
    this.version = version;
    this.metrics = metrics;
  }

  Answer of(NodeFacts facts) {
    NodeStatus status = facts.status();
    String role = role(status);
    Html page =
        new Html("node " + status.self() + ": " + role, REFRESH_SECONDS)
            .add(
                "h1",
                "",
                "Node " + status.self() + ", " + role + " in term " + status.raft().term());
    DataSafety safety = DataSafety.of(status);
    page.add("h2", "", "Is my data safe now?")
        .add("p", safety.isGood() ? "answer good" : "answer bad", safety.sentence());
    MemberTable.addTo(page, status);
    leaders(page, facts);
    data(page, facts);
    calls(page);
    page.add(
        "p",
        "dim",
        "Version "
            + version
            + ", up for "
            + age(status.uptimeNanos())
            + ". Loads again every 5 s.");
    return new Answer(200, "text/html", page.toString());
  }

  private static String role(NodeStatus status) {
    if (status.raft().standing().isExcluded()) {
      return "not a member";
    }
    return switch (status.raft().role()) {
      case LEADER -> "leader";
      case FOLLOWER -> "follower";
      case PRE_CANDIDATE, CANDIDATE -> "without a leader";
    };
  }

  private static void leaders(Html page, NodeFacts facts) {
    page.table(
        "Last changes of the leader",
        "when",
        "leader",
        "term ",
        "took ",
        "what this node noticed first");
    for (NodeStatus.LeaderChange change : facts.status().leaders().last()) {
      page.row(
          age(facts.nowNanos() - change.atNanos()) + " ago",
          "node " + change.leader(),
          TextFormat.count(change.term()),
          took(change.lengthNanos()),
          change.cause());
    }
    page.endTable();
  }

  private void data(Html page, NodeFacts facts) {
    NodeStatus status = facts.status();
    page.table("Data and disk", "what", "now ", "limit ")
        .row("keys", TextFormat.count(facts.keys()), "")
        .row(
            "data in memory",
            TextFormat.bytes(facts.dataBytes()),
            TextFormat.bytes(status.store().maxIndexBytes()))
        .row(
            "data in memory and on disk",
            TextFormat.bytes(facts.liveBytes()),
            sizeLimit(facts.limit(Limit.DATA_BYTES)))
        .row(
            "earlier changes",
            TextFormat.bytes(facts.historyBytes()),
            sizeLimit(facts.limit(Limit.HISTORY_BYTES)))
        .row("their age, at least", TextFormat.seconds(status.store().historyAgeNanos()), "")
        .row("leases", TextFormat.count(facts.leases()), "")
        .row("watches", TextFormat.count(facts.watches()), "")
        .row("sessions", TextFormat.count(facts.sessions()), "")
        .row("client connections", TextFormat.count(facts.clients()), limit(facts.maxClients()))
        .row("log files", TextFormat.bytes(status.snapshots().storedLogBytes()), "")
        .row("free on the disk", TextFormat.bytes(metrics.freeDiskBytes().getAsLong()), "")
        .row("to make a write durable, half of the time", upTo(metrics.forces(), 0.5), "")
        .row("the same, 99 of 100 times", upTo(metrics.forces(), 0.99), "")
        .row("waiting requests", TextFormat.count(status.waitingRequests()), "")
        .endTable();
  }

  private static String limit(int max) {
    return max == Integer.MAX_VALUE ? "" : TextFormat.count(max);
  }

  private void calls(Html page) {
    List<CallerCounts.Caller> callers = metrics.calls().callers.busiest(CALLERS);
    if (!callers.isEmpty()) {
      page.table("Busiest clients", "host", "messages in the last minute ");
      callers.forEach(
          caller -> page.row("from " + caller.host(), TextFormat.count(caller.messages())));
      page.endTable();
    }
    page.table(
        "Calls since the start",
        "method",
        "ended ",
        "without success ",
        "half within ",
        "99 of 100 within ");
    for (MethodCalls calls : metrics.calls().methods()) {
      page.row(
          calls.name(),
          TextFormat.count(calls.endedCount()),
          TextFormat.count(calls.failedCount()),
          upTo(calls.durations, 0.5),
          upTo(calls.durations, 0.99));
    }
    page.endTable();
  }

  /** The bound of the bucket in which that part of the durations ends: "1 ms". */
  private static String upTo(DurationHistogram durations, double part) {
    long[] counts = durations.countsUpToBounds();
    long[] bounds = DurationHistogram.boundsNanos();
    long all = counts[counts.length - 1];
    if (all == 0) {
      return "";
    }
    for (int i = 0; i < bounds.length; i++) {
      if (counts[i] >= part * all) {
        return bounds[i] < SECOND / 1_000
            ? bounds[i] / MICROSECOND + " µs"
            : TextFormat.millis(bounds[i]);
      }
    }
    return "longer than 16 s";
  }

  private static String took(long nanos) {
    return nanos < 10 * SECOND ? TextFormat.millis(nanos) : TextFormat.seconds(nanos);
  }

  private static String age(long nanos) {
    long seconds = nanos / SECOND;
    if (seconds < 120) {
      return seconds + " s";
    }
    long minutes = seconds / 60;
    return minutes < 120 ? minutes + " min" : minutes / 60 + " h";
  }

  private static String sizeLimit(long bytes) {
    return bytes == 0 ? "" : TextFormat.bytes(bytes);
  }
}
