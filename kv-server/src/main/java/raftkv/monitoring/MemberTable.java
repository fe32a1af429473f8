package raftkv.monitoring;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.MemberHealth;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.turn.TextFormat;
import raftkv.raft.NodeId;
import raftkv.units.Ages;
import raftkv.units.ByteSizes;

/** The members on the status page (safety rule 13.22). On a phone, each row becomes a block. */
final class MemberTable {
  private static final List<String> COLUMNS =
      List.of("Node", "Status", "Role", "Address", "Version", "Uptime", "Lag", "Link", "Disk");

  private final Html page;
  private final ClusterHealth health;
  private final NodeId self;
  private final @Nullable NodeStatus status;

  /**
   * Prepares the table.
   *
   * @param status null while the node's loop is stalled
   */
  MemberTable(Html page, ClusterHealth health, NodeId self, @Nullable NodeStatus status) {
    this.page = page;
    this.health = health;
    this.self = self;
    this.status = status;
  }

  void add() {
    page.section("Members", status == null ? "" : configuration(status.configuration()));
    page.open("div", "card wide").open("table", "members").open("thead", "").open("tr", "");
    COLUMNS.forEach(column -> page.add("th", "", column, "scope", "col"));
    page.end().end().open("tbody", "");
    health.members().forEach(this::addRow);
    page.end().end();
    if (status != null) {
      addNotes(status);
    }
    page.end().end();
  }

  private static String configuration(ConfigurationStatus configuration) {
    String removed = TextFormat.list(configuration.removed());
    return "configuration index "
        + TextFormat.count(configuration.index())
        + (removed.isEmpty() ? "" : "; removed: " + removed);
  }

  private void addRow(MemberHealth member) {
    NodeReport report = member.report();
    Long lag = member.lagEntries();
    boolean isSelf = member.node().equals(self);
    String name = "Node " + member.node();
    page.open("tr", "").open("td", "").open("b", "");
    page.link(report == null || isSelf ? "" : report.monitoringUrl(), name).end().end();
    addStatus(member);
    cell(
        "Role",
        member.isLeader() ? "leader" : "",
        member.isLeader() ? "leader" : member.role().word());
    cell("Address", "double", member.address());
    cell("Version", "", report == null ? "" : report.version());
    cell("Uptime", "", report == null ? "" : Ages.format(Duration.ofMillis(report.uptimeMillis())));
    cell("Lag", "", lag == null ? "" : TextFormat.count(lag) + (lag == 1 ? " entry" : " entries"));
    cell("Link", "", isSelf ? "this node" : member.link());
    addDisk(report == null ? null : report.capacity());
    page.end();
  }

  private void cell(String column, String style, String text) {
    if (text.isEmpty()) {
      page.add("td", "unknown", Units.NONE);
    } else {
      page.add("td", style, text, "data-label", column);
    }
  }

  /** Shows the member's most urgent problem; the verdict has the details. */
  private void addStatus(MemberHealth member) {
    NodeReport report = member.report();
    Optional<Problem> problem =
        health.problems().stream()
            .filter(each -> member.node().equals(each.member()) && !each.kind().isWarning())
            .findFirst();
    if (problem.isPresent()) {
      String kind = problem.get().kind().word().replace("member_", "").replace('_', ' ');
      addStatus(Verdict.tone(problem.get()), kind);
    } else if (report == null) {
      addStatus(Tone.NEUTRAL, "unknown");
    } else if (report.condition().isHealthy()) {
      addStatus(Tone.GOOD, "up");
    } else {
      addStatus(Tone.WARNING, report.condition().text());
    }
  }

  private void addStatus(Tone tone, String text) {
    page.open("td", "status double " + tone.style()).icon(tone).text(Units.capitalized(text)).end();
  }

  private void addDisk(NodeReport.@Nullable Capacity capacity) {
    if (capacity == null) {
      cell("Disk", "double", "");
      return;
    }
    long used = capacity.storedBytes();
    long free = capacity.freeDiskBytes();
    double fraction = used / ((double) used + free);
    page.open("td", "double", "data-label", "Disk").bar(fraction, CapacityBars.tone(fraction));
    page.add("small", "", ByteSizes.format(used) + " used, " + ByteSizes.format(free) + " free");
    page.end();
  }

  private void addNotes(NodeStatus local) {
    for (MemberStatus member : local.members()) {
      String progress = progress(member);
      if (!progress.isEmpty()) {
        note("Node " + member.node() + ": " + progress + ".");
      }
    }
    ConfigurationStatus configuration = local.configuration();
    int voters = configuration.voters();
    if (local.raft().standing().isExcluded()) {
      note("This node is no longer a member, so the list may be outdated.");
    } else if (voters > 0 && voters % 2 == 0) {
      note(voters + " voters tolerate no more failures than " + (voters - 1) + ".");
    }
    if (!configuration.changeBlocker().isEmpty()) {
      note("Members cannot change now: " + configuration.changeBlocker());
    }
  }

  private void note(String text) {
    page.add("p", "dim", text);
  }

  /** What keeps a member from voting. Only the leader knows. */
  private static String progress(MemberStatus member) {
    MemberProgress progress = member.progress();
    if (progress.snapshotBytes() > 0) {
      return "receiving a snapshot, "
          + ByteSizes.format(progress.snapshotSentBytes())
          + (" of " + ByteSizes.format(progress.snapshotBytes()));
    }
    // A replica does not await promotion.
    return member.role() == MemberRole.REPLICA ? "" : progress.promotionBlocker();
  }
}
