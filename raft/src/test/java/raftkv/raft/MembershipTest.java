package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.raft.PaperNode.id;
import static raftkv.raft.PaperNode.identity;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Safety rule 13.1: what CONFIG and ADMIT entries do to the membership. */
class MembershipTest {
  private static final VoterIdentity NEW = new VoterIdentity(new Incarnation(9, 9), false);

  private static Membership founded(int voters) {
    return new Membership(
        new ClusterId(1, 1),
        IntStream.rangeClosed(1, voters)
            .mapToObj(n -> new Membership.Named(id(n), identity(n).incarnation(), false))
            .toList());
  }

  private static Roster listing(int members) {
    return new Roster(
        10,
        IntStream.rangeClosed(1, members)
            .mapToObj(n -> new Roster.Member(id(n), "kv" + n + ":1", false))
            .toList(),
        List.of());
  }

  @Test
  void aNewIdIsALearner() {
    Membership membership = founded(2).with(listing(3));

    assertThat(membership.voters()).containsExactly(id(1), id(2));
    assertThat(membership.learners()).containsExactly(id(3));
    assertThat(membership.counts(id(3), identity(3))).isFalse();
  }

  @Test
  void aPromotedLearnerCountsAtOnceButAWipedVoterDoesNot() {
    Membership membership =
        founded(2)
            .with(listing(3))
            .with(new Admission(id(2), NEW.incarnation()))
            .with(new Admission(id(3), NEW.incarnation()));

    assertThat(membership.counts(id(3), NEW)).isTrue();
    assertThat(membership.counts(id(2), NEW)).isFalse();
    assertThat(membership.configurationIndex()).isEqualTo(10);
  }

  @Test
  void admitsNoNodeThatIsNotListed() {
    Membership membership = founded(2).with(listing(3));

    assertThat(membership.with(new Admission(id(4), NEW.incarnation()))).isEqualTo(membership);
  }

  @Test
  void dropsAtMostOneVoterAndNeverTheLast() {
    assertThat(founded(3).with(listing(2)).voters()).containsExactly(id(1), id(2));
    assertThatThrownBy(() -> founded(3).with(listing(1))).hasMessageContaining("at most one");
    assertThatThrownBy(() -> founded(1).with(listing(2).without(11, id(1))))
        .hasMessageContaining("last voter");
  }

  @Test
  void assignsUnusedIdsFirstAndThenTheOneRemovedLongestAgo() {
    Roster full = listing(NodeId.MAX);

    assertThat(founded(1).with(listing(3).without(11, id(2))).nextFreeId()).isEqualTo(id(4));
    assertThat(founded(1).with(full.without(11, id(9)).without(12, id(2))).nextFreeId())
        .isEqualTo(id(9));
    assertThat(founded(1).with(full).nextFreeId()).isNull();
  }

  @Test
  void aMajorityConsistsOfVoters() {
    Configuration configuration = Configuration.of(List.of(), founded(3).with(listing(5)), null);

    assertThat(configuration.members()).hasSize(5);
    assertThat(configuration.majority()).isEqualTo(2);
  }
}
