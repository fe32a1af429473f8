package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class VotingRulesTest {
  private static final NodeId ONE = new NodeId(1);
  private static final NodeId TWO = new NodeId(2);
  private static final NodeId THREE = new NodeId(3);
  private static final List<NodeId> MEMBERS = List.of(ONE, TWO, THREE);
  private static final LogPosition SOMEWHERE = new LogPosition(4, 2);

  private final VotingRules votingRules = new VotingRules(MEMBERS);

  private static Incarnation incarnation(int number) {
    return new Incarnation(7, number);
  }

  private static VoterIdentity identity(int number, boolean admitted) {
    return new VoterIdentity(incarnation(number), admitted);
  }

  private static LogEntry entry(long index, EntryKind kind, Bytes body) {
    return new TestFormat().encode(new LogPosition(index, 1), kind, body);
  }

  private static LogEntry settings() {
    List<Settings.Member> members =
        List.of(
            new Settings.Member(ONE, incarnation(1)),
            new Settings.Member(TWO, incarnation(2)),
            new Settings.Member(THREE, incarnation(3)));
    Settings settings = new Settings(new ClusterId(1, 2), members, Bytes.EMPTY);
    return entry(1, EntryKind.SETTINGS, settings.encode());
  }

  private static LogEntry admit(long index, NodeId node, int number) {
    return entry(index, EntryKind.ADMIT, new Admission(node, incarnation(number)).encode());
  }

  private static SortedMap<NodeId, VoterIdentity> grants(Object... pairs) {
    SortedMap<NodeId, VoterIdentity> grants = new TreeMap<>();
    for (int i = 0; i < pairs.length; i += 2) {
      grants.put((NodeId) pairs[i], (VoterIdentity) pairs[i + 1]);
    }
    return grants;
  }

  @Test
  void countsNobodyBeforeTheFirstEntry() {
    assertThat(votingRules.counts(ONE, identity(1, true))).isFalse();
    assertThat(votingRules.voters()).isEqualTo(MEMBERS);
  }

  @Test
  void countsTheIncarnationThatTheLogNamesAndNoOther() {
    votingRules.onAppend(settings());

    assertThat(votingRules.counts(TWO, identity(2, false))).isTrue();
    assertThat(votingRules.counts(TWO, identity(9, true))).isFalse();
    assertThat(votingRules.counts(TWO, null)).isFalse();
    assertThat(votingRules.counts(new NodeId(4), identity(2, true))).isFalse();
  }

  @Test
  void countsAnAdmittedIncarnationOnlyWhenItSaysSo() {
    votingRules.onAppend(settings());
    votingRules.onAppend(admit(2, TWO, 9));

    assertThat(votingRules.counts(TWO, identity(9, false))).isFalse();
    assertThat(votingRules.counts(TWO, identity(9, true))).isTrue();
    assertThat(votingRules.counts(TWO, identity(2, true))).isFalse();
  }

  @Test
  void takesNamesBackWhenTheLogIsCut() {
    votingRules.onAppend(settings());
    votingRules.onAppend(admit(2, TWO, 9));
    votingRules.onTruncate(2);

    assertThat(votingRules.counts(TWO, identity(2, false))).isTrue();

    votingRules.onTruncate(1);
    assertThat(votingRules.membership()).isNull();
  }

  @Test
  void keepsTheNamesOfACompactedPrefix() {
    votingRules.onAppend(settings());
    votingRules.onAppend(admit(2, TWO, 9));
    votingRules.onCompact(2);
    votingRules.onTruncate(3);

    assertThat(votingRules.counts(TWO, identity(9, true))).isTrue();
  }

  @Test
  void takesTheNamesOfASnapshot() {
    votingRules.onAppend(settings());
    Membership membership = Membership.of(Settings.decode(settings().body()));
    votingRules.onReset(membership.with(new Admission(THREE, incarnation(8))));

    assertThat(votingRules.counts(THREE, identity(8, true))).isTrue();
    assertThat(votingRules.counts(ONE, identity(1, false))).isTrue();
  }

  @Test
  void needsAllMembersForABlankCandidate() {
    assertThat(
            votingRules.elects(
                grants(ONE, identity(1, false), TWO, identity(2, false)), LogPosition.ZERO))
        .isFalse();
    assertThat(
            votingRules.elects(
                grants(ONE, identity(1, false), TWO, identity(2, false), THREE, identity(3, false)),
                LogPosition.ZERO))
        .isTrue();
  }

  @Test
  void electsWithAMajorityThatCounts() {
    votingRules.onAppend(settings());

    assertThat(votingRules.elects(grants(ONE, identity(1, false)), SOMEWHERE)).isFalse();
    assertThat(
            votingRules.elects(grants(ONE, identity(1, false), TWO, identity(9, true)), SOMEWHERE))
        .as("a wiped node's vote")
        .isFalse();
    assertThat(
            votingRules.elects(grants(ONE, identity(1, false), TWO, identity(2, false)), SOMEWHERE))
        .isTrue();
  }

  @Test
  void refusesAnAdmissionWithoutACluster() {
    assertThatThrownBy(() -> votingRules.onAppend(admit(1, TWO, 9)))
        .isInstanceOf(Check.InvariantBroken.class);
  }
}
