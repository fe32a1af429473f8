package raftkv.api.kv;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import raftkv.api.ApiServer;
import raftkv.api.BackupStream;
import raftkv.api.Call;
import raftkv.api.Diagnostics;
import raftkv.api.Endpoints;
import raftkv.api.Errors;
import raftkv.api.InvalidRequest;
import raftkv.api.MemberFields;
import raftkv.api.TimeMarks;
import raftkv.monitoring.health.HealthMonitor;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.TransferRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EventLoop;
import raftkv.proto.kv.v1.AddMemberRequest;
import raftkv.proto.kv.v1.AddMemberResponse;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.DiagnoseRequest;
import raftkv.proto.kv.v1.DiagnoseResponse;
import raftkv.proto.kv.v1.FinishUpgradeRequest;
import raftkv.proto.kv.v1.FinishUpgradeResponse;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.proto.kv.v1.ForgetClientIdsRequest;
import raftkv.proto.kv.v1.ForgetClientIdsResponse;
import raftkv.proto.kv.v1.GetLimitsRequest;
import raftkv.proto.kv.v1.GetLimitsResponse;
import raftkv.proto.kv.v1.HealthRequest;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.PromoteMemberRequest;
import raftkv.proto.kv.v1.PromoteMemberResponse;
import raftkv.proto.kv.v1.RemoveMemberRequest;
import raftkv.proto.kv.v1.RemoveMemberResponse;
import raftkv.proto.kv.v1.ReplaceMemberRequest;
import raftkv.proto.kv.v1.ReplaceMemberResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ReportBackupResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.SetLimitsRequest;
import raftkv.proto.kv.v1.SetLimitsResponse;
import raftkv.proto.kv.v1.SnapshotRequest;
import raftkv.proto.kv.v1.SnapshotResponse;
import raftkv.proto.kv.v1.StateHashRequest;
import raftkv.proto.kv.v1.StateHashResponse;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.proto.kv.v1.TimeMarksRequest;
import raftkv.proto.kv.v1.TimeMarksResponse;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.proto.kv.v1.TopResponse;
import raftkv.proto.kv.v1.TransferLeadershipRequest;
import raftkv.proto.kv.v1.TransferLeadershipResponse;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.service.UserService;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvCommand;

/** The service for operators. */
final class ClusterCalls extends ClusterServiceGrpc.ClusterServiceImplBase {
  private final Requests requests;
  private final KvStateMachine machine;
  private final Endpoints endpoints;
  private final DataRequests data;
  private final MemberCalls members;
  private final LogStreams logs;
  private final ActivityCalls activity;
  private final Errors errors;
  private final EventLoop loop;
  private final TimeMarks timeMarks;
  private final Diagnostics diagnostics;
  private final StatusMessages statuses;
  private final HealthMonitor health;
  private final UserService users;

  ClusterCalls(ApiServer.Node node, DataRequests data, ApiServer.Shared shared) {
    this.data = data;
    this.requests = node.requests();
    this.members = new MemberCalls(node.requests(), data, new MemberMessages(node.endpoints()));
    this.logs = new LogStreams(node, data, shared.open());
    this.activity = new ActivityCalls(requests, data, shared.open());
    this.machine = node.machine();
    this.endpoints = node.endpoints();
    this.timeMarks = node.timeMarks();
    this.diagnostics = node.diagnostics();
    this.statuses = new StatusMessages(node);
    this.health = node.health();
    this.users = shared.users();
    this.errors = data.errors();
    this.loop = node.loop();
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    Call<StatusResponse> call = data.call(request, observer);
    requests.status(status -> call.run(() -> call.succeed(statuses.of(status))));
  }

  @Override
  public void health(HealthRequest request, StreamObserver<HealthResponse> observer) {
    Call<HealthResponse> call = data.call(request, observer);
    health.refresh(result -> {
      HealthResponse.Builder response = HealthMessages.response(result);
      loop.execute(() -> call.run(() -> call.succeed(response.setHeader(data.header()).build())));
    });
  }

  @Override
  public void members(MembersRequest request, StreamObserver<MembersResponse> observer) {
    members.list(request, observer);
  }

  @Override
  public void addMember(AddMemberRequest request, StreamObserver<AddMemberResponse> observer) {
    members.add(request, observer);
  }

  @Override
  public void removeMember(
      RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> observer) {
    members.remove(request, observer);
  }

  @Override
  public void replaceMember(
      ReplaceMemberRequest request, StreamObserver<ReplaceMemberResponse> observer) {
    members.replace(request, observer);
  }

  @Override
  public void promoteMember(
      PromoteMemberRequest request, StreamObserver<PromoteMemberResponse> observer) {
    members.promote(request, observer);
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> observer) {
    Call<TransferLeadershipResponse> call = data.call(request, observer);
    long deadline = Call.answerBy(requests.nowNanos());
    int target = request.getTargetId();
    if (target == 0) {
      transfer(call, new TransferRequest(null, deadline, true));
    } else if (!MemberFields.isNodeId(target)) {
      call.fail(unknownTarget());
    } else {
      requests.status(status -> transferTo(call, new NodeId(target), status, deadline));
    }
  }

  /** Only the leader knows that a node is no member: another node's list may be out of date. */
  private void transferTo(
      Call<TransferLeadershipResponse> call, NodeId target, NodeStatus status, long deadline) {
    TransferRequest request = new TransferRequest(target, deadline, true);
    if (lists(status.members(), target)) {
      transfer(call, request);
    } else if (status.raft().role() == NodeView.RoleName.LEADER) {
      call.fail(unknownTarget());
    } else {
      requests.listMembers(
          deadline,
          list -> {
            if (list.isDone() && !lists(list.get().members(), target)) {
              call.fail(unknownTarget());
            } else {
              transfer(call, request);
            }
          });
    }
  }

  private static boolean lists(List<NodeStatus.MemberStatus> members, NodeId node) {
    return members.stream().anyMatch(member -> member.node().equals(node));
  }

  private StatusRuntimeException unknownTarget() {
    return errors.invalid(
        new InvalidRequest("TARGET_UNKNOWN", "target_id", "there is no such member"));
  }

  private void transfer(Call<TransferLeadershipResponse> call, TransferRequest request) {
    requests.transfer(
        request,
        call.responding(leader ->
            TransferLeadershipResponse.newBuilder()
                .setHeader(endpoints.header(requests.header()))
                .setLeaderId(leader.value())
                .build()));
  }

  @Override
  public void finishUpgrade(
      FinishUpgradeRequest request, StreamObserver<FinishUpgradeResponse> observer) {
    Call<FinishUpgradeResponse> call = data.call(request, observer);
    requests.finishUpgrade(
        call.responding(heldBack ->
            FinishUpgradeResponse.newBuilder()
                .setHeader(endpoints.header(requests.header()))
                .setLevel(machine.level())
                .setHeldBack(heldBack)
                .build()));
  }

  @Override
  public void getLimits(GetLimitsRequest request, StreamObserver<GetLimitsResponse> observer) {
    Call<GetLimitsResponse> call = data.call(request, observer);
    data.service()
        .whenReadable(
            new ReadRequest(new ReadRequest.Linearizable(), Call.answerBy(requests.nowNanos())),
            call,
            () -> requests.status(status -> call.run(() -> call.succeed(limits(status)))));
  }

  private GetLimitsResponse limits(NodeStatus status) {
    return GetLimitsResponse.newBuilder()
        .setHeader(data.header())
        .setLimits(LimitMessages.adjustable(machine))
        .setUsage(LimitMessages.usage(machine, status.store(), timeMarks))
        .build();
  }

  @Override
  public void setLimits(SetLimitsRequest request, StreamObserver<SetLimitsResponse> observer) {
    Call<SetLimitsResponse> call = data.call(request, observer);
    call.run(() ->
        write(
            LimitMessages.command(request.getLimits()),
            call,
            header -> SetLimitsResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void forgetClientIds(
      ForgetClientIdsRequest request, StreamObserver<ForgetClientIdsResponse> observer) {
    Call<ForgetClientIdsResponse> call = data.call(request, observer);
    long deadline = Call.answerBy(requests.nowNanos());
    Supplier<ForgetClientIdsResponse> response =
        () -> ForgetClientIdsResponse.newBuilder().setHeader(data.header()).build();
    call.run(() -> users.forgetClientIds(deadline, call, response));
  }

  private <A> void write(
      KvCommand.Operation command, Call<A> call, Function<ResponseHeader, A> response) {
    long deadline = Call.answerBy(requests.nowNanos());
    data.write(
        command,
        WriteRequest.Routing.ANY,
        deadline,
        call,
        (done, header) -> response.apply(header));
  }

  @Override
  public void prefixUsage(
      PrefixUsageRequest request, StreamObserver<PrefixUsageResponse> observer) {
    activity.usage(request, Call.answerBy(requests.nowNanos()), observer);
  }

  @Override
  public void top(TopRequest request, StreamObserver<TopResponse> observer) {
    activity.top(request, observer);
  }

  @Override
  public void clients(ClientsRequest request, StreamObserver<ClientsResponse> observer) {
    activity.clients(request, observer);
  }

  @Override
  public void diagnose(DiagnoseRequest request, StreamObserver<DiagnoseResponse> observer) {
    Call<DiagnoseResponse> call = data.call(request, observer);
    diagnostics.collect(texts -> loop.execute(() -> onDiagnosis(call, texts)));
  }

  /** The texts include up to 1 MiB of log, so a response that does not fit is not kept waiting. */
  private void onDiagnosis(Call<DiagnoseResponse> call, Map<String, String> texts) {
    call.succeedAtOnce(
        DiagnoseResponse.newBuilder()
            .setHeader(endpoints.header(requests.header()))
            .putAllTexts(texts)
            .build());
  }

  @Override
  public void timeMarks(TimeMarksRequest request, StreamObserver<TimeMarksResponse> observer) {
    Call<TimeMarksResponse> call = data.call(request, observer);
    call.run(() -> {
      InvalidRequest.unlessNumber(request.getFromIndex(), "from_index");
      timeMarks.read(
          request.getFromIndex(), requests, page -> call.run(() -> call.succeed(marks(page))));
    });
  }

  private TimeMarksResponse marks(TimeMarks.Page page) {
    TimeMarksResponse.Builder response = TimeMarksResponse.newBuilder().setHeader(data.header());
    for (TimeMarks.Mark mark : page.marks()) {
      response.addMarksBuilder().setIndex(mark.index()).setTimeMs(mark.millis());
    }
    return response.setMore(page.more()).setNowMs(page.nowMillis()).build();
  }

  @Override
  public void stateHash(StateHashRequest request, StreamObserver<StateHashResponse> observer) {
    Call<StateHashResponse> call = data.call(request, observer);
    try {
      InvalidRequest.unlessNumber(request.getIndex(), "index");
    } catch (InvalidRequest invalid) {
      call.fail(invalid);
      return;
    }
    requests.stateHash(
        new HashRequest(request.getIndex(), Call.answerBy(requests.nowNanos())),
        call.responding(answer ->
            StateHashResponse.newBuilder()
                .setHeader(endpoints.header(requests.header()))
                .setIndex(answer.index())
                .setStateHash(answer.hash().toString())
                .build()));
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
    Call<SnapshotResponse> call = data.call(request, observer);
    requests.snapshot(
        new raftkv.node.contract.SnapshotRequest(Call.answerBy(requests.nowNanos())),
        call.responding(file ->
            SnapshotResponse.newBuilder()
                .setHeader(endpoints.header(requests.header()))
                .setIndex(file.meta().lastIncluded().index())
                .setTerm(file.meta().lastIncluded().term())
                .setSizeBytes(file.sizeBytes())
                .setStateHash(file.hash().toString())
                .build()));
  }

  @Override
  public void followLog(FollowLogRequest request, StreamObserver<FollowLogResponse> observer) {
    logs.open(request, (ServerCallStreamObserver<FollowLogResponse>) observer);
  }

  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> observer) {
    BackupStream.open(
        requests,
        loop,
        observer,
        new BackupMessages(() -> endpoints.header(requests.header()).build()),
        refusal -> errors.of(refusal, requests::header),
        request.getClientReports() ? () -> {} : health.local().backups()::backupCompleted);
  }

  /** Responds after a health check, which saves the report. */
  @Override
  public void reportBackup(
      ReportBackupRequest request, StreamObserver<ReportBackupResponse> observer) {
    Call<ReportBackupResponse> call = data.call(request, observer);
    try {
      HealthMessages.record(request, health.local().backups());
    } catch (InvalidRequest invalid) {
      call.fail(invalid);
      return;
    }
    Runnable respond =
        () -> call.succeed(ReportBackupResponse.newBuilder().setHeader(data.header()).build());
    if (request.getArchiveIndex() != 0) {
      // The next report follows in seconds, so this one need not wait for an extra poll.
      call.run(respond);
    } else {
      health.refresh(saved -> loop.execute(() -> call.run(respond)));
    }
  }
}
