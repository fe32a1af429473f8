package raftkv.api.etcd;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import raftkv.api.BackupStream;
import raftkv.api.Call;
import raftkv.monitoring.health.LocalFacts;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.TransferRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.StateHash;
import raftkv.proto.etcd.AlarmMember;
import raftkv.proto.etcd.AlarmRequest;
import raftkv.proto.etcd.AlarmResponse;
import raftkv.proto.etcd.AlarmType;
import raftkv.proto.etcd.DefragmentRequest;
import raftkv.proto.etcd.DefragmentResponse;
import raftkv.proto.etcd.DowngradeInfo;
import raftkv.proto.etcd.HashKVRequest;
import raftkv.proto.etcd.HashKVResponse;
import raftkv.proto.etcd.HashRequest;
import raftkv.proto.etcd.HashResponse;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.MoveLeaderRequest;
import raftkv.proto.etcd.MoveLeaderResponse;
import raftkv.proto.etcd.SnapshotRequest;
import raftkv.proto.etcd.SnapshotResponse;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.StatusResponse;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.service.Draft;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.Rejection;
import raftkv.state.store.KvView;

/** etcd's service Maintenance. */
final class MaintenanceCalls extends MaintenanceGrpc.MaintenanceImplBase {
  /** Tools divide by the size and by the quota, which are never 0 in etcd. */
  private static final long MIN_DB_SIZE = 1;

  private final EtcdNode node;
  private final EventLoop loop;
  private final LocalFacts local;
  private final EtcdVersion version;

  MaintenanceCalls(EtcdNode node, EventLoop loop, LocalFacts local, EtcdVersion version) {
    this.node = node;
    this.loop = loop;
    this.local = local;
    this.version = version;
  }

  /** Sends a backup, from which {@code kv-server restore} makes a new cluster. */
  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
    BackupStream.open(
        node.requests,
        loop,
        observer,
        new SnapshotMessages(node::header, version),
        EtcdErrors::of,
        local.backups()::backupCompleted);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    node.status(observer, this::status);
  }

  private StatusResponse status(NodeStatus status) {
    NodeView raft = status.raft();
    // Without the history, which the quota does not count either.
    long bytes = Math.max(MIN_DB_SIZE, node.machine.liveBytes());
    StatusResponse.Builder response =
        StatusResponse.newBuilder()
            .setHeader(node.header())
            .setVersion(version.server())
            .setStorageVersion(version.cluster())
            .setDowngradeInfo(DowngradeInfo.getDefaultInstance())
            .setDbSizeQuota(quotaBytes(status))
            .setDbSize(bytes)
            .setDbSizeInUse(bytes)
            .setRaftIndex(raft.commitIndex())
            .setRaftTerm(raft.term())
            .setRaftAppliedIndex(raft.appliedIndex())
            .setIsLearner(!raft.counts());
    NodeId leader = raft.leader();
    if (leader != null) {
      response.setLeader(leader.value());
    }
    if (!status.condition().isHealthy()) {
      response.addErrors(status.condition().text());
    }
    return response.build();
  }

  private long quotaBytes(NodeStatus status) {
    KvStateMachine machine = node.machine;
    long projected =
        BackendQuota.project(
            status,
            machine.onlineLimits(),
            machine.liveBytes(),
            machine.dataBytes(),
            local.freeDiskBytes());
    return Math.max(MIN_DB_SIZE, projected);
  }

  /**
   * A full disk or store and a replica that differs are this node's own alarms. They end by
   * themselves.
   */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
    Call<AlarmResponse> call = node.call(observer);
    node.service.whenPermitted(
        request.getAction() == AlarmRequest.AlarmAction.GET ? Permit.PUBLIC : Permit.ROOT,
        Call.answerBy(node.requests.nowNanos()),
        call,
        () -> node.status(call, status -> alarm(request, status)));
  }

  private AlarmResponse alarm(AlarmRequest request, NodeStatus status) {
    AlarmType active =
        status.fence() != null
            ? AlarmType.CORRUPT
            : status.isOutOfSpace() ? AlarmType.NOSPACE : AlarmType.NONE;
    boolean named = active != AlarmType.NONE && request.getAlarm() == active;
    AlarmResponse.Builder response = AlarmResponse.newBuilder().setHeader(node.header());
    switch (request.getAction()) {
      case GET -> {
        if (named || (active != AlarmType.NONE && request.getAlarm() == AlarmType.NONE)) {
          response.addAlarms(
              AlarmMember.newBuilder().setMemberID(status.self().value()).setAlarm(active));
        }
      }
      case DEACTIVATE -> {
        if (named) {
          throw error(
              Status.FAILED_PRECONDITION,
              "the alarm "
                  + active
                  + " is still active; it clears by itself with its cause, which kv-cli status names");
        }
      }
      case ACTIVATE ->
          throw error(
              Status.UNIMPLEMENTED,
              "alarms cannot be raised by request; they follow the node's condition");
      case UNRECOGNIZED ->
          throw error(Status.INVALID_ARGUMENT, "unknown alarm action " + request.getActionValue());
    }
    return response.build();
  }

  private static StatusRuntimeException error(Status status, String message) {
    return status.withDescription(message).asRuntimeException();
  }

  /** Nothing has to be defragmented here, so it is done already. */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> observer) {
    node.status(
        observer, status -> DefragmentResponse.newBuilder().setHeader(node.header()).build());
  }

  /** Returns the hash of this node's whole state, which is maintained incrementally. */
  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> observer) {
    node.read(
        true,
        Call.answerBy(node.requests.nowNanos()),
        Permit.ROOT,
        node.call(observer),
        machine -> {
          StateHash hash = machine.hash();
          return HashResponse.newBuilder()
              .setHeader(node.header())
              .setHash(Long.hashCode(hash.high() ^ hash.low()))
              .build();
        });
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
    Call<HashKVResponse> call = node.call(observer);
    node.scan(
        true,
        Call.answerBy(node.requests.nowNanos()),
        Permit.ROOT,
        call,
        (view, header) -> {
          long revision = request.getRevision() == 0 ? header.getRevision() : request.getRevision();
          return Draft.of(
              HashKVResponse.newBuilder()
                  .setHeader(header)
                  .setHash(hash(view, revision))
                  .setCompactRevision(view.oldestIndex())
                  .setHashRevision(revision)
                  .build());
        });
  }

  /** The hash of all entries at a revision. */
  private static int hash(ReadView view, long revision) throws Rejection {
    view.requireReached(revision);
    KvView entries = view.entriesAt(revision);
    view.spend(entries.count());
    long[] sum = {0};
    entries.scan(entry -> {
      sum[0] += entry.hashHigh() ^ Long.rotateLeft(entry.hashLow(), 32);
      return true;
    });
    return Long.hashCode(sum[0]);
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
    Call<MoveLeaderResponse> call = node.call(observer);
    long target = request.getTargetID();
    if (target < 1 || target > NodeId.MAX) {
      call.fail(EtcdErrors.BAD_LEADER_TRANSFEREE.status());
      return;
    }
    node.requests.transfer(
        new TransferRequest(new NodeId((int) target), Call.answerBy(node.requests.nowNanos())),
        outcome ->
            call.run(() -> {
              if (outcome.refusal() == null) {
                call.succeed(MoveLeaderResponse.newBuilder().setHeader(node.header()).build());
                return;
              }
              call.fail(
                  switch (outcome.refusal().reason()) {
                    case NOT_LEADER -> EtcdErrors.NOT_LEADER.status();
                    case NO_TARGET -> EtcdErrors.BAD_LEADER_TRANSFEREE.status();
                    default -> EtcdErrors.of(outcome.refusal());
                  });
            }));
  }
}
