package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.id;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.raft.ChangeResult.Reason;

/** Safety rule 13.7: voters that respond to heartbeats, but cannot help to commit. */
class RollCallTest {
  private static final Abilities FULL = new Abilities(false, false, false);
  private static final Abilities HUNG = new Abilities(false, false, true);
  private static final MemberChange REMOVE_2 = new MemberChange.Remove(id(2));
  private static final Map<NodeId, String> ADDRESSES =
      Map.of(id(1), "kv1:1", id(2), "kv2:1", id(3), "kv3:1");

  private final PaperNode leader = new PaperNode(3, 1);
  private long round;
  private long arrivalNanos;

  @BeforeEach
  void lead() {
    leader.lead();
    for (int i = 0; i < 10; i++) {
      beat();
      hear(2, 2, Abilities.ALL);
      hear(3, 2, Abilities.ALL);
    }
    arrivalNanos = leader.core().now();
  }

  private void beat() {
    leader.expire();
    round = leader.last(2, RaftMessage.AppendEntries.class).round();
  }

  private void hear(int from, long match, Abilities abilities) {
    RaftMessage reply =
        new RaftMessage.AppendEntriesReply(match, round, null, PaperNode.identity(from), abilities);
    leader.turn(core -> {
      core.peerReachedAt(id(from), TestNode.addressOf(id(from)));
      core.step(new Envelope(id(from), id(1), core.term(), reply));
    });
  }

  private ChangeResult ask(MemberChange change) {
    AtomicReference<ChangeResult> result = new AtomicReference<>();
    leader.turn(core ->
        result.set(core.changeMembers(change, OptionalLong.empty(), ADDRESSES, arrivalNanos)));
    return result.get();
  }

  private static ChangeResult blamed(int node) {
    return new ChangeResult.Refused(Reason.NO_QUORUM, List.of(id(node)));
  }

  @Test
  void aRemovalDoesNotRelyOnAFullDiskUntilItHasRoomAgain() {
    hear(3, 2, FULL);

    assertThat(leader.view().spareVoters()).isZero();
    assertThat(ask(REMOVE_2)).isEqualTo(blamed(3));
    assertThat(leader.view().lastIndex()).as("no test write uses the reserve").isEqualTo(2);

    hear(3, 2, Abilities.ALL);
    assertThat(leader.view().spareVoters()).isOne();
    assertThat(ask(REMOVE_2)).isEqualTo(new ChangeResult.Wait());
    hear(3, 3, Abilities.ALL);
    assertThat(ask(REMOVE_2)).isInstanceOf(ChangeResult.Proposed.class);
  }

  @Test
  void aNewLeaderDoesNotAssumeSpaceOnAVoterThatHasNotReplied() {
    PaperNode fresh = new PaperNode(3, 1);
    fresh.lead();
    Followers followers = ((Leader) fresh.core().role()).followers();

    Check.present(followers.of(id(3)), "a voter").heard(PaperNode.identity(3), FULL, 1, 0);
    assertThat(followers.hasSpaceOnMajority()).isFalse();

    Check.present(followers.of(id(2)), "a voter").heard(PaperNode.identity(2), Abilities.ALL, 1, 0);
    assertThat(followers.hasSpaceOnMajority()).isTrue();
  }

  @Test
  void theVoterWithTheFullDiskCanBeRemoved() {
    hear(3, 2, FULL);
    MemberChange remove = new MemberChange.Remove(id(3));

    ask(remove);
    hear(2, 3, Abilities.ALL);

    assertThat(ask(remove)).isInstanceOf(ChangeResult.Proposed.class);
  }

  @Test
  void aRemovalDoesNotRelyOnTheLeadersOwnFullDisk() {
    leader.turn(core -> core.allow(FULL));

    assertThat(ask(REMOVE_2)).isEqualTo(blamed(1));
  }

  @Test
  void aRemovalWaitsForTheLeadersOwnTestWrite() {
    leader.slowDisk();
    ask(REMOVE_2);
    hear(3, 3, Abilities.ALL);
    assertThat(ask(REMOVE_2)).isEqualTo(new ChangeResult.Wait());

    leader.diskDone();

    assertThat(ask(REMOVE_2)).isInstanceOf(ChangeResult.Proposed.class);
  }

  /** In an idle cluster, not even the node itself knows that its disk hangs. */
  @Test
  void aRemovalIsRefusedIfARemainingVoterNeverStoresTheTestWrite() {
    int beats = 0;
    while (ask(REMOVE_2) instanceof ChangeResult.Wait && beats++ < 100) {
      beat();
      hear(2, 3, Abilities.ALL);
      hear(3, 2, Abilities.ALL);
    }

    assertThat(ask(REMOVE_2)).isEqualTo(blamed(3));
    assertThat(leader.view().lastIndex()).as("one test write for all attempts").isEqualTo(3);
  }

  @Test
  void aRemovalDoesNotRelyOnAVoterThatWaitsForASnapshot() {
    leader.propose("x");
    leader.propose("y");
    hear(2, 4, Abilities.ALL);
    leader.turn(core -> core.linkLost(id(3)));
    Membership members = leader.view().configuration().latest();
    leader.turn(core -> core.snapshotSaved(new SnapshotMeta(PaperNode.at(4, 2), members), 4));
    beat();
    hear(3, 2, Abilities.ALL);

    assertThat(leader.view().spareVoters()).isZero();
    assertThat(ask(REMOVE_2)).isEqualTo(blamed(3));
  }

  @Test
  void aPromotionDoesNotRelyOnHungDisks() {
    addReplica();
    hear(2, 3, HUNG);
    hear(3, 3, HUNG);

    assertThat(ask(new MemberChange.Promote(id(4))))
        .isEqualTo(new ChangeResult.Refused(Reason.NO_QUORUM, List.of(id(2), id(3))));
  }

  @Test
  void aReplicaGetsItsVoteOnlyAfterItHasStoredItsPromotion() {
    addReplica();
    assertThat(ask(new MemberChange.Promote(id(4)))).isInstanceOf(ChangeResult.Proposed.class);
    hear(2, 4, Abilities.ALL);

    hear(4, 3, Abilities.ALL);
    assertThat(leader.view().configuration().voters()).hasSize(3);

    hear(4, 4, Abilities.ALL);
    assertThat(leader.view().configuration().voters()).hasSize(4);
  }

  /** With node 3 back, the cluster no longer depends on the full disk. */
  @Test
  void aWipedVoterIsReadmittedBesideAFullDisk() {
    hear(2, 2, FULL);
    VoterIdentity wiped = new VoterIdentity(new Incarnation(9, 9), false);

    for (int i = 0; i < 2; i++) {
      beat();
      leader.hear(3, 2, new RaftMessage.AppendEntriesReply(2, round, null, wiped, Abilities.ALL));
    }

    assertThat(leader.core().log().entry(3).kind()).isEqualTo(EntryKind.ADMIT);
  }

  private void addReplica() {
    ask(new MemberChange.Add(id(4), "kv4:1", true));
    hear(2, 3, Abilities.ALL);
    beat();
    hear(4, 3, Abilities.ALL);
  }
}
