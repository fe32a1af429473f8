package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Thesis §6.2: a leader steps down if no majority answers. ADR 112 has the times. */
class Thesis62CheckQuorumTest {
  private static PaperNode leader() {
    PaperNode node = new PaperNode(5, 1);
    node.lead();
    return node;
  }

  @Test
  void stepsDownWithoutAMajority() {
    PaperNode node = leader();
    for (int i = 0; i < 34; i++) {
      assertThat(node.core().isLeader()).isTrue();
      assertThat(node.core().areRoundsDelayed()).isEqualTo(i > 5);
      node.pass(60);
      node.hearAck(2, 1, i + 1);
    }

    assertThat(node.role()).isEqualTo(NodeView.RoleName.FOLLOWER);
    assertThat(node.core().term()).isEqualTo(2);
  }

  @Test
  void goesOnAsLongAsAMajorityAnswers() {
    PaperNode node = leader();
    for (int i = 0; i < 20; i++) {
      node.pass(60);
      long round = node.last(2, RaftMessage.AppendEntries.class).round();
      node.hearAck(2, 1, round);
      node.hearAck(3, 1, round);
    }

    assertThat(node.core().isLeader()).isTrue();
  }

  /** Answers that wait in queues keep a leader, but prove nothing about the present. */
  @Test
  void isKeptButNotFreshByEchoesOfOldRounds() {
    PaperNode node = leader();
    long began = node.core().now();
    for (int i = 0; i < 50; i++) {
      node.pass(60);
      node.hearAck(2, 2, 1);
      node.hearAck(3, 2, 1);
    }

    assertThat(node.core().isLeader()).isTrue();
    assertThat(node.core().areRoundsDelayed()).isFalse();
    assertThat(node.last(2, RaftMessage.AppendEntries.class).quorumContactAgeNanos())
        .isEqualTo(node.core().now() - began);
  }

  @Test
  void waitsOnlyAnElectionTimeoutForAMajorityWhoseLinksBroke() {
    PaperNode node = leader();
    for (int peer = 2; peer <= 4; peer++) {
      NodeId lost = PaperNode.id(peer);
      node.turn(core -> core.linkLost(lost));
    }
    node.pass(310);

    assertThat(node.core().isLeader()).isFalse();
  }

  /** Safety rule 2.2: nodes that do not count do not keep a leader in office. */
  @Test
  void isNotKeptAliveByWipedNodes() {
    PaperNode node = leader();
    VoterIdentity wiped = new VoterIdentity(new Incarnation(9, 9), true);
    for (int i = 0; i < 34; i++) {
      node.pass(60);
      for (int peer = 2; peer <= 5 && node.core().isLeader(); peer++) {
        node.hear(
            peer, 2, new RaftMessage.AppendEntriesReply(1, i + 1, null, wiped, Abilities.ALL));
      }
    }

    assertThat(node.core().isLeader()).isFalse();
  }

  /** Stepping down in the same term does not free the vote. */
  @Test
  void keepsItsVoteWhenItStepsDown() {
    PaperNode node = leader();
    node.pass(2_060);

    assertThat(node.core().isLeader()).isFalse();
    assertThat(node.view().votedFor()).isEqualTo(PaperNode.id(1));
  }
}
