package raftkv.monitoring;

import java.time.Duration;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.HealthState;
import raftkv.monitoring.health.MemberHealth;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.TextFormat;
import raftkv.raft.NodeId;
import raftkv.state.model.Limit;
import raftkv.units.Ages;
import raftkv.units.ByteSizes;

/** The row of headline figures on the status page. */
final class SummaryTiles {
  private final Html page;
  private final ClusterHealth health;
  private final long nowMillis;

  SummaryTiles(Html page, ClusterHealth health, long nowMillis) {
    this.page = page;
    this.health = health;
    this.nowMillis = nowMillis;
  }

  void add(NodeFacts facts) {
    NodeStatus status = facts.status();
    page.open("dl", "tiles");
    addFaultTolerance(status.configuration().voters());
    addLeader(status.raft().term());
    tile("Keys", TextFormat.count(facts.keys()), ByteSizes.format(facts.liveBytes()) + " of data");
    long retentionMillis = facts.limit(Limit.HISTORY_MILLIS);
    tile(
        "History age",
        Ages.format(Duration.ofNanos(facts.historyAgeNanos())),
        retentionMillis == 0 ? "" : "retention " + Ages.format(Duration.ofMillis(retentionMillis)));
    addBackup();
    addCertificate(facts.certificateEndMillis() > 0);
    page.end();
  }

  private void addFaultTolerance(int voters) {
    Integer spare = health.spareVoters();
    String value = Units.NONE;
    if (spare != null) {
      value = spare == 0 ? "None" : spare + (spare == 1 ? " voter" : " voters");
    }
    String quorum = "quorum is " + (voters / 2 + 1) + " of " + voters;
    tile("Fault tolerance", value, voters == 0 ? "no voters known yet" : quorum);
  }

  private void addLeader(long term) {
    String leader =
        health.members().stream()
            .filter(MemberHealth::isLeader)
            .map(member -> "Node " + member.node())
            .findFirst()
            .orElse(health.state() == HealthState.UNKNOWN ? Units.NONE : "None");
    tile("Leader", leader, "term " + TextFormat.count(term));
  }

  /** With an archiver, its lag says how much a restore would lose, so it is the headline. */
  private void addBackup() {
    Duration age = health.backupAge();
    Duration lag = health.archiveLag();
    if (lag != null) {
      String backup = age == null ? "no other backup" : "last backup " + Ages.format(age) + " ago";
      tile("Archive lag", Ages.format(lag), backup);
    } else if (age == null) {
      tile("Last backup", "None known", "run kv-cli backup");
    } else {
      tile(
          "Last backup",
          Ages.format(age) + " ago",
          Units.date(health.backups().lastBackupMillis()));
    }
  }

  /** Shows the certificate that expires first. */
  private void addCertificate(boolean usesTls) {
    NodeId owner = null;
    long expiry = Long.MAX_VALUE;
    for (MemberHealth member : health.members()) {
      NodeReport report = member.report();
      long millis = report == null ? 0 : report.certificateEndMillis();
      if (millis != 0 && millis < expiry) {
        owner = member.node();
        expiry = millis;
      }
    }
    if (owner == null) {
      tile("Certificate expiry", Units.NONE, usesTls ? "" : "TLS is off");
      return;
    }
    page.open("div", "card").add("dt", "", "Certificate expiry").open("dd", "").open("b", "");
    if (health.problems().stream().anyMatch(p -> p.kind() == Problem.Kind.CERTIFICATE_EXPIRING)) {
      page.icon(Tone.WARNING);
    }
    Duration left = Duration.ofMillis(expiry - nowMillis);
    page.text(left.isNegative() ? "Expired" : "in " + Ages.format(left)).end();
    page.add("small", "", "node " + owner + ", " + Units.date(expiry)).end().end();
  }

  private void tile(String name, String value, String detail) {
    page.open("div", "card").add("dt", "", name).open("dd", "");
    page.add("b", "", value).add("small", "", detail).end().end();
  }
}
