package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.at;
import static raftkv.raft.PaperNode.id;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.NodeView.RoleName;

/** Disks and links that take longer than an election timeout (ADR 112). */
class SlowElectionTest {
  private static final long MILLI = 1_000_000;

  private final PaperNode node = new PaperNode(3, 1);

  private void passInSteps(int millis) {
    for (int passed = 0; passed < millis; passed += 10) {
      node.pass(10);
    }
  }

  @Test
  void aVoteElectsAlthoughItArrivesAfterSeveralTimeouts() {
    node.campaign();
    passInSteps(1_000);
    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);

    node.hearVote(2);

    assertThat(node.role()).isEqualTo(RoleName.LEADER);
    assertThat(node.core().term()).isEqualTo(2);
  }

  @Test
  void aLeaderThatSteppedDownIsNotElectedAgainByLateVotes() {
    node.lead();
    passInSteps(2_400);
    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);

    node.hearVote(2);
    node.hearVote(3);

    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);
  }

  @Test
  void aVotersTimeoutBeginsWhenItsVoteIsDurable() {
    node.slowDisk();
    node.hear(2, 2, new RaftMessage.RequestVote(at(1, 1), false));
    passInSteps(1_000);
    node.diskDone();
    passInSteps(140);
    assertThat(node.role()).isEqualTo(RoleName.FOLLOWER);

    passInSteps(170);
    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);
  }

  @Test
  void aPreVoteDoesNotOvertakeTheVote() {
    node.hear(3, 2, new RaftMessage.PreVoteReply(2, false, null, PaperNode.identity(3)));
    node.slowDisk();
    node.hear(2, 2, new RaftMessage.RequestVote(at(1, 1), false));
    node.hear(2, 2, new RaftMessage.PreVote(3, at(1, 1)));
    node.diskDone();

    assertThat(node.said())
        .map(sent -> sent.message().getClass().getSimpleName())
        .containsExactly("RequestVoteReply", "PreVoteReply");
  }

  @Test
  void failedElectionsBackOffUntilThereIsALeader() {
    List<Long> timeouts = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      node.campaign();
      timeouts.add(node.core().timer().timeoutNanos() / MILLI);
    }
    assertThat(timeouts.subList(0, 2)).allMatch(millis -> millis <= 300);
    assertThat(timeouts).anyMatch(millis -> millis > 1_500).allMatch(millis -> millis <= 2_300);

    node.hearAppend(2, node.core().term(), at(1, 1), 1);
    assertThat(node.core().timer().timeoutNanos()).isLessThanOrEqualTo(300 * MILLI);
  }

  private void arriveFor(int peer, int millis) {
    for (int passed = 0; passed < millis; passed += 50) {
      node.turn(core -> core.messageArriving(id(peer)));
      node.pass(50);
    }
  }

  @Test
  void aLeaderWhoseAppendIsStillArrivingIsNotSilent() {
    node.hearHeartbeat(at(1, 1), 1);
    arriveFor(2, 1_000);
    node.said();

    node.hear(3, 1, new RaftMessage.PreVote(2, at(1, 1)));
    assertThat(node.last(3, RaftMessage.PreVoteReply.class).granted()).isFalse();
    arriveFor(2, 50);
    assertThat(node.said(2, RaftMessage.AppendEntriesReply.class)).hasSize(1);
  }

  @Test
  void longMessagesOfAnotherNodeDoNotKeepTheLeader() {
    node.hearHeartbeat(at(1, 1), 1);
    arriveFor(3, 350);

    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);
  }

  @Test
  void longMessagesOfALeaderThatSteppedDownDoNotKeepIt() {
    node.hearHeartbeat(at(1, 1), 1);
    node.hear(2, 1, new RaftMessage.PreVote(2, at(1, 1)));
    arriveFor(2, 350);

    assertThat(node.role()).isEqualTo(RoleName.PRE_CANDIDATE);
  }
}
