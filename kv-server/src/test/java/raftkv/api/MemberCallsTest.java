package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static raftkv.api.ErrorTableTest.failure;

import io.grpc.Status.Code;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.MemberAddRequest;
import raftkv.proto.etcd.MemberAddResponse;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberPromoteRequest;
import raftkv.proto.etcd.MemberRemoveRequest;
import raftkv.proto.etcd.MemberUpdateRequest;
import raftkv.proto.kv.v1.AddMemberRequest;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.PromoteMemberRequest;
import raftkv.proto.kv.v1.RemoveMemberRequest;
import raftkv.proto.kv.v1.ReplaceMemberRequest;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.NodeId;

/** How both APIs translate membership requests, their results and their refusals. */
class MemberCallsTest {
  private static final NodeId FOUR = new NodeId(4);
  private static final MemberList LIST =
      new MemberList(
          new ConfigurationStatus(70, 1, 0, "a change is in flight", List.of()),
          List.of(
              member(3, "", MemberRole.VOTER, MemberProgress.UNKNOWN),
              member(4, "refused", MemberRole.LEARNER, MemberProgress.UNKNOWN),
              member(5, "refused", MemberRole.REPLICA, new MemberProgress(9, false, 0, 0, "")),
              member(
                  6,
                  Transport.CONNECTED,
                  MemberRole.LEARNER,
                  new MemberProgress(0, true, 800, 200, "is behind"))));

  private final ServiceFixture service = new ServiceFixture().atNewestLevel();
  private final ScriptedRequests node = service.requests;
  private final ClusterGrpc.ClusterBlockingStub etcd = ClusterGrpc.newBlockingStub(service.channel);

  MemberCallsTest() {
    node.memberOutcome = Outcome.of(new MemberResult(FOUR, true, LIST));
    node.memberList = Outcome.of(LIST);
  }

  @AfterEach
  void close() {
    service.close();
  }

  private static MemberStatus member(
      int id, String link, MemberRole role, MemberProgress progress) {
    return new MemberStatus(
        new NodeId(id), id == 3, link, 0, 0, id == 3, "kv" + id + ":9001", role, progress);
  }

  @Test
  void addProbesAndIsConditionalEvenOnIndexZero() {
    MemberChangeResult result =
        service
            .cluster
            .addMember(add(4, "http://kv4:9001").setReplica(true).setConfigurationIndex(0).build())
            .getChange();

    assertThat(node.memberRequest.change())
        .isEqualTo(new MemberRequest.Add(FOUR, "kv4:9001", true, true));
    assertThat(node.memberRequest.expectedIndex()).isZero();
    assertThat(result.getChanged()).isTrue();
    assertThat(result.getConfigurationIndex()).isEqualTo(70);
    assertThat(result.getMembersList()).map(Member::getNodeId).containsExactly(3, 4, 5, 6);
  }

  @Test
  void otherChangesPassTheirIndexOnIfTheyHaveOne() {
    service.cluster.removeMember(RemoveMemberRequest.newBuilder().setNodeId(4).build());
    assertRequested(new MemberRequest.Remove(FOUR), MemberRequest.UNCONDITIONAL);

    service.cluster.removeMember(
        RemoveMemberRequest.newBuilder().setNodeId(4).setConfigurationIndex(6).build());
    assertRequested(new MemberRequest.Remove(FOUR), 6);

    service.cluster.replaceMember(
        ReplaceMemberRequest.newBuilder()
            .setNodeId(4)
            .setEndpoint("[::1]:9")
            .setConfigurationIndex(7)
            .build());
    assertRequested(new MemberRequest.Replace(FOUR, "[::1]:9"), 7);

    service.cluster.promoteMember(
        PromoteMemberRequest.newBuilder().setNodeId(4).setConfigurationIndex(8).build());
    assertRequested(new MemberRequest.Promote(FOUR, true), 8);
  }

  @ParameterizedTest
  @CsvSource({
    "0, kv4:9001, 0, NODE_ID_INVALID",
    "256, kv4:9001, 0, NODE_ID_INVALID",
    "255, kv4, 0, ENDPOINT_INVALID",
    "1, 0.0.0.0:9001, 0, ENDPOINT_INVALID",
    "4, kv4:9001, -1, NUMBER_OUT_OF_RANGE"
  })
  void malformedChangeDoesNotReachTheNode(int id, String endpoint, long index, String reason) {
    ServiceFixture.Seen seen =
        failure(() ->
            service.cluster.addMember(add(id, endpoint).setConfigurationIndex(index).build()));

    assertThat(seen.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(seen.reason()).isEqualTo(reason);
    assertThat(node.memberRequest).isNull();
  }

  @Test
  void leadersViewHasRolesAndProgress() {
    MembersResponse list =
        service.cluster.members(MembersRequest.newBuilder().setAskLeader(true).build());

    assertThat(list.getFromLeader()).isTrue();
    assertThat(list.hasSpareVoters()).isTrue();
    assertThat(list.getChangeBlockedBy()).isEqualTo("a change is in flight");
    assertThat(list.getMembersList())
        .map(member -> member.getRole().name(), Member::getReachable, Member::getSnapshotSentBytes)
        .containsExactly(
            tuple("MEMBER_ROLE_VOTER", true, 0L),
            tuple("MEMBER_ROLE_LEARNER", false, 0L),
            tuple("MEMBER_ROLE_REPLICA", false, 0L),
            tuple("MEMBER_ROLE_LEARNER", true, 200L));
  }

  @Test
  void headersAndErrorsFollowTheConfiguration() {
    GetRequest get = GetRequest.newBuilder().setKey("k").build();
    assertThat(service.kv.get(get).getHeader().getLeaderEndpoint()).isEqualTo("three:9003");

    node.configurationIndex = 70;
    node.leaderAddress = "moved:9003";
    ResponseHeader header = service.kv.get(get).getHeader();
    node.memberOutcome = Outcome.refused(Refusal.noLeader());
    ServiceFixture.Seen seen = failure(() -> service.cluster.addMember(add(4, "a:1").build()));

    assertThat(header.getConfigurationIndex()).isEqualTo(70);
    assertThat(header.getLeaderEndpoint()).isEqualTo("moved:9003");
    assertThat(seen.value("configuration_index")).isEqualTo("70");
    assertThat(seen.value("leader_endpoint")).isEqualTo("moved:9003");

    service.advertised.put(new NodeId(3), "public:9003");
    assertThat(service.kv.get(get).getHeader().getLeaderEndpoint()).isEqualTo("public:9003");
  }

  /** The code in kv.v1, the reason, and etcd's error; empty if etcd has none for it. */
  static Stream<Arguments> refusedChanges() {
    return Stream.of(
        row(Code.ABORTED, Reason.MEMBERS_CHANGED, ""),
        row(Code.NOT_FOUND, Reason.MEMBER_NOT_FOUND, "NOT_FOUND: etcdserver: member not found"),
        row(Code.ALREADY_EXISTS, Reason.MEMBER_EXISTS, precondition("member ID already exist")),
        row(Code.ALREADY_EXISTS, Reason.ADDRESS_IN_USE, precondition("Peer URLs already exists")),
        row(Code.FAILED_PRECONDITION, Reason.MEMBER_UNREACHABLE, ""),
        row(Code.FAILED_PRECONDITION, Reason.MEMBER_UNFIT, ""),
        row(
            Code.FAILED_PRECONDITION,
            Reason.MEMBER_NOT_CAUGHT_UP,
            precondition("can only promote a learner member which is in sync with leader")),
        row(
            Code.FAILED_PRECONDITION,
            Reason.LAST_VOTER,
            precondition("re-configuration failed due to not enough started members")),
        row(
            Code.FAILED_PRECONDITION,
            Reason.QUORUM_AT_RISK,
            "UNAVAILABLE: etcdserver: unhealthy cluster"),
        row(
            Code.UNAVAILABLE,
            Reason.CHANGE_IN_PROGRESS,
            "UNAVAILABLE: etcdserver: unhealthy cluster"));
  }

  private static Arguments row(Code code, Reason reason, String etcdError) {
    return Arguments.of(etcdError, code, reason.name());
  }

  private static String precondition(String text) {
    return "FAILED_PRECONDITION: etcdserver: " + text;
  }

  @ParameterizedTest
  @MethodSource("refusedChanges")
  void refusalKeepsItsNextStepOrGetsEtcdsText(String etcdError, Code code, String reason) {
    String sentence = "why ".repeat(90) + "and the next step";
    node.memberOutcome =
        Outcome.refused(new Refusal(Reason.valueOf(reason), Refusal.Fate.NOT_APPLIED, sentence));
    Runnable add = () -> service.cluster.addMember(add(4, "a:1").build());

    assertThat(failure(add).reason()).isEqualTo(reason);
    assertThat(failure(add).value("outcome")).isEqualTo("NOT_APPLIED");
    assertThatThrownBy(add::run).hasMessage(code + ": " + sentence);
    assertThatThrownBy(() -> etcdRemove(4))
        .hasMessage(etcdError.isEmpty() ? "FAILED_PRECONDITION: " + sentence : etcdError);
  }

  @Test
  void etcdAddsAnUnstartedMemberUnderAnAssignedId() {
    MemberAddResponse added =
        etcd.memberAdd(
            MemberAddRequest.newBuilder()
                .addPeerURLs("http://kv4:9001")
                .setIsLearner(true)
                .build());

    assertRequested(
        new MemberRequest.Add(null, "kv4:9001", true, false), MemberRequest.UNCONDITIONAL);
    assertThat(added.getMember().getID()).isEqualTo(4);
    assertThat(added.getMember().getPeerURLsList()).containsExactly("http://kv4:9001");
    assertThat(added.getMembersCount()).isEqualTo(4);
  }

  @Test
  void etcdListsOnlyReplicasAsLearnersAndNoClientUrlOfAnUnstartedMember() {
    node.configurationIndex = 70;

    assertThat(
            etcd.memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getMembersList())
        .map(each -> tuple(each.getName(), each.getClientURLsCount(), each.getIsLearner()))
        .containsExactly(
            tuple("node3", 1, false),
            tuple("", 0, false),
            tuple("node5", 1, true),
            tuple("node6", 1, false));
  }

  @Test
  void etcdUpdatesExactlyOneValidUrl() {
    MemberUpdateRequest.Builder update = MemberUpdateRequest.newBuilder().setID(4);
    for (List<String> urls : List.of(List.<String>of(), List.of("a:1", "b:2"), List.of("a"))) {
      assertThatThrownBy(() -> etcd.memberUpdate(update.clone().addAllPeerURLs(urls).build()))
          .hasMessage("INVALID_ARGUMENT: etcdserver: given member URLs are invalid");
    }
    assertThat(node.memberRequest).isNull();

    etcd.memberUpdate(update.addPeerURLs("https://a:1").build());

    assertRequested(new MemberRequest.Update(FOUR, "a:1"), MemberRequest.UNCONDITIONAL);
  }

  @Test
  void etcdRejectsWhatIsAlreadySatisfied() {
    node.memberOutcome = Outcome.of(new MemberResult(FOUR, false, LIST));

    assertThatThrownBy(() -> etcdRemove(4)).hasMessageEndingWith("member not found");
    assertThatThrownBy(() -> etcd.memberPromote(MemberPromoteRequest.newBuilder().setID(4).build()))
        .hasMessage(precondition("can only promote a learner member"));
  }

  @Test
  void etcdIdIsNotTruncatedToAnotherMembers() {
    assertThatThrownBy(() -> etcdRemove((1L << 32) + 4)).hasMessageEndingWith("member not found");
    assertThat(node.memberRequest).isNull();
  }

  private void etcdRemove(long id) {
    etcd.memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
  }

  private static AddMemberRequest.Builder add(int id, String endpoint) {
    return AddMemberRequest.newBuilder().setNodeId(id).setEndpoint(endpoint);
  }

  private void assertRequested(MemberRequest.Change change, long expectedIndex) {
    assertThat(node.memberRequest.change()).isEqualTo(change);
    assertThat(node.memberRequest.expectedIndex()).isEqualTo(expectedIndex);
  }
}
