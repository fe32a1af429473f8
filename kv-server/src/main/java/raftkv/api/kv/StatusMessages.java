package raftkv.api.kv;

import raftkv.api.ApiServer;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.LocalFacts;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.ConnectionLimit;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.raft.NodeView;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Limit;

/** Builds this node's response to {@code Status}. Used on the loop. */
record StatusMessages(ApiServer.Node node) {
  private static final long MILLISECOND = 1_000_000;

  StatusResponse of(NodeStatus status) {
    NodeView raft = status.raft();
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(node.endpoints().header(node.requests().header()))
            .setRole(role(raft.role()))
            .setTerm(raft.term())
            .setCommitIndex(raft.commitIndex())
            .setAppliedIndex(raft.appliedIndex())
            .setLastLogIndex(raft.lastIndex())
            .setDurableIndex(raft.durableIndex())
            .setFirstLogIndex(raft.firstIndex())
            .setStateHash(status.stateHash().toString())
            .setVersion(node.version())
            .setUptimeMs(status.uptimeNanos() / MILLISECOND)
            .setIncarnation(raft.incarnation().toString())
            .setCounts(raft.counts())
            .setCondition(status.condition().text())
            .setReady(status.isReady())
            .setFenced(status.fence() != null)
            .setSnapshotIndex(status.snapshots().lastIndex())
            .setSnapshotBytes(status.snapshots().lastBytes())
            .setLogBytes(status.snapshots().logBytes())
            .setStoredLogBytes(status.snapshots().storedLogBytes())
            .setLoopLatenessMs(raft.latenessNanos() / MILLISECOND)
            .setElectionTimeoutMaxMs(raft.longestTimeoutNanos() / MILLISECOND);
    if (raft.leader() != null) {
      response
          .setLeaderId(raft.leader().value())
          .setLeaderEndpoint(response.getHeader().getLeaderEndpoint());
    }
    if (status.contactAgeNanos() >= 0) {
      response.setContactAgeMs(status.contactAgeNanos() / MILLISECOND);
    }
    addState(status, response);
    addLocalFacts(response);
    return response.build();
  }

  private void addState(NodeStatus status, StatusResponse.Builder response) {
    KvStateMachine machine = node.machine();
    response
        .setStanding(status.standing())
        .setWouldFormSecondCluster(status.wouldFormSecondCluster())
        .setMemberRole(MemberMessages.roleOf(status))
        .setKeyCount(machine.keyCount())
        .setSessionCount(machine.sessionCount())
        .setClientIdsBarred(machine.barsNewClientIds())
        .setClientIdsUsedPercent((int) (100 * machine.usedShareOfClientIds()))
        .setLevel(machine.level())
        .setNewestLevel(machine.newestLevel())
        .setAuthEnabled(machine.auth().isEnabled())
        .setLevelHeldBack(status.levelHeldBack())
        .setDataQuotaBytes(machine.onlineLimits().values().getOrDefault(Limit.DATA_BYTES, 0L))
        .setValueFileBytes(status.values().fileBytes())
        .setUsage(LimitMessages.usage(machine, status.store(), node.timeMarks()))
        .setLimits(LimitMessages.limits(machine.limits()));
  }

  private void addLocalFacts(StatusResponse.Builder response) {
    LocalFacts local = node.health().local();
    BackupStatus backups = local.backups().status();
    ConnectionLimit connections = node.connections();
    response
        .setClientConnections(connections.clients())
        .setMaxClientConnections(
            connections.maxClients() == Integer.MAX_VALUE ? 0 : connections.maxClients())
        .setCertificateEndMs(node.certificateEndMillis().getAsLong())
        .setTlsRequired(node.endpoints().requireTls())
        .setMonitoringUrl(local.monitoringUrl())
        .setClientPortClosed(local.isClientPortClosed())
        .setWatchesExceedHeap(local.watchesExceedHeap())
        .setDiskFreeBytes(local.freeDiskBytes())
        .setLastBackupMs(backups.lastBackupMillis())
        .setBackups(HealthMessages.message(backups));
  }

  private static Role role(NodeView.RoleName role) {
    return switch (role) {
      case FOLLOWER -> Role.ROLE_FOLLOWER;
      case PRE_CANDIDATE -> Role.ROLE_PRE_CANDIDATE;
      case CANDIDATE -> Role.ROLE_CANDIDATE;
      case LEADER -> Role.ROLE_LEADER;
    };
  }
}
