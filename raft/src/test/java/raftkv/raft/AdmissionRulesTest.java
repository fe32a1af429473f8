package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.at;

import org.junit.jupiter.api.Test;

/** Safety rule 5.4 on the leader's side: the cases that no golden script covers. */
class AdmissionRulesTest {
  private static final VoterIdentity NEW = new VoterIdentity(new Incarnation(9, 9), false);

  private final PaperNode leader = new PaperNode(3, 1, 1, 1);

  private void hear(int from, long match, long round, VoterIdentity identity) {
    leader.hear(
        from,
        leader.core().term(),
        new RaftMessage.AppendEntriesReply(match, round, null, identity, Abilities.ALL));
  }

  private EntryKind lastKind() {
    return leader.core().log().entry(leader.core().log().lastIndex()).kind();
  }

  @Test
  void proposesOnlyOnceTheFirstEntryOfItsTermIsCommitted() {
    leader.lead();
    hear(3, 4, 1, NEW);
    assertThat(lastKind()).isEqualTo(EntryKind.NOOP);

    hear(2, 4, 1, PaperNode.identity(2));
    hear(3, 4, 1, NEW);

    assertThat(lastKind()).isEqualTo(EntryKind.ADMIT);
    assertThat(leader.core().log().last()).isEqualTo(at(5, 2));
  }

  /** A new leader's commit index says nothing about how much a peer lacks. */
  @Test
  void doesNotTakeAPeerForCaughtUpThatOnlyReachedAnOutdatedCommitIndex() {
    leader.lead();
    hear(3, 1, 1, NEW);
    hear(2, 4, 1, PaperNode.identity(2));

    hear(3, 2, 1, NEW);

    assertThat(leader.view().peers().get(1).obstacle()).isEqualTo(Obstacle.CATCHING_UP);
    assertThat(lastKind()).isEqualTo(EntryKind.NOOP);
  }

  @Test
  void proposesItOnce() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    hear(3, 4, 1, NEW);
    hear(3, 5, 2, NEW);
    hear(3, 5, 2, NEW);

    assertThat(leader.core().log().lastIndex()).isEqualTo(5);
  }

  /**
   * A node that says it is admitted was named before, so this is an older volume. It would count
   * too early.
   */
  @Test
  void proposesNobodyWhoSaysThatItIsAdmitted() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));

    hear(3, 4, 1, new VoterIdentity(NEW.incarnation(), true));

    assertThat(leader.core().log().lastIndex()).isEqualTo(4);
  }

  /** The follower's entries were matched before. Only its identity changes. */
  @Test
  void commitsWithAPeerThatBeginsToCount() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    hear(3, 4, 1, NEW);
    hear(2, 5, 2, PaperNode.identity(2));
    leader.propose("x");
    hear(3, 6, 3, NEW);
    assertThat(leader.core().commitIndex()).isEqualTo(5);

    hear(3, 6, 3, new VoterIdentity(NEW.incarnation(), true));

    assertThat(leader.core().commitIndex()).isEqualTo(6);
  }

  @Test
  void proposesNothingDuringATransfer() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.transferTo(2);

    hear(3, 4, 1, NEW);

    assertThat(leader.core().log().lastIndex()).isEqualTo(4);
  }

  /** Safety rule 13.7: node 2 has fallen silent, and the wiped node itself is no help. */
  @Test
  void proposesNothingThatNoMajorityCouldCommit() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.pass(300);

    hear(3, 4, 2, NEW);

    assertThat(leader.view().peers().get(1).obstacle()).isEqualTo(Obstacle.NO_QUORUM);
    assertThat(lastKind()).isEqualTo(EntryKind.NOOP);
  }

  /** The peer caught up while it could not be admitted, and has stalled since. */
  @Test
  void doesNotTakeAPeerForCaughtUpThatHasFallenBehindAgain() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.propose("x");
    leader.propose("y");
    hear(2, 5, 3, PaperNode.identity(2));
    hear(3, 4, 3, NEW);
    hear(2, 6, 3, PaperNode.identity(2));
    Abilities fenced = new Abilities(false, false, true);
    leader.hear(3, 2, new RaftMessage.AppendEntriesReply(5, 3, null, NEW, fenced));
    assertThat(leader.view().peers().get(1).obstacle()).isEqualTo(Obstacle.UNHEALTHY);
    leader.pass(160);

    hear(3, 5, 4, NEW);

    assertThat(leader.view().peers().get(1).obstacle()).isEqualTo(Obstacle.CATCHING_UP);
  }

  /** Under load the peer never has every entry. A lap within 150 ms is enough. */
  @Test
  void takesAPeerForCaughtUpThatDoesALapInTime() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.propose("x");
    hear(2, 5, 2, PaperNode.identity(2));
    hear(3, 4, 2, NEW);
    assertThat(lastKind()).as("behind the lap's end").isEqualTo(EntryKind.COMMAND);
    leader.propose("y");
    hear(2, 6, 3, PaperNode.identity(2));

    hear(3, 5, 3, NEW);

    assertThat(lastKind()).isEqualTo(EntryKind.ADMIT);
  }

  /** A disk that needs longer than a timeout for each force. Its laps get no shorter than that. */
  @Test
  void takesAPeerForCaughtUpWhoseLapsGetNoShorter() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.propose("x");
    hear(2, 5, 2, PaperNode.identity(2));
    hear(3, 4, 2, NEW);
    leader.propose("y");
    hear(2, 6, 3, PaperNode.identity(2));
    leader.pass(160);
    hear(3, 5, 3, NEW);
    leader.propose("z");
    hear(2, 7, 5, PaperNode.identity(2));
    assertThat(lastKind()).as("behind the first lap").isEqualTo(EntryKind.COMMAND);
    leader.pass(160);

    hear(3, 6, 5, NEW);

    assertThat(lastKind()).isEqualTo(EntryKind.ADMIT);
  }

  @Test
  void letsAPeerRunAnotherLapIfTheLastTookLong() {
    leader.lead();
    hear(2, 4, 1, PaperNode.identity(2));
    leader.propose("x");
    hear(2, 5, 2, PaperNode.identity(2));
    hear(3, 4, 2, NEW);
    leader.propose("y");
    hear(2, 6, 3, PaperNode.identity(2));
    leader.pass(160);

    hear(3, 5, 3, NEW);

    assertThat(lastKind()).isEqualTo(EntryKind.COMMAND);
  }
}
