package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/** Safety rule 5.5: changes one field of a Hello at a time, and checks the refusal. */
class HandshakeTest {
  private static final ClusterId RED = new ClusterId(1, 1);
  private static final NodeId TWO = new NodeId(2);

  private final Handshake one = handshake(TestLink.settings(1, 11, Map.of(2, 9002, 3, 9003)), RED);
  private final Handshake two = handshake(TestLink.settings(2, 22, Map.of(1, 9001, 3, 9003)), RED);

  static Stream<Arguments> differences() {
    return Stream.of(
        different("node 1 was dialled as node 3 by node 2", hello -> hello.setReceiver(3)),
        different("node 3 responded where node 2 was expected", hello -> hello.setSender(3)),
        different(
            "node 2 has members [1, 2], node 1 has members [1, 2, 3]",
            hello -> hello.clearMembers().addMembers(1).addMembers(2)),
        different(
            "the cluster's data has format level 9, but node 1 supports only level 8",
            hello -> hello.setMinProtocol(9).setMaxProtocol(10)),
        different(
            "check their --data-dir and --peers",
            hello -> hello.setClusterId(WireBytes.ofClusterId(new ClusterId(2, 2)))));
  }

  @ParameterizedTest
  @MethodSource("differences")
  void differenceIsRefusedInOneSentence(String part, Consumer<Hello.Builder> change) {
    Hello.Builder hello = two.hello(new NodeId(1), 1).toBuilder();
    change.accept(hello);

    assertThat(one.refusal(hello.build(), TWO)).contains(part).doesNotContain("\n");
  }

  @Test
  void acceptsAValidHello() {
    Hello hello = two.hello(new NodeId(1), 1);

    assertThat(one.refusal(hello, TWO)).isNull();
    assertThat(one.refusal(hello, null)).isNull();
    assertThat(one.refusal(hello.toBuilder().clearClusterId().build(), TWO)).isNull();
    assertThat(one.warning(hello)).isNull();
  }

  private static Handshake program(int self, int newestLevel) {
    int peer = 3 - self;
    return handshake(
        TestLink.settings(
            self, self, Map.of(peer, 9000 + peer), PeerSettings.Limits.DEFAULT, newestLevel),
        RED);
  }

  /** While the data has level 1, nodes are replaced one at a time, in any order. */
  @Test
  void programsOfDifferentLevelsAcceptEachOtherUntilTheLevelRises() {
    Handshake old = program(1, 8);
    Handshake newer = program(2, 9);

    assertThat(old.refusal(newer.hello(new NodeId(1), 1), TWO)).isNull();
    assertThat(newer.refusal(old.hello(TWO, 1), new NodeId(1))).isNull();
  }

  /** Safety rule 5.8: both sides say the same, whoever has dialled. */
  @Test
  void olderProgramIsRefusedWhenTheLevelHasRisen() {
    Handshake old = program(1, 8);
    Handshake newer = program(2, 9);
    newer.requireLevel(9);

    String sentence =
        "the cluster's data has format level 9, but node 1 supports only level 8: install a"
            + " newer version there";
    assertThat(old.refusal(newer.hello(new NodeId(1), 1), TWO)).isEqualTo(sentence);
    assertThat(newer.refusal(old.hello(TWO, 1), new NodeId(1))).isEqualTo(sentence);
  }

  /** A new node without data knows the level, but does not have it yet. */
  @Test
  void programThatKnowsTheLevelIsAcceptedWithAndWithoutIt() {
    Handshake blank = program(1, 9);
    Handshake raised = program(2, 9);
    raised.requireLevel(9);

    assertThat(blank.refusal(raised.hello(new NodeId(1), 1), TWO)).isNull();
    assertThat(raised.refusal(blank.hello(TWO, 1), new NodeId(1))).isNull();
  }

  /** Safety rule 5.8: this holds although that program could read the data, which has level 1. */
  @Test
  void releaseBeforeTheOldestPeerIsRefusedWhoeverHasDialled() {
    Hello old = program(2, 7).hello(new NodeId(1), 1);
    Handshake current = program(1, 8);

    assertThat(current.refusal(old, TWO))
        .isEqualTo(current.refusal(old, null))
        .contains("node 2 runs a release before 1.7.0", "stop all nodes, then upgrade");
  }

  @Test
  void refusesStrangersAndItself() {
    Hello hello = two.hello(new NodeId(1), 1);

    assertThat(one.refusal(hello.toBuilder().setSender(9).build(), null))
        .contains("node 9 is not a peer of node 1");
    assertThat(one.refusal(hello.toBuilder().setSender(1).build(), null))
        .contains("node 1 is not a peer of node 1");
  }

  /** Safety rule 13.5. */
  @Test
  void listsAreNotComparedOnceTheMembersMayHaveChanged() {
    Handshake blank = program(1, 8);
    Hello stranger =
        program(2, 8).hello(new NodeId(1), 1).toBuilder().setSender(4).addMembers(4).build();

    assertThat(blank.refusal(stranger, null)).contains("--peers must name the same members");
    assertThat(blank.refusal(stranger.toBuilder().setMinProtocol(3).build(), null)).isNull();
    assertThat(blank.refusal(stranger.toBuilder().setConfigurationIndex(9).build(), null)).isNull();
    blank.requireLevel(3);
    assertThat(blank.refusal(stranger, null)).isNull();
  }

  /** Released versions compare this list with their own, also after a rollback. */
  @Test
  void helloListsTheFoundersOfTheDataEvenWithoutPeers() {
    KnownMembers<NodeAddress> members = new KnownMembers<>(List.of(), NodeAddress::parse);
    PeerSettings settings = TestLink.settings(2, 22, Map.of());
    settings.addressBook(members).membershipChanged(Hosts.founded(1, 2, 3));
    Handshake joined = new Handshake(settings, members, RED, () -> false);

    assertThat(joined.hello(new NodeId(1), 1).getMembersList()).containsExactly(1, 2, 3);
  }

  @Test
  void blankNodeThatAFormedClusterDoesNotListIsAdvisedToJoin() {
    Handshake four = handshake(TestLink.settings(4, 44, Map.of(1, 9001, 2, 9002)), RED);

    assertThat(four.unlistedWarning(two.hello(new NodeId(4), 1))).endsWith("use --join");
    assertThat(one.unlistedWarning(two.hello(new NodeId(1), 1))).isNull();
  }

  @Test
  void differentTimeoutsAreOnlyAWarning() {
    Hello hello =
        two.hello(new NodeId(1), 1).toBuilder()
            .setElectionTimeoutMaxMs(900)
            .setHeartbeatMs(70)
            .build();

    assertThat(one.refusal(hello, TWO)).isNull();
    assertThat(one.warning(hello))
        .contains("election timeout 150-900 ms there, 150-300 ms here")
        .contains("heartbeat 70 ms there, 50 ms here");
  }

  private static Handshake handshake(PeerSettings settings, ClusterId clusterId) {
    return new Handshake(
        settings,
        new KnownMembers<>(settings.founders(), NodeAddress::parse),
        clusterId,
        () -> false);
  }

  private static Arguments different(String part, Consumer<Hello.Builder> change) {
    return Arguments.of(part, change);
  }
}
