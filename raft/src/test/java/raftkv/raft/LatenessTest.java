package raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.raft.PaperNode.at;
import static raftkv.raft.PaperNode.id;
import static raftkv.raft.PaperNode.identity;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Nodes wait longer for a node whose loop runs late, but not for a silent one (ADR 43). */
class LatenessTest {
  private static final long MILLI = 1_000_000;

  private static RaftConfig config() {
    return RaftConfig.of(id(1), List.of(id(1), id(2)), new TestFormat(), Bytes.EMPTY);
  }

  // The arithmetic.

  /** On an idle machine, timeouts stay as configured. */
  @Test
  void nothingIsAddedForADelayOfUpToAHeartbeatInterval() {
    Lateness lateness = new Lateness(config().elections());
    lateness.runsLate(50 * MILLI);

    assertThat(lateness.extraNanos(0)).isZero();
    assertThat(lateness.extraNanos(50 * MILLI)).isZero();
  }

  @Test
  void eightTimesOfWhatTheLargerLatenessIsAboveThatIsAdded() {
    Lateness lateness = new Lateness(config().elections());
    lateness.runsLate(90 * MILLI);

    assertThat(lateness.extraNanos(0)).isEqualTo(320 * MILLI);
    assertThat(lateness.extraNanos(80 * MILLI)).isEqualTo(320 * MILLI);
    assertThat(lateness.extraNanos(100 * MILLI)).isEqualTo(400 * MILLI);
  }

  @Test
  void noTimeoutIsEverLongerThanThreeSeconds() {
    Lateness lateness = new Lateness(config().elections());
    ElectionTimer timer = new ElectionTimer(config(), new Xoshiro256(1), lateness, 0);
    for (long late = 1; late > 0; late *= 3) {
      timer.restart(0, late);

      assertThat(timer.timeoutNanos()).isBetween(150 * MILLI, 3_000 * MILLI);
    }
    timer.restart(0, Long.MAX_VALUE);
    assertThat(timer.timeoutNanos()).isBetween(2_850 * MILLI, 3_000 * MILLI);
  }

  @Test
  void timeoutsThatWereGivenStayAsTheyAre() {
    RaftConfig given = config().withTimes(150 * MILLI, 300 * MILLI, 50 * MILLI);
    Lateness lateness = new Lateness(given.elections());
    lateness.runsLate(200 * MILLI);

    assertThat(lateness.extraNanos(400 * MILLI)).isZero();
  }

  // A follower.

  private static PaperNode followerOfOneThatIsLate(long millis) {
    PaperNode node = new PaperNode(3, 1);
    hearHeartbeat(node, 1, millis);
    return node;
  }

  /**
   * Lets time pass in small steps, as for a node that runs on time. A timer that is checked too
   * late gives a grace.
   */
  private static void passInSteps(PaperNode node, int millis) {
    for (int passed = 0; passed < millis; passed += 10) {
      node.pass(10);
    }
  }

  private static void hearHeartbeat(PaperNode node, long round, long lateMillis) {
    node.hear(
        2,
        1,
        new RaftMessage.AppendEntries(
            at(1, 1), List.of(), 1, round, 0, false, lateMillis * MILLI, 0));
  }

  @Test
  void aFollowerWaitsLongerForALeaderThatRunsLate() {
    PaperNode node = followerOfOneThatIsLate(150);

    node.pass(900);
    assertThat(node.view().leader()).isEqualTo(id(2));
    assertThat(node.view().longestTimeoutNanos()).isEqualTo(1_100 * MILLI);

    passInSteps(node, 210);
    assertThat(node.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void aFollowerThatRunsLateItselfWaitsLonger() {
    PaperNode node = new PaperNode(3, 1);
    node.turn(core -> core.runsLate(150 * MILLI));
    hearHeartbeat(node, 1, 0);

    node.pass(900);

    assertThat(node.view().leader()).isEqualTo(id(2));
  }

  /** Otherwise a leader that dies slowly would teach its followers to wait for it. */
  @Test
  void silenceTeachesNothing() {
    PaperNode node = followerOfOneThatIsLate(0);
    for (int round = 2; round < 200; round++) {
      node.pass(149);
      hearHeartbeat(node, round, 0);
    }

    passInSteps(node, 310);

    assertThat(node.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void aLeaderThatIsOnTimeAgainIsWaitedForAsBefore() {
    PaperNode node = followerOfOneThatIsLate(150);
    hearHeartbeat(node, 2, 0);

    passInSteps(node, 310);

    assertThat(node.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  /**
   * The node would not campaign yet itself, but it does not hinder one that waited for a shorter
   * time.
   */
  @Test
  void howOthersVotesAreAnsweredStaysAsConfigured() {
    PaperNode node = followerOfOneThatIsLate(150);
    node.pass(151);
    node.said();

    node.hear(3, 1, new RaftMessage.PreVote(2, at(1, 1)));

    assertThat(node.last(3, RaftMessage.PreVoteReply.class).granted()).isTrue();
    assertThat(node.role()).isEqualTo(NodeView.RoleName.FOLLOWER);
  }

  @Test
  void aBrokenConnectionIsActedOnAtOnce() {
    PaperNode node = followerOfOneThatIsLate(150);

    node.turn(core -> core.linkLost(id(2)));
    node.pass(17);

    assertThat(node.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void aNodeTellsItsLeaderHowLateItRuns() {
    PaperNode node = new PaperNode(3, 1);
    node.turn(core -> core.runsLate(70 * MILLI));
    hearHeartbeat(node, 1, 0);

    assertThat(node.last(2, RaftMessage.AppendEntriesReply.class).latenessNanos())
        .isEqualTo(70 * MILLI);
  }

  // A node that is warming up (ADR 79).

  private static PaperNode patient() {
    PaperNode node = new PaperNode(3, 1);
    node.turn(core -> core.setPatience(2_000 * MILLI));
    return node;
  }

  @Test
  void onlyTheFirstElectionOfACandidateIsPatient() {
    PaperNode first = patient();
    first.campaign();
    passInSteps(first, 2_100);
    assertThat(first.role()).isEqualTo(NodeView.RoleName.CANDIDATE);
    passInSteps(first, 210);
    assertThat(first.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);

    PaperNode later = patient();
    hearHeartbeat(later, 1, 0);
    later.campaign();
    passInSteps(later, 310);
    assertThat(later.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void onlyTheFirstElectionOfAVoterIsPatient() {
    PaperNode first = patient();
    PaperNode later = patient();
    hearHeartbeat(later, 1, 0);
    for (PaperNode node : List.of(first, later)) {
      node.hear(3, 2, new RaftMessage.RequestVote(at(1, 1), true));
      passInSteps(node, 310);
    }

    assertThat(first.role()).isEqualTo(NodeView.RoleName.FOLLOWER);
    assertThat(later.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void aPatientFollowerDoesNotProtectItsLeaderForLonger() {
    PaperNode node = patient();
    hearHeartbeat(node, 1, 0);
    node.pass(151);

    node.hear(3, 1, new RaftMessage.PreVote(2, at(1, 1)));

    assertThat(node.last(3, RaftMessage.PreVoteReply.class).granted()).isTrue();
  }

  @Test
  void aConnectionThatBreaksAgainEndsThePatience() {
    PaperNode node = patient();
    hearHeartbeat(node, 1, 0);
    node.turn(core -> core.linkLost(id(2)));
    node.pass(17);
    hearHeartbeat(node, 2, 0);

    node.turn(core -> core.linkLost(id(2)));
    passInSteps(node, 310);

    assertThat(node.role()).isEqualTo(NodeView.RoleName.PRE_CANDIDATE);
  }

  @Test
  void aLeaderAnnouncesItsPatienceAtOnce() {
    PaperNode node = leaderOfFollowersThatAreLate(0, 0);
    node.said();

    node.turn(core -> core.setPatience(2_000 * MILLI));

    assertThat(node.last(2, RaftMessage.AppendEntries.class).latenessNanos())
        .isEqualTo(300 * MILLI);
    assertThat(node.core().longestTimeoutNanos()).isEqualTo(300 * MILLI);
  }

  // A leader.

  private static void hearAck(PaperNode node, int from, long round, long lateMillis) {
    node.hear(
        from,
        node.core().term(),
        new RaftMessage.AppendEntriesReply(
            1, round, null, identity(from), Abilities.ALL, lateMillis * MILLI));
  }

  private static PaperNode leaderOfFollowersThatAreLate(long second, long third) {
    PaperNode node = new PaperNode(3, 1);
    node.lead();
    node.pass(60);
    long round = node.last(2, RaftMessage.AppendEntries.class).round();
    hearAck(node, 2, round, second);
    hearAck(node, 3, round, third);
    // Without links, the leader waits for an election timeout and no longer.
    node.turn(core -> core.linkLost(id(2)));
    node.turn(core -> core.linkLost(id(3)));
    return node;
  }

  @Test
  void aLeaderWaitsLongerIfItsFastestMajorityRunsLate() {
    PaperNode node = leaderOfFollowersThatAreLate(250, 150);

    assertThat(node.view().longestTimeoutNanos()).isEqualTo(1_100 * MILLI);
    node.pass(1_000);
    assertThat(node.core().isLeader()).isTrue();
    node.pass(200);
    assertThat(node.core().isLeader()).isFalse();
  }

  @Test
  void oneLateFollowerOfTwoChangesNothing() {
    PaperNode node = leaderOfFollowersThatAreLate(250, 0);

    assertThat(node.view().longestTimeoutNanos()).isEqualTo(300 * MILLI);
    node.pass(310);
    assertThat(node.core().isLeader()).isFalse();
  }

  @Test
  void aLeaderTellsItsFollowersHowLateItRuns() {
    PaperNode node = leaderOfFollowersThatAreLate(0, 0);
    node.turn(core -> core.runsLate(70 * MILLI));

    node.pass(60);

    assertThat(node.last(3, RaftMessage.AppendEntries.class).latenessNanos()).isEqualTo(70 * MILLI);
  }
}
