package raftkv.admin.http;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.http.StatusFixture.COMMITTED;
import static raftkv.admin.http.StatusFixture.RESPONDS;
import static raftkv.node.contract.MemberRole.LEARNER;
import static raftkv.node.contract.MemberRole.REPLICA;
import static raftkv.node.contract.MemberRole.VOTER;
import static raftkv.node.contract.MemberRole.WIPED;
import static raftkv.ports.Transport.CONNECTED;

import org.junit.jupiter.api.Test;
import raftkv.node.contract.MemberProgress;

class DataSafetyTest {
  private final StatusFixture node = new StatusFixture();

  @Test
  void allVotersHaveEverything() {
    node.with(VOTER, 1, 2, 3, 4, 5).spareVoters = 2;

    assertThat(safety())
        .isEqualTo(
            new DataSafety(
                true,
                "Yes: all 5 voters have every acknowledged write on disk."
                    + " 2 more voters may fail."));
  }

  @Test
  void voterThatLagsIsNamed() {
    node.with(VOTER, 1, 3).with(2, VOTER, CONNECTED, 40, RESPONDS).spareVoters = 1;

    assertBad("node 2 lacks 60 entries. 1 more voter may fail.");
  }

  @Test
  void voterThatIsDownIsNamedThoughNothingWasWrittenSince() {
    node.with(VOTER, 1, 2, 3)
        .with(4, VOTER, "refused", COMMITTED, MemberProgress.UNKNOWN)
        .with(5, VOTER, CONNECTED, COMMITTED, MemberProgress.UNKNOWN);

    assertBad("node 4 is not connected, node 5 does not respond.");
  }

  /** Safety rule 13.22: four of five members are up, but only two of three voters. */
  @Test
  void replicasAreNoSpareVoters() {
    node.with(VOTER, 1, 2)
        .with(3, VOTER, "refused", COMMITTED, MemberProgress.UNKNOWN)
        .with(REPLICA, 4, 5);

    assertBad("node 3 is not connected. If one more voter fails, writes stop.");
  }

  @Test
  void learnersDoNotEndangerTheData() {
    node.with(VOTER, 1, 2, 3)
        .with(4, LEARNER, CONNECTED, 0, RESPONDS)
        .with(5, REPLICA, "refused", 0, MemberProgress.UNKNOWN);

    assertThat(safety().isGood()).isTrue();
    assertThat(safety().sentence()).startsWith("Yes: all 3 voters have");
  }

  @Test
  void wipedVoterIsNamedThoughItHasCaughtUp() {
    node.with(VOTER, 1, 2).with(WIPED, 3);

    assertBad("node 3 lost its data and awaits readmission.");
  }

  @Test
  void aReplicaIsACopyOfTheOnlyVoter() {
    node.with(VOTER, 1);
    assertThat(safety().sentence()).endsWith("There is no copy.");

    node.with(REPLICA, 2);
    assertThat(safety().sentence()).contains("the only voter").endsWith("writes stop.");
  }

  @Test
  void troubleIsSaidBesides() {
    node.with(VOTER, 1).condition = "disk full";

    assertBad(" But: disk full.");
    assertThat(safety().sentence()).startsWith("Yes: ");
  }

  @Test
  void withoutALeaderNothingIsPromisedButWhatWasAcknowledged() {
    node.leader = null;
    node.with(VOTER, 1, 2).condition = "no leader";

    assertBad("does not serve now: no leader.");
  }

  private DataSafety safety() {
    return DataSafety.of(node.status());
  }

  private void assertBad(String words) {
    assertThat(safety().isGood()).isFalse();
    assertThat(safety().sentence()).contains(words);
  }
}
