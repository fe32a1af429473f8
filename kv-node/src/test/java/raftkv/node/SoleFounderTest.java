package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.MemberRole;
import raftkv.node.turn.JoinSettings;

/** A cluster that grows from one node (safety rule 13.24). */
final class SoleFounderTest extends MemberCluster {
  @Test
  void aWipedSoleFounderWaitsForRequiredNodesAndRejoins() {
    form(1);
    List<KvNode> others = List.of(joinAsVoter(2), joinAsVoter(3));
    write(node(1), put("kept"));
    pass(200);
    running().toList().forEach(KvNode::kill);

    KvNode wiped = start(requireAllThree(create(1)));
    for (int starts = 0; starts < 2; starts++) {
      wiped.restart();
      pass(20_000);
      assertThat(wiped.status().raft().lastIndex()).isZero();
      assertThat(wiped.status().condition().text())
          .startsWith("forming")
          .contains(address(2), address(3));
    }
    others.forEach(KvNode::start);

    awaitRole(wiped, MemberRole.VOTER);
    assertThat(wiped.machine.get(ValueCluster.key("kept"))).isNotNull();
  }

  @Tag("long")
  @Test
  void aSoleFounderFormsOnceEveryRequiredNodeHasSaidThatItIsBlank() {
    found(1);
    start(requireAllThree(node(1)));
    startJoiner(2);
    pass(10_000);
    assertThat(node(1).status().condition().text()).contains(address(3)).doesNotContain(address(2));

    startJoiner(3);

    nodes.forEach(node -> awaitRole(node, MemberRole.VOTER));
  }

  @Test
  void bothOfTwoVotersWarnThatTheyTolerateNoFailure() {
    List<String> warnings =
        warningsDuring(
            () -> {
              form(1);
              joinAsVoter(2);
              joinAsVoter(3);
            });

    assertThat(warnings.stream().filter(line -> line.contains("tolerate no failure")))
        .map(line -> line.substring(line.indexOf("node=")))
        .containsExactly("node=1", "node=2");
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
