package raftkv.client.fake;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import raftkv.proto.kv.v1.AddMemberRequest;
import raftkv.proto.kv.v1.AddMemberResponse;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.DiagnoseRequest;
import raftkv.proto.kv.v1.DiagnoseResponse;
import raftkv.proto.kv.v1.FinishUpgradeRequest;
import raftkv.proto.kv.v1.FinishUpgradeResponse;
import raftkv.proto.kv.v1.GetLimitsRequest;
import raftkv.proto.kv.v1.GetLimitsResponse;
import raftkv.proto.kv.v1.HealthRequest;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberRole;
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
import raftkv.proto.kv.v1.Role;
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

/**
 * The cluster service of a fake node. State hashes depend only on the index, unless a node is told
 * to differ.
 */
final class FakeClusterService extends ClusterServiceGrpc.ClusterServiceImplBase {
  private final FakeNode node;

  /** A follower applies a raise only after it has reported its old level once more. */
  private volatile int followerLevel = 1;

  FakeClusterService(FakeNode node) {
    this.node = node;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    node.onStatus(this::status, observer);
  }

  private StatusResponse status() {
    FakeCluster.Leadership leadership = node.cluster().leadership();
    long index = node.cluster().store().index() - node.lag();
    boolean leads = leadership.leaderId() == node.id();
    MemberRole role = membership().roleOf(node.id());
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(node.header())
            .setRole(leads ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
            .setTerm(leadership.term())
            .setLeaderId(leadership.leaderId())
            .setCommitIndex(index)
            .setAppliedIndex(index)
            .setLastLogIndex(index)
            .setDurableIndex(index)
            .setStateHash(node.cluster().hash(node.id(), index))
            .setCounts(role == MemberRole.MEMBER_ROLE_VOTER)
            .setMemberRole(role)
            .setCondition(node.condition())
            .setVersion("fake")
            .setLevel(leads ? node.cluster().level() : followerLevel)
            .setNewestLevel(2)
            .setLevelHeldBack(
                leads && node.cluster().level() == 1 ? "level 2 follows in 9.00 s" : "")
            .setContactAgeMs(role == MemberRole.MEMBER_ROLE_REMOVED ? 60_000 : 5)
            .setElectionTimeoutMaxMs(300);
    followerLevel = node.cluster().level();
    return leadership.leaderId() == 0 ? status.setCondition("no leader").build() : status.build();
  }

  @Override
  public void health(HealthRequest request, StreamObserver<HealthResponse> observer) {
    node.membersGate().complete(null);
    if (node.failsHealth()) {
      observer.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
      return;
    }
    node.onStatus(node::health, observer);
  }

  @Override
  public void timeMarks(TimeMarksRequest request, StreamObserver<TimeMarksResponse> observer) {
    TimeMarksResponse marks = node.timeMarks();
    if (marks == null) {
      observer.onError(notReady());
    } else {
      node.onStatus(() -> marks.toBuilder().setHeader(node.header()).build(), observer);
    }
  }

  @Override
  public void members(MembersRequest request, StreamObserver<MembersResponse> observer) {
    var unused = node.membersGate().thenRun(() -> listMembers(request, observer));
  }

  private void listMembers(MembersRequest request, StreamObserver<MembersResponse> observer) {
    membership().countListing();
    int leader = node.cluster().leadership().leaderId();
    if (request.getAskLeader() && leader == 0) {
      observer.onError(Refusal.of(Status.Code.UNAVAILABLE, "NO_LEADER").exception());
      return;
    }
    boolean fromLeader = request.getAskLeader() || leader == node.id();
    MembersResponse.Builder answer =
        MembersResponse.newBuilder()
            .setHeader(node.header())
            .setFromLeader(fromLeader)
            .setConfigurationIndex(membership().index());
    for (Member member : membership().members()) {
      Member.Builder shown = member.toBuilder().setIsLeader(member.getNodeId() == leader);
      answer.addMembers(fromLeader ? withProgress(shown) : shown.clearCounts().clearMatchIndex());
    }
    node.onStatus((fromLeader ? answer.setSpareVoters(1) : answer)::build, observer);
  }

  /** A member lags by as many entries as its id. */
  private Member.Builder withProgress(Member.Builder member) {
    long index = node.cluster().store().index();
    return member
        .setMatchIndex(Math.max(member.getMatchIndex(), index - member.getNodeId()))
        .setLag(Math.min(member.getNodeId(), index));
  }

  private FakeMembership membership() {
    return node.cluster().membership();
  }

  @Override
  public void addMember(AddMemberRequest request, StreamObserver<AddMemberResponse> observer) {
    MemberRole role =
        request.getReplica() ? MemberRole.MEMBER_ROLE_REPLICA : MemberRole.MEMBER_ROLE_LEARNER;
    node.onData(
        request,
        () ->
            AddMemberResponse.newBuilder()
                .setChange(
                    membership()
                        .change(
                            request.getNodeId(),
                            request.getEndpoint(),
                            role,
                            request.getConfigurationIndex()))
                .setHeader(node.header())
                .build(),
        observer);
  }

  @Override
  public void removeMember(
      RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> observer) {
    MemberRole role = MemberRole.MEMBER_ROLE_REMOVED;
    node.onData(
        request,
        () ->
            RemoveMemberResponse.newBuilder()
                .setChange(
                    membership()
                        .change(request.getNodeId(), null, role, request.getConfigurationIndex()))
                .setHeader(node.header())
                .build(),
        observer);
  }

  @Override
  public void replaceMember(
      ReplaceMemberRequest request, StreamObserver<ReplaceMemberResponse> observer) {
    MemberRole role = MemberRole.MEMBER_ROLE_VOTER;
    node.onData(
        request,
        () ->
            ReplaceMemberResponse.newBuilder()
                .setChange(
                    membership()
                        .change(
                            request.getNodeId(),
                            request.getEndpoint(),
                            role,
                            request.getConfigurationIndex()))
                .setHeader(node.header())
                .build(),
        observer);
  }

  @Override
  public void promoteMember(
      PromoteMemberRequest request, StreamObserver<PromoteMemberResponse> observer) {
    MemberRole role = MemberRole.MEMBER_ROLE_VOTER;
    node.onData(
        request,
        () ->
            PromoteMemberResponse.newBuilder()
                .setChange(
                    membership()
                        .change(
                            request.getNodeId(),
                            membership().endpointOf(request.getNodeId()),
                            role,
                            request.getConfigurationIndex()))
                .setHeader(node.header())
                .build(),
        observer);
  }

  @Override
  public void diagnose(DiagnoseRequest request, StreamObserver<DiagnoseResponse> observer) {
    node.onStatus(
        () ->
            DiagnoseResponse.newBuilder()
                .setHeader(node.header())
                .putTexts("threads.txt", "main RUNNABLE\n")
                .build(),
        observer);
  }

  @Override
  public void top(TopRequest request, StreamObserver<TopResponse> observer) {
    TopResponse top = node.top();
    if (top == null) {
      observer.onError(notReady());
    } else {
      node.onStatus(() -> top.toBuilder().setHeader(node.header()).build(), observer);
    }
  }

  @Override
  public void prefixUsage(
      PrefixUsageRequest request, StreamObserver<PrefixUsageResponse> observer) {
    PrefixUsageResponse usage = node.usage();
    if (usage == null) {
      observer.onError(notReady());
    } else {
      node.onStatus(() -> usage, observer);
    }
  }

  private static RuntimeException notReady() {
    return Refusal.of(Status.Code.UNAVAILABLE, "NOT_READY").exception();
  }

  @Override
  public void getLimits(GetLimitsRequest request, StreamObserver<GetLimitsResponse> observer) {
    node.onStatus(() -> GetLimitsResponse.newBuilder().setHeader(node.header()).build(), observer);
  }

  @Override
  public void finishUpgrade(
      FinishUpgradeRequest request, StreamObserver<FinishUpgradeResponse> observer) {
    node.cluster().raiseLevel();
    node.onStatus(
        () -> FinishUpgradeResponse.newBuilder().setHeader(node.header()).setLevel(2).build(),
        observer);
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> observer) {
    node.onData(
        request,
        () -> {
          FakeCluster cluster = node.cluster();
          int target = request.getTargetId() == 0 ? node.id() % 3 + 1 : request.getTargetId();
          cluster.lead(target, cluster.leadership().term() + 1);
          return TransferLeadershipResponse.newBuilder()
              .setHeader(node.header())
              .setLeaderId(target)
              .build();
        },
        observer);
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
    long last = node.cluster().store().index();
    if (last == 0) {
      observer.onError(Status.UNAVAILABLE.withDescription("nothing yet").asRuntimeException());
      return;
    }
    node.onStatus(
        () ->
            SnapshotResponse.newBuilder()
                .setHeader(node.header())
                .setIndex(last)
                .setSizeBytes(4_096)
                .setStateHash(node.cluster().hash(node.id(), last))
                .build(),
        observer);
  }

  /** Sends the beginning of a snapshot file, which names the number of keys. */
  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> observer) {
    long last = node.cluster().store().index();
    byte[] content = new byte[64 + 12 + 22 + 8 + 1_000];
    ByteBuffer.wrap(content).putLong(64 + 12 + 22, last);
    observer.onNext(
        BackupResponse.newBuilder()
            .setHeader(node.header())
            .setIndex(last)
            .setSizeBytes(content.length)
            .setStateHash(node.cluster().hash(node.id(), last))
            .build());
    observer.onNext(BackupResponse.newBuilder().setData(ByteString.copyFrom(content)).build());
    switch (node.cluster().backupFlaw()) {
      case NONE -> observer.onNext(BackupResponse.newBuilder().setSha256(sha256(content)).build());
      case OTHER_BYTES ->
          observer.onNext(BackupResponse.newBuilder().setSha256(sha256(new byte[0])).build());
      case NO_END -> {}
    }
    observer.onCompleted();
  }

  @Override
  public void reportBackup(
      ReportBackupRequest request, StreamObserver<ReportBackupResponse> observer) {
    Status status = node.cluster().backupReportStatus;
    if (!status.isOk()) {
      observer.onError(status.asRuntimeException());
      return;
    }
    node.cluster().backupReports.add(request);
    observer.onNext(ReportBackupResponse.newBuilder().setHeader(node.header()).build());
    observer.onCompleted();
  }

  private static String sha256(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Override
  public void stateHash(StateHashRequest request, StreamObserver<StateHashResponse> observer) {
    if (node.cluster().isFenced(node.id())) {
      observer.onError(
          Refusal.of(Status.Code.DATA_LOSS, "STATE_DIVERGED")
              .with("node_id", node.id())
              .with("index", 1_024)
              .with("own_hash", "0a".repeat(16))
              .with("majority_hash", "0b".repeat(16))
              .exception());
      return;
    }
    long last = node.cluster().store().index();
    long index = request.getIndex() == 0 ? last : request.getIndex();
    if (index > last) {
      observer.onError(Status.OUT_OF_RANGE.withDescription("not yet").asRuntimeException());
      return;
    }
    node.onStatus(
        () ->
            StateHashResponse.newBuilder()
                .setHeader(node.header())
                .setIndex(index)
                .setStateHash(node.cluster().hash(node.id(), index))
                .build(),
        observer);
  }
}
