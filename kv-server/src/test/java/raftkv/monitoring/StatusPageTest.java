package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.contract.MemberRole.LEARNER;
import static raftkv.node.contract.MemberRole.REPLICA;
import static raftkv.node.contract.MemberRole.VOTER;
import static raftkv.ports.Transport.CONNECTED;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.api.CallMetrics;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.HealthState;
import raftkv.monitoring.health.MemberHealth;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.Condition;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.NodeStatus.LeaderChange;
import raftkv.node.contract.NodeStatus.LeaderStatus;
import raftkv.ports.DurationHistogram;
import raftkv.ports.Rosters;
import raftkv.raft.NodeId;
import raftkv.raft.Standing;

class StatusPageTest {
  private static final long DAY = Duration.ofDays(1).toMillis();
  private static final long NOW = 365 * DAY;

  private BackupStatus backups =
      new BackupStatus(NOW - DAY, BackupStatus.NONE.maxAge(), BackupStatus.NONE.archive());
  private final StatusFixture node = new StatusFixture();
  private final StatusPage page =
      new StatusPage(
          new LocalNode(new NodeId(1), "test", () -> 0, () -> NOW),
          new CallMetrics(() -> 0),
          new TrafficHistory(
              new TrafficHistory.Counters(
                  () -> 0, () -> 0, new DurationHistogram(), new DurationHistogram()),
              () -> 0));

  @Test
  void aFollowerShowsADeadMemberWithoutInventingItsFigures() {
    node.leader = new NodeId(2);
    node.with(VOTER, 1, 2, 3);
    Problem down = new Problem(Problem.Kind.MEMBER_DOWN, new NodeId(3), "node 3 is down");
    MemberHealth dead =
        new MemberHealth(new NodeId(3), "kv3:9001", VOTER, false, "refused", null, null);

    String html = render(health(HealthState.DEGRADED, List.of(down), up(1, 0), up(2, 0), dead));

    assertThat(html)
        .contains("<title>Degraded · node 1 · raft-kv</title>")
        .contains("data-state=\"degraded\"", "data-problem=\"member_down\"")
        .contains("href=\"http://kv2:9101\"")
        .doesNotContain("href=\"http://kv1:9101\"");
    assertThat(text(html))
        .contains(
            "Node 3 is down. Runbook: troubleshooting.md#member-down",
            "Fault tolerance None quorum is 2 of 3 Leader Node 2 term 5",
            "Node 2 Up leader kv2:9001 1.2 3 days 7 entries connected 1.0 KiB used, 3.0 KiB free",
            "Node 3 Down voter kv3:9001 – – – refused –",
            "Data in memory 100 B of 1000 B (10%)");
  }

  @Test
  void showsTheLastBackupAndTheCertificateThatExpiresFirst() {
    node.with(VOTER, 1, 2, 3);
    Problem expiring = new Problem(Problem.Kind.CERTIFICATE_EXPIRING, new NodeId(2), "renew");

    String html =
        render(
            health(
                HealthState.HEALTHY,
                List.of(expiring),
                up(1, NOW + 90 * DAY),
                up(2, NOW + 6 * DAY),
                up(3, 0)));

    assertThat(text(html))
        .contains("Healthy, with warnings", "Node 2 Up")
        .contains("Last backup 24 h ago 1970-12-31")
        .contains("Certificate expiry in 6 days node 2, 1971-01-07");
  }

  @Test
  void showsTheArchivesLagWithTheLastBackup() {
    node.with(VOTER, 1, 2, 3);
    backups =
        new BackupStatus(
            NOW - DAY, backups.maxAge(), new BackupStatus.Archive(90, NOW, NOW - 7_000));

    assertThat(text(render(health(HealthState.HEALTHY, List.of(), up(1, 0)))))
        .contains("Archive lag 7 s last backup 24 h ago");
  }

  /** Safety rule 13.22. */
  @Test
  void theLeaderShowsProgressAndWhatBlocksAChange() {
    node.with(VOTER, 1, 2)
        .with(4, LEARNER, CONNECTED, 0, new MemberProgress(0, true, 9 << 20, 3 << 20, "x"))
        .with(5, LEARNER, "refused", 0, new MemberProgress(-1, false, 0, 0, "does not respond"))
        .with(6, REPLICA, CONNECTED, 99, new MemberProgress(0, true, 0, 0, "catching up"));
    node.removed = Rosters.ids(3);
    node.changeBlocker = "another change is in progress";

    assertThat(text(render(health(HealthState.DEGRADED, List.of(), up(1, 0)))))
        .contains(
            "configuration index 42; removed: 3",
            "Node 4: receiving a snapshot, 3.0 MiB of 9.0 MiB.",
            "Node 5: does not respond.",
            "2 voters tolerate no more failures than 1.",
            "Members cannot change now: another change is in progress")
        .doesNotContain("catching up");
  }

  @Test
  void aRemovedNodeSaysThatItsListIsOutdated() {
    node.leader = null;
    node.with(VOTER, 2, 3).standing = Standing.SUSPENDED;

    assertThat(text(render(health(HealthState.UNKNOWN, List.of(), up(3, 0)))))
        .contains("may be outdated")
        .doesNotContain("tolerate no more");
  }

  @Test
  void aJoiningNodeStatesNoQuorum() {
    node.leader = null;

    assertThat(text(render(health(HealthState.UNKNOWN, List.of()))))
        .contains("no voters known yet")
        .doesNotContain("quorum is");
  }

  @Test
  void aStartingNodeShowsItsStateAndKeepsReloadingUnlessPaused() {
    assertThat(page.render(ClusterHealth.STARTING, null, false))
        .contains("data-state=\"unknown\"", "This node is starting", "fsync latency")
        .contains("http-equiv=\"refresh\"", "href=\"?refresh=off\"");
    assertThat(page.render(ClusterHealth.STARTING, null, true))
        .contains("Resume refresh")
        .doesNotContain("http-equiv");
  }

  private ClusterHealth health(HealthState state, List<Problem> problems, MemberHealth... members) {
    return new ClusterHealth(state, "summary", problems, 0, 100L, List.of(members), backups, NOW);
  }

  /** A responsive member; node 2 leads. */
  private static MemberHealth up(int id, long certificateEndMillis) {
    NodeReport report =
        new NodeReport(
            "1.2",
            3 * DAY,
            Condition.HEALTHY,
            new NodeReport.Replication(id == 2, 5, 100, 93, true),
            "http://kv" + id + ":9101",
            new NodeReport.Capacity(0, 0, 0, 0, 1 << 10, 3 << 10, 0, 0, false),
            certificateEndMillis,
            BackupStatus.NONE,
            false,
            false,
            true);
    return new MemberHealth(
        new NodeId(id), "kv" + id + ":9001", VOTER, id == 2, CONNECTED, report, 7L);
  }

  @Test
  void anElectionHasADurationOnlyIfItsStartWasSeen() {
    node.with(VOTER, 1);
    LeaderChange seen = new LeaderChange(new NodeId(1), 5, "a timeout", 0, 14_000_000);
    LeaderChange unseen = new LeaderChange(new NodeId(2), 4, "", 0, 36_000_000_000L);
    node.leaders = new LeaderStatus(2, List.of(seen, unseen));

    assertThat(text(render(health(HealthState.HEALTHY, List.of(), up(1, 0)))))
        .contains("ago, took 14 ms A timeout", "ago Cause not observed");
  }

  private String render(ClusterHealth health) {
    return page.render(health, node.facts(), false);
  }

  /** The page's body without its markup. */
  private static String text(String html) {
    return html.substring(html.indexOf("<body>")).replaceAll("(<[^>]*>|\\s)+", " ");
  }
}
