package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.errors.Refusal.Reason.MEMBER_UNFIT;

import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.contract.MemberRequest.Add;
import raftkv.node.contract.MemberRequest.Promote;
import raftkv.node.contract.MemberRole;
import raftkv.node.turn.JoinSettings;

/** A cluster that grows from one node (safety rule 13.24). */
final class SoleFounderTest extends MemberCluster {
  private static final String REMEDY = "restart it with --join-required " + address(2);

  @Test
  void itGetsNoSecondVoterUntilItCanRejoin() {
    form(1);
    write(node(1), put("kept"));
    KvNode second = startJoiner(2);
    awaitCondition(second, REMEDY);
    assertThat(refused(new Add(id(2), address(2), false, true), MEMBER_UNFIT).sentence())
        .contains(REMEDY);
    assertThat(roles()).containsExactly("1 voter");

    requireAllThree(node(1)).restart();
    awaitRole(second, MemberRole.VOTER);
    joinAsVoter(3);
    assertThat(node(1).status().wouldFormSecondCluster()).isFalse();
    node(1).kill();

    KvNode wiped = awaitRole(start(requireAllThree(create(1))), MemberRole.VOTER);
    assertThat(wiped.machine.get(ValueCluster.key("kept"))).isNotNull();
  }

  @Test
  void itsOwnAddressIsNoWayBack() {
    found(1);
    List<String> own = List.of(address(1));
    node(1).tuning = config -> config.withJoin(new JoinSettings(own, "clients:9001", false, false));
    lead(start(node(1)));

    awaitCondition(startJoiner(2), REMEDY);
  }

  @Test
  void itDoesNotWaitForItsOwnAddress() {
    found(1);
    JoinSettings unreachable = new JoinSettings(List.of("nat:9001"), "nat:9001", false, false);
    node(1).tuning = config -> config.withJoin(unreachable);

    assertServes(start(node(1)));
  }

  @Test
  void itDoesNotTakeItsOwnResponseForThatOfTheCluster() {
    formToGrow();
    List<KvNode> others = List.of(joinAsVoter(2), joinAsVoter(3));
    write(node(1), put("kept"));
    pass(200);
    running().toList().forEach(KvNode::kill);

    KvNode wiped = start(joinService(create(1), List.of()));
    pass(5_000);

    assertThat(wiped.status().raft().lastIndex()).isZero();
    assertThat(wiped.status().condition().text())
        .contains("service:9001 leads to this node", "Only for a new cluster")
        .doesNotContain("remove it");
    others.forEach(KvNode::start);
    network.aliases.put("service:9001", address(2));
    awaitRole(wiped, MemberRole.VOTER);
    assertThat(wiped.machine.get(ValueCluster.key("kept"))).isNotNull();
  }

  @Test
  void itFormsIfItRequiresOnlyItself() {
    found(1);

    assertServes(start(joinService(node(1), List.of(address(1)))));
  }

  /** The name is meant for all nodes, but leads to node 1 for now. */
  private KvNode joinService(KvNode node, List<String> required) {
    network.aliases.put("service:9001", address(1));
    List<String> all = List.of(address(1), "service:9001");
    node.tuning =
        config -> config.withJoin(new JoinSettings(all, required, node.address, false, false));
    return node;
  }

  @Test
  void itTakesAReplicaButDoesNotPromoteIt() {
    form(1);
    joinAsReplica(2);

    assertThat(refused(new Promote(id(2), false), MEMBER_UNFIT).sentence()).contains(REMEDY);
    assertThat(node(1).status().wouldFormSecondCluster()).isFalse();
  }

  @Test
  void oneThatHasVotersAlreadyStartsAndWarns() {
    formToGrow();
    joinAsVoter(2);

    node(1).tuning = UnaryOperator.identity();
    List<String> warnings =
        warningsDuring(() -> {
          node(1).restart();
          lead(node(1));
        });

    assertThat(warnings).anyMatch(line -> line.contains("would form a second cluster"));
    assertThat(node(1).status().wouldFormSecondCluster()).isTrue();
    assertThat(node(2).status().wouldFormSecondCluster()).isFalse();
    // Refusing the third would leave a cluster that tolerates no failure.
    assertServes(joinAsVoter(3));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--join-required", "--join"})
  void aWipedSoleFounderWaitsForRequiredNodesAndRejoins(String option) {
    formToGrow();
    List<KvNode> others = List.of(joinAsVoter(2), joinAsVoter(3));
    write(node(1), put("kept"));
    pass(200);
    running().toList().forEach(KvNode::kill);

    KvNode wiped = create(1);
    start(option.equals("--join") ? joinAllThree(wiped) : requireAllThree(wiped));
    for (int starts = 0; starts < 2; starts++) {
      wiped.restart();
      pass(20_000);
      assertThat(wiped.status().raft().lastIndex()).isZero();
      assertThat(wiped.status().condition().text())
          .startsWith("forming")
          .contains(address(2), address(3), "start each, or remove it from " + option + " if");
    }
    others.forEach(KvNode::start);

    awaitRole(wiped, MemberRole.VOTER);
    assertThat(wiped.machine.get(ValueCluster.key("kept"))).isNotNull();
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSoleFounderFormsOnceEveryRequiredNodeHasSaidThatItIsBlank(boolean hasJoinRequired) {
    found(1);
    start(hasJoinRequired ? requireAllThree(node(1)) : joinAllThree(node(1)));
    startJoiner(2);
    pass(10_000);
    assertThat(node(1).status().condition().text()).contains(address(3)).doesNotContain(address(2));

    startJoiner(3);

    nodes.forEach(node -> awaitRole(node, MemberRole.VOTER));
  }

  @Test
  void bothOfTwoVotersWarnThatTheyTolerateNoFailure() {
    List<String> warnings =
        warningsDuring(() -> {
          formToGrow();
          joinAsVoter(2);
          joinAsVoter(3);
        });

    assertThat(warnings.stream().filter(line -> line.contains("tolerate no failure")))
        .map(line -> line.substring(line.indexOf("node=")))
        .containsExactly("node=1", "node=2");
  }

  private KvNode joinAllThree(KvNode node) {
    List<String> all = List.of(address(1), address(2), address(3));
    node.tuning = config -> config.withJoin(new JoinSettings(all, node.address, false, false));
    return node;
  }

  /** As in the Helm chart, whose Service leads nowhere until a pod is ready. */
  private KvNode requireAllThree(KvNode node) {
    List<String> required = List.of(address(1), address(2), address(3));
    List<String> all = List.of(address(1), address(2), address(3), "service:9001");
    node.tuning =
        config -> config.withJoin(new JoinSettings(all, required, node.address, false, false));
    return node;
  }
}
