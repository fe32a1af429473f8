package raftkv.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.cli.member.MemberText;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.proto.kv.v1.BackupStatus;
import raftkv.proto.kv.v1.HealthProblem;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.proto.kv.v1.Member;

/** How {@code status} presents the nodes' verdict, and waits for it. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HealthReportTest {
  private static final HealthResponse HEALTHY =
      HealthResponse.newBuilder()
          .setState(HealthState.HEALTH_STATE_HEALTHY)
          .setSummary("all is well")
          .build();

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private void report(HealthResponse health) {
    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).report(health);
    }
  }

  private static HealthResponse problemOfNode3(boolean isWarning) {
    return HEALTHY.toBuilder()
        .setState(isWarning ? HealthState.HEALTH_STATE_HEALTHY : HealthState.HEALTH_STATE_DEGRADED)
        .setSummary("so-so")
        .addProblems(
            HealthProblem.newBuilder()
                .setKind("odd")
                .setNodeId(3)
                .setWarning(isWarning)
                .setDescription("node 3 is odd")
                .setRunbook("the runbook"))
        .build();
  }

  @Test
  void endpointsOfTwoClustersAreNamedAndNeverHealthy() {
    report(HEALTHY);
    assertThat(fixture.call("status").err()).doesNotContain("different clusters");
    fixture.cluster().node(3).moveToAnotherCluster();

    Call status = fixture.call("status");
    Call wait = fixture.timeOutAfter("waiting: the endpoints belong", "status --wait healthy");

    assertThat(status.code()).isEqualTo(ExitCode.DONE);
    assertThat(status.err())
        .contains("different clusters", fixture.cluster().node(3).endpoint() + " to ffff");
    assertThat(wait.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(fixture.timeOutAfter("waiting: the endpoints belong", "status --wait leader").code())
        .isEqualTo(ExitCode.UNAVAILABLE);
  }

  @Test
  void leadersVerdictFollowsTheTableOnStderr() {
    report(HEALTHY);
    fixture.cluster().lead(2, 2);
    fixture.cluster().node(2).report(problemOfNode3(false));

    Call text = fixture.call("status");

    assertThat(text.code()).isZero();
    assertThat(text.out()).hasLineCount(4);
    assertThat(text.err().lines())
        .containsExactly(
            "Cluster health: degraded (so-so)", "  problem: node 3 is odd; see the runbook");
    assertThat(fixture.call("status", "-o", "json").out())
        .contains("\"health\":{\"state\":\"degraded\"", "{\"kind\":\"odd\",\"node_id\":3,");
  }

  @Test
  void backupAgeAndArchiveLagFollowTheVerdict() {
    report(HEALTHY.toBuilder().setBackups(BackupStatus.getDefaultInstance()).build());
    assertThat(fixture.call("status").err().lines()).endsWith("Last backup: none known");

    report(
        HEALTHY.toBuilder()
            .setBackups(BackupStatus.newBuilder().setArchiveIndex(42))
            .setBackupAgeMs(7_200_000)
            .setArchiveLagMs(1_500)
            .build());

    assertThat(fixture.call("status").err().lines())
        .endsWith("Last backup: 2 h ago; archive lag: 1 s (durable up to index 42)");
    assertThat(fixture.call("status", "-o", "json").out())
        .contains("\"backup_age_ms\":7200000,\"archive_lag_ms\":1500,\"archive_index\":42,");
  }

  @Test
  void saysHowFarTheOffSiteCopyIsBehind() {
    report(
        HEALTHY.toBuilder()
            .setBackups(BackupStatus.newBuilder().setArchiveIndex(42).setCopyIndex(35))
            .setArchiveLagMs(0)
            .setCopyLagMs(7_000)
            .build());

    assertThat(fixture.call("status").err()).contains("; off-site lag: 7 s (up to index 35)");
    assertThat(fixture.call("status", "-o", "json").out())
        .contains("\"copy_lag_ms\":7000,\"copy_index\":35,");
  }

  @Test
  void saysSinceWhenTheArchiveCanBeRestored() {
    ArchiveRange.Builder range = ArchiveRange.newBuilder().setFirstIndex(7).setFirstMs(59_500);
    report(
        HEALTHY.toBuilder()
            .setBackups(BackupStatus.newBuilder().setArchiveIndex(42).setArchiveRange(range))
            .setArchiveLagMs(0)
            .build());

    assertThat(fixture.call("status").err())
        .contains("index 42); restorable since 1970-01-01T00:01:00Z (index 7)");
    assertThat(fixture.call("status", "-o", "json").out())
        .contains("\"archive_first_index\":7,\"archive_first_ms\":59500,");
  }

  @Test
  void failedHealthCallIsReportedAsUnknown() {
    report(HEALTHY);
    fixture.cluster().node(1).failHealth();

    Call text = fixture.call("status");

    assertThat(text.code()).isZero();
    assertThat(text.err())
        .startsWith("Cluster health: unknown (the health check on node 1 failed: ");
    assertThat(fixture.call("status", "-o", "json").out())
        .contains("\"health\":{\"state\":\"unknown\"");
  }

  @Test
  void slowMemberListDoesNotDelayTheHealthCall() {
    report(HEALTHY);
    fixture.cluster().node(3).stop();
    fixture.cluster().node(1).holdMembersUntilHealth();

    Call call = fixture.call("status");

    assertThat(call.out()).contains("3*");
    assertThat(call.err()).contains("Cluster health: healthy");
  }

  @Test
  void waitForHealthyNeedsAVerdict() {
    report(HEALTHY);
    assertThat(fixture.call("status", "--wait", "healthy").code()).isZero();
    fixture.cluster().node(1).failHealth();

    Call waited = fixture.call("status", "--wait", "healthy", "--timeout", "500ms");

    assertThat(waited.code()).isEqualTo(3);
  }

  @Test
  void waitIsForTheProblemsOfTheQueriedNodesButNotForWarnings() {
    report(problemOfNode3(true));
    assertThat(fixture.call("status", "--wait", "healthy").code()).isZero();

    report(problemOfNode3(false));
    Call all = fixture.timeOutAfter("timed out waiting: node 3", "status --wait healthy");
    assertThat(all.code()).isEqualTo(3);
    assertThat(all.err()).contains("timed out waiting: node 3 is odd");
    assertThat(fixture.callAt(2, "status", "--wait", "healthy").code()).isZero();
  }

  @Test
  void waitForClusterIncludesMembersThatWereNotQueried() {
    report(problemOfNode3(true));
    assertThat(fixture.callAt(2, "status", "--wait", "cluster").code()).isZero();

    report(problemOfNode3(false));
    Call call = fixture.timeOutAfter("timed out waiting: node 3", 2, "status --wait cluster");

    assertThat(call.code()).isEqualTo(3);
    assertThat(call.err()).contains("timed out waiting: node 3 is odd");
  }

  @Test
  void waitForClusterDoesNotAcceptAnUnknownState() {
    report(
        HealthResponse.newBuilder()
            .setState(HealthState.HEALTH_STATE_UNKNOWN)
            .setSummary("stuck")
            .build());

    assertThat(fixture.timeOutAfter("waiting: stuck", 2, "status --wait cluster").code())
        .isEqualTo(3);
  }

  @Test
  void waitForHealthyWarnsIfTheClusterIsNot() {
    report(HEALTHY);
    assertThat(fixture.callAt(2, "status", "--wait", "healthy").err()).doesNotContain("warning");

    report(problemOfNode3(false));
    Call call = fixture.callAt(2, "status", "--wait", "healthy");

    assertThat(call.code()).isZero();
    assertThat(call.err()).contains("warning: only the queried nodes", "--wait cluster");
  }

  @Test
  void lagOfAMemberThatTheLeaderNeverReachedIsUnknown() {
    Member dead = Member.newBuilder().setLag(3_531).build();

    assertThat(MemberText.lag(dead, true)).isEqualTo("-");
    assertThat(MemberText.lag(dead.toBuilder().setMatchIndex(1).build(), true)).isEqualTo("3531");
  }

  @Test
  void userWhoMayNotReadWaitsForTheLeadersCommitIndex() {
    report(HEALTHY.toBuilder().setCommitIndex(5_000).build());
    fixture.cluster().store().skipTo(5_000);
    fixture.cluster().node(3).lagBy(7);
    for (int attempt = 0; attempt < 100; attempt++) {
      fixture
          .cluster()
          .node(3)
          .next(Treatment.refuse(Refusal.of(Code.PERMISSION_DENIED, "PERMISSION_DENIED")));
    }

    assertThat(fixture.timeOutAfter("entries behind", 3, "status --wait healthy").err())
        .contains("node 3 is 7 entries behind");
  }
}
