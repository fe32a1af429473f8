package raftkv.api.kv;

import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.MemberHealth;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Problem;
import raftkv.node.contract.Condition;
import raftkv.proto.kv.v1.HealthMember;
import raftkv.proto.kv.v1.HealthProblem;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.proto.kv.v1.Usage;

/** Converts the members' status to reports, and the cluster's health to {@code kv.v1}. */
final class HealthMessages {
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
        status.hasDiskFreeBytes() ? capacity(status) : null,
        status.getCertificateEndMs(),
        status.getLastBackupMs(),
        status.getAuthEnabled() && !status.getTlsRequired());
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
        usage.getHistoryAgeMs());
  }

  /** The response without its header. */
  static HealthResponse.Builder response(ClusterHealth health) {
    HealthResponse.Builder response =
        HealthResponse.newBuilder()
            .setState(state(health))
            .setSummary(health.summary())
            .setLastBackupMs(health.lastBackupMillis());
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
