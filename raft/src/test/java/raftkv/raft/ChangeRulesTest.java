package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.id;

import java.util.Arrays;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.ChangeResult.Reason;

/** Requests that are invalid or already satisfied. Golden scripts cover the unsafe ones. */
class ChangeRulesTest {
  private static final ChangeResult ALREADY_SO = new ChangeResult.AlreadySo();

  private final PaperNode leader = new PaperNode(2, 1);
  private Map<NodeId, String> addresses = Map.of(id(1), "kv1:1", id(2), "kv2:1");

  @BeforeEach
  void lead() {
    leader.lead();
    leader.hearAck(2, 2, 1);
  }

  private ChangeResult ask(MemberChange change) {
    AtomicReference<ChangeResult> result = new AtomicReference<>();
    leader.turn(core ->
        result.set(core.changeMembers(change, OptionalLong.empty(), addresses, Progress.NEVER)));
    return result.get();
  }

  private void commit(MemberChange change) {
    assertThat(ask(change)).isInstanceOf(ChangeResult.Proposed.class);
    leader.hearAck(2, leader.view().lastIndex(), 1);
  }

  @Test
  void aLeaderThatHasMovedRecordsOnlyItsNewAddress() {
    commit(add(3, "kv3:1"));
    addresses = Map.of(id(1), "moved:1", id(2), "kv2:1");

    assertThat(ask(new MemberChange.Replace(id(1), "other:1")))
        .isEqualTo(refused(Reason.MEMBER_ALIVE));
    commit(new MemberChange.Replace(id(1), "moved:1"));
  }

  @Test
  void membersThatSwappedAddressesAreRecordedWhereTheyAreFound() {
    commit(add(3, "kv3:1"));
    addresses = Map.of(id(1), "kv2:1");
    leader.core().peerReachedAt(id(2), "kv1:1");

    commit(new MemberChange.Replace(id(1), "kv2:1"));
    assertThat(ask(new MemberChange.Update(id(2), "kv3:1")))
        .isEqualTo(refused(Reason.ADDRESS_IN_USE, 3));
    leader.core().peerReachedAt(id(2), "kv3:1");
    commit(new MemberChange.Update(id(2), "kv3:1"));

    assertThat(membership().roster().members())
        .extracting(Roster.Member::address)
        .containsExactly("kv2:1", "kv3:1", "kv3:1");
  }

  /** A warm leader would have stepped down, and the next one would wait for the first answers. */
  @Test
  void aPatientLeaderWithoutAMajorityTakesNoMemberForDead() {
    commit(add(3, "kv3:1"));
    leader.turn(core -> core.setPatience(2_000_000_000L));
    leader.pass(1_000);
    MemberChange replace = new MemberChange.Replace(id(3), "other:1");

    assertThat(leader.core().areRoundsDelayed()).isTrue();
    assertThat(ask(replace)).isEqualTo(new ChangeResult.Wait());
    answerTheNextHeartbeat();
    assertThat(leader.core().areRoundsDelayed()).isFalse();
    assertThat(ask(replace)).as("3 may be about to answer too").isEqualTo(new ChangeResult.Wait());

    for (int i = 0; i < 7; i++) {
      answerTheNextHeartbeat();
    }
    assertThat(ask(replace)).isInstanceOf(ChangeResult.Proposed.class);
  }

  private void answerTheNextHeartbeat() {
    leader.said();
    leader.pass(50);
    RaftMessage.AppendEntries heartbeat =
        (RaftMessage.AppendEntries) leader.said().get(0).message();
    leader.hearAck(2, leader.view().lastIndex(), heartbeat.round());
  }

  private static MemberChange add(int id, String address) {
    return new MemberChange.Add(id(id), address, false);
  }

  private static ChangeResult refused(Reason reason, int... nodes) {
    return new ChangeResult.Refused(reason, Arrays.stream(nodes).mapToObj(NodeId::new).toList());
  }

  private Membership membership() {
    return leader.core().configuration().latest();
  }

  @Test
  void refusesAnIdOrAddressThatIsInUse() {
    assertThat(ask(add(2, "other:1"))).isEqualTo(refused(Reason.ID_IN_USE));
    assertThat(ask(add(3, "KV2:1"))).isEqualTo(refused(Reason.ADDRESS_IN_USE, 2));
    assertThat(ask(new MemberChange.Update(id(2), "kv1:1")))
        .isEqualTo(refused(Reason.ADDRESS_IN_USE, 1));
    assertThat(membership().roster()).isNull();
  }

  @Test
  void refusesToChangeANodeThatWasNeverAMember() {
    assertThat(ask(new MemberChange.Remove(id(9)))).isEqualTo(refused(Reason.NOT_A_MEMBER));
    assertThat(ask(new MemberChange.Promote(id(9)))).isEqualTo(refused(Reason.NOT_A_MEMBER));
    assertThat(ask(new MemberChange.Update(id(9), "a:1"))).isEqualTo(refused(Reason.NOT_A_MEMBER));
    assertThat(ask(new MemberChange.Replace(id(9), "a:1"))).isEqualTo(refused(Reason.NOT_A_MEMBER));
  }

  @Test
  void refusesAnAddressThatCannotBeStored() {
    String longest = "a".repeat(Roster.MAX_ADDRESS_BYTES);

    assertThat(ask(add(3, ""))).isEqualTo(refused(Reason.ADDRESS_INVALID));
    assertThat(ask(add(3, longest + "a"))).isEqualTo(refused(Reason.ADDRESS_INVALID));
    commit(add(3, longest));
  }

  @Test
  void aRepeatedRequestSucceedsWithoutAnEntry() {
    commit(add(3, "kv3:1"));

    assertThat(ask(add(3, "kv3:1"))).isEqualTo(ALREADY_SO);
    assertThat(ask(new MemberChange.Replace(id(3), "kv3:1"))).isEqualTo(ALREADY_SO);
    assertThat(ask(new MemberChange.Update(id(3), "kv3:1"))).isEqualTo(ALREADY_SO);
    assertThat(leader.view().lastIndex()).isEqualTo(3);
  }

  /** A promoted replica that lost its disk still starts with its old flags. */
  @Test
  void onlyAnOperatorIsToldThatTheRoleDiffers() {
    assertThat(ask(new MemberChange.Add(id(2), "kv2:1", true)))
        .isEqualTo(refused(Reason.ROLE_DIFFERS));
    assertThat(ask(new MemberChange.Add(id(2), "kv2:1", true, false))).isEqualTo(ALREADY_SO);
  }

  /** Safety rule 13.15: a restarted container does not undo its removal. */
  @Test
  void onlyAnOperatorAddsARemovedIdAgain() {
    commit(add(3, "kv3:1"));
    commit(new MemberChange.Remove(id(3)));

    assertThat(ask(new MemberChange.Add(id(3), "kv3:1", false, false)))
        .isEqualTo(refused(Reason.ID_REMOVED));
    commit(add(3, "kv3:1"));
  }

  @Test
  void keepsTheLastVoterEvenBesideALearner() {
    commit(add(3, "kv3:1"));
    commit(new MemberChange.Remove(id(2)));

    assertThat(ask(new MemberChange.Remove(id(1)))).isEqualTo(refused(Reason.LAST_VOTER));
  }

  @Test
  void theFirstChangeRecordsEveryAddress() {
    addresses = Map.of(id(1), "kv1:1");
    assertThat(ask(add(3, "kv3:1"))).isEqualTo(refused(Reason.ADDRESS_UNKNOWN, 2));
    commit(new MemberChange.Update(id(2), "moved:1"));
    addresses = Map.of(id(1), "ignored:1");

    commit(add(3, "kv3:1"));

    assertThat(membership().roster().members())
        .extracting(Roster.Member::address)
        .containsExactly("kv1:1", "moved:1", "kv3:1");
  }

  @Test
  void aReplicaStaysOneWhenItMoves() {
    commit(new MemberChange.Add(id(3), "kv3:1", true));
    commit(new MemberChange.Update(id(3), "moved:1"));

    assertThat(membership().isReplica(id(3))).isTrue();
  }

  /** Safety rule 13.11. */
  @ParameterizedTest
  @ValueSource(strings = {"localhost:1", "127.0.0.1:1", "127.8.9.10:1", "[::1]:1"})
  void refusesARemoteNodeBesideLoopbackAddresses(String loopback) {
    addresses = Map.of(id(1), loopback, id(2), "127.example:1");

    assertThat(ask(add(3, "10.0.0.3:1"))).isEqualTo(refused(Reason.LOOPBACK_MEMBERS, 1));
    commit(add(3, "127.0.0.1:3"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:3", "localhost.:3", "127.0.0.1:3", "[::1]:3"})
  void refusesALoopbackAddressBesideRemoteMembers(String loopback) {
    assertThat(ask(add(3, loopback))).isEqualTo(refused(Reason.LOOPBACK_ADDRESS, 1, 2));

    commit(add(3, "kv3:1"));
    addresses = Map.of(id(1), loopback);
    assertThat(ask(new MemberChange.Replace(id(1), loopback)))
        .isEqualTo(refused(Reason.LOOPBACK_ADDRESS, 2, 3));
  }

  /** A single node that listens on all interfaces is recorded under its host name. */
  @Test
  void aSoleMemberGrowsOnItsOwnMachine() {
    commit(new MemberChange.Remove(id(2)));

    assertThat(ask(add(3, "127.0.0.1:3"))).isInstanceOf(ChangeResult.Proposed.class);
  }
}
