package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.ExitCode;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.MemberRequest.Add;
import raftkv.node.contract.MemberRequest.Remove;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.ReadRequest;
import raftkv.node.members.EncodedRequests;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.MemoryPlan;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** Nodes that ask to become members: safety rules 13.6, 13.15, 13.16 and 13.24. */
final class JoinTest extends MemberCluster {

  @Test
  void growsFromOneToFiveAndEndsWithoutAFounder() {
    formToGrow();
    write(node(1), put("first"));
    IntStream.rangeClosed(2, 5)
        .mapToObj(this::startJoiner)
        .toList()
        .forEach(node -> awaitRole(node, MemberRole.VOTER));

    change(node(5), new Remove(id(1)));
    change(node(5), new Remove(id(2)));
    node(1).kill();
    node(2).kill();
    List.of(node(3), node(4), node(5)).forEach(KvNode::restart);

    assertThat(roles()).containsExactly("3 voter", "4 voter", "5 voter");
    assertServes(node(4));
    assertThat(node(4).machine.get(ValueCluster.key("first"))).isNotNull();
  }

  @Test
  void aJoinerNeverFormsAClusterAndSendsClientsAway() {
    foundToGrow();
    KvNode joiner = startJoiner(2);
    pass(5_000);

    assertThat(joiner.status().raft().term()).isZero();
    assertThat(joiner.status().role()).isNull();
    assertThat(
            refusalOf(read(joiner, new ReadRequest.Stale(0, 0)), Reason.NOT_READY, Fate.NOT_APPLIED)
                .sentence())
        .contains("joining: no response from kv1:9001 (refused): check --join");
    node(1).start();
    assertServes(awaitRole(joiner, MemberRole.VOTER));
  }

  @Test
  void aDuplicateOfARunningMemberExits() {
    form(3);
    start(joiner(3, "kv6:9001", false, false));

    assertThat(awaitExit(ExitCode.IDENTITY)).contains("cannot join", "running at kv3:9001", "--id");
    assertThat(list().configuration().index()).isZero();
  }

  @Test
  void aMistypedIdDoesNotEvictARebootingMember() {
    form(3);
    KvNode member = node(3);
    member.kill();
    KvNode mistyped = start(joiner(3, "kv6:9001", false, false));

    awaitCondition(mistyped, "--replace");
    assertThat(member(3).address()).isEqualTo(address(3));
    member.start();
    awaitExit(ExitCode.IDENTITY);
  }

  @Test
  void aWipedMemberMayAdvertiseAnotherNameOfItsAddress() {
    form(3);
    node(3).kill();
    network.aliases.put("three.example:9001", address(3));
    KvNode wiped = joiner(3, "three.example:9001", false, false);
    wiped.address = address(3);
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core && core.envelope().to().equals(id(3));

    awaitCondition(start(wiped), "listed as a member");

    network.loses = (from, message) -> false;
    awaitRole(wiped, MemberRole.VOTER);
    assertThat(list().configuration().index()).isZero();
  }

  @Test
  void aRestartedContainerDoesNotUndoItsRemoval() {
    form(3);
    joinAsVoter(4);
    change(node(1), new Remove(id(4)));
    node(4).kill();
    pass(11_000);
    KvNode blank = startJoiner(4);

    awaitCondition(blank, "kv-cli member add 4=HOST:PORT (with --replica for a replica)");
    assertThat(roles()).hasSize(3);
    assertThat(list().configuration().removed()).containsExactly(id(4));

    change(node(2), new Add(id(4), address(4), false, true));
    assertServes(awaitRole(blank, MemberRole.VOTER));
  }

  @Test
  void anUnreachableAddressIsReportedAndNotListed() {
    form(3);
    KvNode joiner = joiner(4, "typo:9001", false, false);
    joiner.address = address(4);

    awaitCondition(start(joiner), "the leader cannot reach node 4 at typo:9001");

    assertThat(roles()).hasSize(3);
  }

  @Test
  void aRemoteNodeCannotJoinAClusterOnLoopback() {
    foundToGrow();
    node(1).address = "127.0.0.1:9001";
    network.aliases.put(address(1), "127.0.0.1:9001");
    node(1).start();

    awaitCondition(startJoiner(2), "loopback address of node 1");
  }

  @Test
  void aNodeOnLoopbackCannotJoinRemoteMembers() {
    form(3);

    awaitCondition(
        start(joiner(4, "127.0.0.1:9004", false, false)), "node 4 has a loopback address");

    assertThat(roles()).hasSize(3);
  }

  @Test
  void aJoinerWhoseHeapCannotHoldTheStateExits() {
    form(3);
    write(node(1), put("some data"));
    long tooSmall = node(1).machine.dataBytes() / 5 * 8 - 8;

    start(withHeap(joiner(4, address(4), false, false), tooSmall));

    assertThat(awaitExit(ExitCode.USAGE)).contains("heap of node 4 is too small", "KV_HEAP");
    refused(new Add(id(4), address(4), false, true), Reason.MEMBER_UNFIT);
  }

  @Test
  void aFullStoreAcceptsAJoinerWithTheSameHeap() {
    tuning = config -> config.withSnapshots(config.snapshots().withinHeap(64 << 10));
    form(3);
    for (int i = 0; !node(1).status().store().isFull(); i++) {
      write(node(1), new Put(null, ValueCluster.key("k" + i), KvValue.text("v".repeat(500))));
    }

    joinAsVoter(4);
  }

  @Test
  void theCapacityFollowsTheSmallestHeapUntilItsMemberIsRemoved() {
    tuning = config -> config.withSnapshots(config.snapshots().withinHeap(512 << 20));
    form(3);
    start(withHeap(joiner(4, address(4), false, true), 64 << 20));
    eventually(() -> node(1).status().store().maxIndexBytes() == MemoryPlan.index(64 << 20));

    change(node(1), new Remove(id(4)));
    pass(1_000);

    assertThat(node(1).status().store().maxIndexBytes()).isEqualTo(MemoryPlan.index(512 << 20));
  }

  @Test
  void nodesWithIdenticalOptionsFormOneClusterAndJoinIt() {
    found(3);
    create(4);
    create(5);
    nodes.forEach(node -> joinThrough(node, address(1), address(2), address(3), "service:9001"));

    nodes.forEach(KvNode::start);

    nodes.forEach(node -> awaitRole(node, MemberRole.VOTER));
    assertThat(nodes.stream().map(node -> node.status().raft().clusterId()).distinct()).hasSize(1);
  }

  @Test
  void aSilentAddressThatIsNotRequiredDelaysFormationOnlyBriefly() {
    foundToGrow();
    cutOff(startIdle(2, "service:9001"));
    node(1).start();

    pass(1_900);
    assertThat(leads(node(1))).isFalse();
    pass(700);
    assertThat(leads(node(1))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wipedFoundersFormNoSecondCluster(boolean withJoin) {
    form(3);
    joinAsVoter(4);
    joinAsVoter(5);
    List.of(node(1), node(2), node(3)).forEach(KvNode::kill);
    pass(1_000);
    if (withJoin) {
      // Only the response to Join can tell the founders.
      network.exchangesHellos = false;
    }
    List<KvNode> wiped = List.of(create(1), create(2), create(3));
    wiped.forEach(node -> (withJoin ? joinThrough(node, address(4)) : node).start());

    pass(5_000);

    for (KvNode node : wiped) {
      assertThat(node.status().raft().lastIndex()).isZero();
      assertThat(node.status().condition().text()).startsWith("joining");
    }
  }

  @Test
  void aWipedSoleFounderRejoinsInsteadOfForming() {
    formToGrow();
    joinAsVoter(2);
    joinAsVoter(3);
    write(node(1), put("kept"));
    node(1).kill();
    network.exchangesHellos = false;

    KvNode wiped = start(joinThrough(create(1), address(2)));

    awaitRole(wiped, MemberRole.VOTER);
    assertThat(wiped.machine.get(ValueCluster.key("kept"))).isNotNull();
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 8, 12, 20, 60})
  void survivesTheDeathOfTheLeaderOrTheJoinerAtAnyStep(int millis) {
    form(3);
    startJoiner(4);
    pass(millis);
    node(4).restart();
    awaitRole(node(4), MemberRole.VOTER);

    startJoiner(5);
    pass(millis);
    node(1).kill();

    assertServes(awaitRole(node(5), MemberRole.VOTER));
  }

  @Test
  void aJoinerMayAskForNothingButItsOwnId() {
    form(3);
    startIdle(4, address(4));
    startIdle(5, address(5));

    for (Bytes request :
        List.of(
            EncodedRequests.join(id(5), address(5)), EncodedRequests.remove(id(3)), Bytes.EMPTY)) {
      assertThat(joinRefusal(askToJoin(request))).isEqualTo(Reason.INVALID_REQUEST);
    }
    Answer<Outcome<Bytes>> forwarded = new Answer<>();
    network
        .of(id(4))
        .forwardMemberRequest(id(1), EncodedRequests.remove(id(3)), 1_000 * MILLI, forwarded);

    refusalOf(forwarded, Reason.NOT_READY, Fate.NOT_APPLIED);
    assertThat(list().configuration().index()).isZero();
  }

  @Test
  void joinersLeaveCapacityForOperators() {
    form(3);
    startIdle(4, address(4));
    cutOff(startIdle(5, address(5)));
    Bytes slow = EncodedRequests.join(id(4), address(5));
    List<Answer<Outcome<Bytes>>> open = Stream.generate(() -> askToJoin(slow)).limit(64).toList();

    assertThat(joinRefusal(askToJoin(slow))).isEqualTo(Reason.OVERLOADED);
    change(node(1), new Remove(id(3)));

    assertThat(open).noneMatch(Answer::isThere);
  }

  private Answer<Outcome<Bytes>> askToJoin(Bytes request) {
    Answer<Outcome<Bytes>> answer = new Answer<>();
    network.of(id(4)).join(address(1), request, 5_000 * MILLI, answer);
    return answer;
  }

  private Reason joinRefusal(Answer<Outcome<Bytes>> answer) {
    return Objects.requireNonNull(EncodedRequests.refusalOfJoin(await(answer).get())).reason();
  }

  private KvNode joinThrough(KvNode node, String... addresses) {
    node.tuning =
        config -> config.withJoin(new JoinSettings(List.of(addresses), node.address, false, false));
    return node;
  }

  private static KvNode withHeap(KvNode node, long bytes) {
    var base = node.tuning;
    node.tuning =
        config -> base.apply(config).withSnapshots(SnapshotPolicy.DEFAULT.withinHeap(bytes));
    return node;
  }

  private String awaitExit(ExitCode code) {
    until(() -> !failures.isEmpty());
    pass(2_000);
    assertThat(failures).extracting(NodeFailure::exitCode).containsExactly(code);
    return failures.remove(0).sentence();
  }
}
