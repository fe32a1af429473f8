package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberRequest.Add;
import raftkv.node.contract.MemberRequest.Promote;
import raftkv.node.contract.MemberRequest.Remove;
import raftkv.node.contract.MemberRequest.Replace;
import raftkv.node.contract.MemberRequest.Update;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;

/** Requests of operators: safety rules 13.6 to 13.14 and 13.23. */
final class MemberChangeTest extends MemberCluster {

  @Test
  void addsThroughAFollowerAndRecordsAllAddresses() {
    form(3);
    KvNode fourth = startIdle(4, address(4));

    MemberResult result = change(node(2), new Add(id(4), address(4), false, true));

    assertThat(result.changed()).isTrue();
    assertThat(result.list().members())
        .extracting(MemberStatus::address)
        .containsExactly(address(1), address(2), address(3), address(4));
    assertServes(awaitRole(fourth, MemberRole.VOTER));
    NodeHeader header = fourth.requests().header();
    assertThat(header.configurationIndex())
        .isPositive()
        .isEqualTo(result.list().configuration().index());
    assertThat(header.leaderAddress()).isEqualTo(address(1));
  }

  @Test
  void aRepeatedRequestSucceedsEvenWithTheOldIndex() {
    form(3);
    assertThat(await(request(node(2), new Remove(id(3)), 0, 5_000)).get().changed()).isTrue();
    assertThat(await(request(node(2), new Remove(id(3)), 0, 5_000)).get().changed()).isFalse();
  }

  @Test
  void ofTwoOperatorsWhoEachRemoveOneOfFiveOnlyOneSucceeds() {
    form(5);
    Answer<Outcome<MemberResult>> first = request(node(1), new Remove(id(5)), 0, 5_000);
    Answer<Outcome<MemberResult>> second = request(node(2), new Remove(id(4)), 0, 5_000);

    Refusal stale = refusalOf(second, Reason.MEMBERS_CHANGED, Fate.NOT_APPLIED);

    assertThat(stale.details())
        .containsEntry("members", "1, 2, 3, 4")
        .containsEntry(
            "configuration_index", "" + await(first).get().list().configuration().index());
    assertThat(roles()).hasSize(4);
  }

  @Test
  void unconditionalChangesAreMadeOneAfterTheOther() {
    form(5);
    Answer<Outcome<MemberResult>> first = request(node(1), new Remove(id(5)));
    Answer<Outcome<MemberResult>> second = request(node(1), new Remove(id(4)));

    assertThat(await(first).get().list().members()).hasSize(4);
    assertThat(await(second).get().list().members()).hasSize(3);
  }

  /** Only the leader may know the address: it could be the node that moved. */
  @Test
  void anAddressThatIsOnlyInTheLeadersOptionsIsCommitted() {
    form(3);

    assertThat(change(node(1), new Update(id(1), address(1))).changed()).isTrue();
    assertThat(change(node(1), new Update(id(1), address(1))).changed()).isFalse();
  }

  @Test
  void refusesAWrongAddress() {
    form(3);
    startIdle(5, address(5));

    assertThat(
            refused(new Add(id(4), "typo:9001", false, true), Reason.MEMBER_UNREACHABLE).sentence())
        .contains("typo:9001 (refused)", "--join");
    assertThat(
            refused(new Add(id(4), address(5), false, true), Reason.MEMBER_UNREACHABLE).sentence())
        .contains("node 5 responds");
    refused(new Add(id(4), address(2), false, true), Reason.ADDRESS_IN_USE);
    refused(new Add(id(2), address(5), false, true), Reason.MEMBER_EXISTS);
    refused(new Remove(id(9)), Reason.MEMBER_NOT_FOUND);
  }

  @Test
  void refusesANodeThatStartedAloneAndAcceptedWrites() {
    form(3);
    KvNode loner = create(4);
    loner.tuning = config -> configWith(id(4), List.of(id(4)));
    assertServes(start(loner));

    Refusal refusal = refused(new Add(id(4), address(4), false, true), Reason.MEMBER_UNFIT);

    assertThat(refusal.sentence()).contains("belongs to another cluster");
  }

  @Test
  void aSlowProbeDelaysNoOtherChange() {
    form(3);
    cutOff(startIdle(4, address(4)));
    Answer<Outcome<MemberResult>> slow = request(node(1), new Add(id(4), address(4), false, true));

    change(node(1), new Remove(id(3)));

    assertThat(slow.isThere()).isFalse();
    refusalOf(slow, Reason.MEMBER_UNREACHABLE, Fate.NOT_APPLIED);
  }

  @Test
  void aLearnerAtAMistypedAddressCostsNoQuorumAndCanBeRemoved() {
    form(3);
    node(3).kill();

    change(node(1), new Add(id(4), "typo:9001", false, false));
    pass(2_000);

    assertThat(member(4).progress().promotionBlocker()).isEqualTo("does not respond");
    assertThat(member(4).progress().contactAgeNanos()).isEqualTo(-1);
    assertServes(node(2));
    assertThat(change(node(1), new Remove(id(4))).changed()).isTrue();
  }

  @Test
  void assignsTheLowestIdThatWasNeverUsed() {
    form(3);
    change(node(1), new Remove(id(2)));

    assertThat(change(node(3), new Add(null, address(4), false, false)).node()).isEqualTo(id(4));
    refused(new Add(null, address(4), false, false), Reason.ADDRESS_IN_USE);
    joinAsVoter(4);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_000})
  void aRemovalThatEndangersTheQuorumNamesTheSilentVoter(int millisSinceCrash) {
    form(3);
    node(3).kill();
    pass(millisSinceCrash);

    assertThat(refused(new Remove(id(2)), Reason.QUORUM_AT_RISK).sentence())
        .endsWith("repair, replace or remove node 3 first");
    change(node(2), new Remove(id(3)));
    change(node(1), new Remove(id(2)));
    refused(new Remove(id(1)), Reason.LAST_VOTER);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theLeaderHandsOverBeforeItIsRemoved(int through) {
    form(3);

    MemberResult result = change(node(through), new Remove(id(1)));

    assertThat(result.list().members())
        .extracting(MemberStatus::node)
        .containsExactly(id(2), id(3));
    awaitCondition(node(1), "removed: node 1 was removed");
    assertServes(node(3));
  }

  @Test
  void replacesAMemberOnlyOnceItIsSilent() {
    form(3);
    KvNode old = node(3);
    KvNode successor = startIdle(3, "kv6:9001");

    assertThat(refused(new Replace(id(3), "kv6:9001"), Reason.MEMBER_EXISTS).sentence())
        .contains("still responds at kv3:9001");
    old.kill();
    pass(500);
    refused(new Replace(id(3), "typo:9001"), Reason.MEMBER_UNREACHABLE);
    change(node(2), new Replace(id(3), "kv6:9001"));

    assertServes(awaitRole(successor, MemberRole.VOTER));
    assertThat(roles()).containsExactly("1 voter", "2 voter", "3 voter");
  }

  @Test
  void updatesTheAddressOfARunningMember() {
    form(3);
    network.aliases.put("three.example:9001", address(3));

    change(node(1), new Update(id(3), "three.example:9001"));

    assertThat(member(3).address()).isEqualTo("three.example:9001");
    assertServes(node(3));
  }

  @Test
  void aPromotionCanWaitForTheAdmission() {
    form(3);
    joinAsReplica(4);
    pass(15_000);
    assertThat(roles()).endsWith("4 replica");

    MemberResult result = change(node(4), new Promote(id(4), true));

    assertThat(result.changed()).isTrue();
    assertThat(result.list().configuration().voters()).isEqualTo(4);
  }

  @Test
  void aPromotionThatTimesOutAfterItsCommitSaysSo() {
    form(3);
    joinAsReplica(4);
    change(node(1), new Add(id(5), address(5), false, false));

    Answer<Outcome<MemberResult>> promotion =
        request(node(2), new Promote(id(4), true), MemberRequest.UNCONDITIONAL, 2_000);

    assertThat(refusalOf(promotion, Reason.MEMBER_NOT_CAUGHT_UP, Fate.APPLIED).sentence())
        .contains("waiting for a second learner");
  }

  @Test
  void aDeposedLeaderDoesNotAnswerFromItsOldMembership() {
    form(3);
    KvNode replica = joinAsReplica(4);
    cutOff(node(1));

    Answer<Outcome<MemberResult>> satisfied =
        request(node(1), new Add(id(4), replica.address, true, true));
    Answer<Outcome<MemberList>> list = listThrough(node(1));

    refusalOf(satisfied, Reason.NO_LEADER, Fate.NOT_APPLIED);
    refusalOf(list, Reason.NO_LEADER, Fate.NOT_APPLIED);
  }

  @Test
  void anUncommittedChangeIsUnknownAtTheDeadline() {
    form(3);
    Answer<Outcome<MemberResult>> answer =
        proposeAndCutOff(new Add(null, address(4), false, false));

    Refusal refusal = refusalOf(answer, Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN);

    assertThat(refusal.details()).containsEntry("retrySafe", "false");
  }

  @Test
  void aChangeThatANewLeaderOverwroteIsMadeAgain() {
    form(3);
    Answer<Outcome<MemberResult>> answer =
        proposeAndCutOff(new Add(id(4), address(4), true, false));
    eventually(() -> leads(node(2)) || leads(node(3)));

    network.heal();

    assertThat(await(answer).get().changed()).isTrue();
    assertThat(roles()).endsWith("4 replica");
  }

  @Test
  void aChangeInFlightIsUnknownIfTheNodeStops() {
    form(3);
    Answer<Outcome<MemberResult>> answer =
        proposeAndCutOff(new Add(id(4), address(4), true, false));

    node(1).stop();

    assertThat(refusalOf(answer, Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN).details())
        .containsEntry("cause", "STOPPING");
  }

  @Test
  void aForwardedChangeIsUnknownIfTheLeaderDies() {
    form(3);
    Answer<Outcome<MemberResult>> answer =
        request(node(2), new Add(id(4), address(4), true, false));
    until(() -> node(1).machine.membership().isMember(id(4)));

    node(1).kill();

    refusalOf(answer, Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN);
    assertThat(roles()).endsWith("4 replica");
  }

  @Test
  void aChangeWaitsForAnElection() {
    form(3);
    node(1).kill();

    assertThat(change(node(2), new Remove(id(1))).changed()).isTrue();
  }

  @Test
  void limitsOpenRequests() {
    form(3);
    cutOff(node(1));
    List<Answer<Outcome<MemberList>>> open =
        Stream.generate(() -> listThrough(node(1))).limit(128).toList();

    refusalOf(listThrough(node(1)), Reason.OVERLOADED, Fate.NOT_APPLIED);

    assertThat(open).noneMatch(Answer::isThere);
    network.heal();
    open.forEach(answer -> assertThat(await(answer).refusal()).isNull());
  }

  @Test
  void aLoneNodeAcceptsAChangeRightAfterItsStart() {
    foundToGrow();
    KvNode second = startIdle(2, address(2));
    node(1).start();
    node(1).submit(put("first"));

    change(node(1), new Add(id(2), address(2), false, true));

    assertServes(awaitRole(second, MemberRole.VOTER));
  }

  @Test
  void aNewClusterAcceptsAChangeRightAfterItsStart() {
    found(3);
    nodes.forEach(KvNode::start);
    nodes.forEach(node -> node.submit(put("first")));

    assertThat(change(node(2), new Add(id(4), address(4), true, false)).changed()).isTrue();
  }

  /** The leader appends the change, and no other node receives it. */
  private Answer<Outcome<MemberResult>> proposeAndCutOff(MemberRequest.Change change) {
    network.loses =
        (from, message) ->
            from.equals(id(1))
                && message instanceof PeerMessage.Core core
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty();
    Answer<Outcome<MemberResult>> answer = request(node(1), change);
    eventually(() -> node(1).status().configuration().index() > 0);
    cutOff(node(1));
    pass(1);
    network.loses = (from, message) -> false;
    assertThat(node(1).requests().header().configurationIndex()).as("only committed ones").isZero();
    return answer;
  }
}
