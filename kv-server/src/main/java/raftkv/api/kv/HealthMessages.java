package raftkv.api.kv;

import java.time.Duration;
import raftkv.api.InvalidRequest;
import raftkv.monitoring.health.BackupCopies;
import raftkv.monitoring.health.BackupCopies.Copy;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.BackupTracker;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.MemberHealth;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.Condition;
import raftkv.proto.kv.v1.ArchiveFault;
import raftkv.proto.kv.v1.ArchiveRange;
import raftkv.proto.kv.v1.HealthMember;
import raftkv.proto.kv.v1.HealthProblem;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.proto.kv.v1.Usage;

/** Converts the members' status to reports, and the cluster's health to {@code kv.v1}. */
final class HealthMessages {
  private static final long MAX_AGE_MILLIS = Duration.ofDays(3_650).toMillis();

  private HealthMessages() {}

  static NodeReport report(StatusResponse status) {
    return new NodeReport(
        status.getVersion(),
        status.getUptimeMs(),
        Condition.parse(status.getCondition()),
        new NodeReport.Replication(
            status.getRole() == Role.ROLE_LEADER,
            status.getTerm(),
            status.getCommitIndex(),
            Math.min(status.getAppliedIndex(), status.getDurableIndex()),
            status.getCounts()),
        status.getMonitoringUrl(),
        capacity(status),
        status.getCertificateEndMs(),
        backups(status),
        status.getAuthEnabled() && !status.getTlsRequired(),
        status.getWouldFormSecondCluster(),
        status.getReady());
  }

  static BackupStatus backups(StatusResponse status) {
    var known = status.getBackups();
    return new BackupStatus(
        status.getLastBackupMs(),
        new BackupStatus.MaxAge(known.getMaxAgeMs(), known.getMaxAgeSetMs()),
        new BackupStatus.Archive(
            known.getArchiveIndex(),
            known.getArchiveReportedMs(),
            known.getArchiveCompleteMs(),
            range(known.getArchiveRange())),
        copies(known));
  }

  private static BackupCopies copies(raftkv.proto.kv.v1.BackupStatus known) {
    return new BackupCopies(
        known.getCopiesList().stream()
            .map(c -> new Copy(c.getId(), c.getIndex(), c.getCompleteMs(), c.getReportedMs()))
            .toList());
  }

  private static BackupStatus.Range range(ArchiveRange range) {
    BackupStatus.Fault fault =
        switch (range.getFault()) {
          case ARCHIVE_FAULT_UNSPECIFIED, UNRECOGNIZED -> BackupStatus.Fault.NONE;
          case ARCHIVE_FAULT_GAP -> BackupStatus.Fault.GAP;
          case ARCHIVE_FAULT_DAMAGE -> BackupStatus.Fault.DAMAGE;
          case ARCHIVE_FAULT_CLOCK -> BackupStatus.Fault.CLOCK;
        };
    return new BackupStatus.Range(range.getFirstIndex(), range.getFirstMs(), fault);
  }

  private static ArchiveRange message(BackupStatus.Range range) {
    return ArchiveRange.newBuilder()
        .setFirstIndex(range.firstIndex())
        .setFirstMs(range.firstMillis())
        .setFault(
            range.fault() == BackupStatus.Fault.NONE
                ? ArchiveFault.ARCHIVE_FAULT_UNSPECIFIED
                : ArchiveFault.valueOf("ARCHIVE_FAULT_" + range.fault()))
        .build();
  }

  static raftkv.proto.kv.v1.BackupStatus message(BackupStatus backups) {
    var message = raftkv.proto.kv.v1.BackupStatus.newBuilder();
    if (backups.archive().range().firstIndex() != 0) {
      message.setArchiveRange(message(backups.archive().range()));
    }
    Copy shown = backups.copy();
    if (shown != null) {
      message.setCopyIndex(shown.index()).setCopyCompleteMs(shown.completeMillis());
    }
    for (Copy copy : backups.copies().all()) {
      message
          .addCopiesBuilder()
          .setId(copy.id())
          .setIndex(copy.index())
          .setCompleteMs(copy.completeMillis())
          .setReportedMs(copy.reportedMillis());
    }
    return message
        .setMaxAgeMs(backups.maxAge().millis())
        .setMaxAgeSetMs(backups.maxAge().setMillis())
        .setArchiveIndex(backups.archive().index())
        .setArchiveReportedMs(backups.archive().reportedMillis())
        .setArchiveCompleteMs(backups.archive().completeMillis())
        .build();
  }

  static void record(ReportBackupRequest report, BackupTracker backups) {
    if (report.getBackupSaved()) {
      backups.backupCompleted();
    } else if (report.hasArchiveIndex()) {
      InvalidRequest.unlessNumber(report.getArchiveIndex(), "archive_index");
      InvalidRequest.unlessNumber(report.getCopyIndex(), "copy_index");
      backups.archived(report.getArchiveIndex(), range(report.getArchiveRange()));
      if (report.hasCopyIndex() && report.getArchiveIndex() != 0) {
        backups.copied(report.getCopyId(), report.getCopyIndex());
      }
    } else if (!report.hasMaxAgeMs()) {
      throw new InvalidRequest("REPORT_INVALID", "report", "the report is empty");
    } else if (Long.compareUnsigned(report.getMaxAgeMs(), MAX_AGE_MILLIS) > 0) {
      throw new InvalidRequest("REPORT_INVALID", "max_age_ms", "the maximum is 3650 days");
    } else {
      backups.setMaxAge(report.getMaxAgeMs());
    }
  }

  private static NodeReport.Capacity capacity(StatusResponse status) {
    Usage usage = status.getUsage();
    return new NodeReport.Capacity(
        usage.getIndexBytes(),
        usage.getMaxIndexBytes(),
        usage.getDataBytes(),
        status.getDataQuotaBytes(),
        status.getStoredLogBytes() + status.getValueFileBytes(),
        status.getDiskFreeBytes(),
        usage.getHistoryAgeMs(),
        status.getClientIdsUsedPercent(),
        status.getWatchesExceedHeap());
  }

  /** The response without its header. */
  static HealthResponse.Builder response(ClusterHealth health) {
    HealthResponse.Builder response =
        HealthResponse.newBuilder()
            .setState(state(health))
            .setSummary(health.summary())
            .setLastBackupMs(health.backups().lastBackupMillis());
    if (!health.members().isEmpty()) {
      response.setBackups(message(health.backups()));
    }
    if (health.backupAge() != null) {
      response.setBackupAgeMs(health.backupAge().toMillis());
    }
    if (health.archiveLag() != null) {
      response.setArchiveLagMs(health.archiveLag().toMillis());
    }
    if (health.copyLag() != null) {
      response.setCopyLagMs(health.copyLag().toMillis());
    }
    if (health.spareVoters() != null) {
      response.setSpareVoters(health.spareVoters());
    }
    if (health.commitIndex() != null) {
      response.setCommitIndex(health.commitIndex());
    }
    health.problems().forEach(problem -> response.addProblems(problem(problem)));
    health.members().forEach(member -> response.addMembers(member(member)));
    return response;
  }

  private static HealthState state(ClusterHealth health) {
    return switch (health.state()) {
      case HEALTHY -> HealthState.HEALTH_STATE_HEALTHY;
      case DEGRADED -> HealthState.HEALTH_STATE_DEGRADED;
      case UNAVAILABLE -> HealthState.HEALTH_STATE_UNAVAILABLE;
      case UNKNOWN -> HealthState.HEALTH_STATE_UNKNOWN;
    };
  }

  private static HealthProblem problem(Problem problem) {
    return HealthProblem.newBuilder()
        .setKind(problem.kind().word())
        .setNodeId(problem.member() == null ? 0 : problem.member().value())
        .setDescription(problem.description())
        .setWarning(problem.kind().isWarning())
        .setRunbook(problem.kind().runbook())
        .build();
  }

  private static HealthMember member(MemberHealth member) {
    HealthMember.Builder message =
        HealthMember.newBuilder()
            .setNodeId(member.node().value())
            .setEndpoint(member.address())
            .setRole(MemberMessages.role(member.role()))
            .setIsLeader(member.isLeader());
    NodeReport report = member.report();
    if (report != null) {
      message
          .setResponded(true)
          .setVersion(report.version())
          .setMonitoringUrl(report.monitoringUrl())
          .setCertificateEndMs(report.certificateEndMillis());
    }
    if (member.lagEntries() != null) {
      message.setLag(member.lagEntries());
    }
    return message.build();
  }
}
