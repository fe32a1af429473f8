package raftkv.client.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderMapTest {
  private final LeaderMap map = new LeaderMap(List.of("a:9001", "b:9002", "c:9003"));

  @Test
  void removedEndpointIsSkippedAndKeepsItsNumber() {
    LeaderMap map = new LeaderMap(List.of("a:1"));
    int four = map.add(4, "d:4");
    int five = map.add(5, "e:5");
    map.learn(0, new Sighting(1, 1, 4, "d:4"));
    assertThat(map.target()).isEqualTo(four);

    map.remove(4);
    map.learn(0, new Sighting(1, 2, 4, "d:4"));

    assertThat(map.size()).isEqualTo(2);
    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
    assertThat(map.target()).isEqualTo(five);
    assertThat(map.following(0)).isEqualTo(five);
    assertThat(map.add(4, "moved:4")).isEqualTo(four);
    assertThat(map.address(four)).isEqualTo("moved:4");
  }

  @Test
  void replacedLeaderIsSoughtAtItsDiscoveredAddress() {
    LeaderMap map = new LeaderMap(List.of("a:1", "dead:2"));
    map.learn(1, new Sighting(2, 1, 2, "dead:2"));
    int successor = map.add(2, "new:2");

    map.learn(0, new Sighting(1, 2, 2, "new:2"));

    assertThat(map.leader()).isEqualTo(successor);
  }

  @Test
  void hintIsMappedByNodeIdBeforeItsAddress() {
    map.learn(2, new Sighting(7, 4, 0, ""));

    boolean changed = map.learn(0, new Sighting(1, 4, 7, "b:9002"));

    assertThat(changed).isTrue();
    assertThat(map.leader()).isEqualTo(2);
  }

  @Test
  void unknownIdIsMappedByConfiguredAddress() {
    map.learn(0, new Sighting(1, 4, 2, "b:9002"));

    assertThat(map.leader()).isEqualTo(1);
  }

  @Test
  void containerInternalNameIsMappedByItsPort() {
    map.learn(0, new Sighting(1, 4, 3, "node3:9003"));

    assertThat(map.leader()).isEqualTo(2);
  }

  @Test
  void sharedPortDoesNotIdentifyAnEndpoint() {
    LeaderMap same = new LeaderMap(List.of("a:9001", "b:9001"));

    same.learn(0, new Sighting(0, 4, 3, "node3:9001"));

    assertThat(same.leader()).isEqualTo(LeaderMap.NONE);
  }

  @Test
  void portOfAnotherKnownNodeDoesNotIdentifyAnEndpoint() {
    map.learn(2, new Sighting(1, 4, 0, ""));

    map.learn(0, new Sighting(2, 4, 3, "node3:9003"));

    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
  }

  @Test
  void leaderWithoutAnEndpointIsIgnored() {
    map.learn(0, new Sighting(1, 4, 5, "elsewhere:9005"));

    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
    assertThat(map.term()).isEqualTo(4);
  }

  @Test
  void sightingOfAnEarlierTermIsIgnored() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    boolean changed = map.learn(1, new Sighting(2, 4, 2, "b:9002"));

    assertThat(changed).isFalse();
    assertThat(map.leader()).isZero();
  }

  @Test
  void missingLeaderInTheSameTermIsIgnored() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    assertThat(map.learn(1, new Sighting(2, 5, 0, ""))).isFalse();
    assertThat(map.leader()).isZero();
  }

  @Test
  void higherTermWithoutLeaderForgetsTheOldOne() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    assertThat(map.learn(1, new Sighting(2, 6, 0, ""))).isTrue();
    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
  }

  @Test
  void sameLeaderInAHigherTermIsAChange() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    assertThat(map.learn(0, new Sighting(1, 6, 1, "a:9001"))).isTrue();
    assertThat(map.learn(0, new Sighting(1, 6, 1, "a:9001"))).isFalse();
  }

  @Test
  void suspectedLeaderIsSkippedAndOthersAreTriedInOrder() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    map.suspect(0);

    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
    assertThat(map.target()).isEqualTo(1);
    assertThat(map.targetAfter(1)).isEqualTo(2);
    assertThat(map.targetAfter(2)).isZero();
  }

  /** New requests go to the same next endpoint as the retries of failed ones. */
  @Test
  void newRequestsGoToTheEndpointAfterASuspectedLeader() {
    map.learn(0, new Sighting(1, 5, 2, "b:9002"));

    map.suspect(1);

    assertThat(map.target()).isEqualTo(2);
    assertThat(map.targetAfter(1)).isEqualTo(2);
    map.suspect(1);
    assertThat(map.target()).as("a second failure changes nothing").isEqualTo(2);
  }

  /** A follower may still reach the leader when this client cannot. */
  @Test
  void distrustedLeaderIsIgnoredWhenOtherNodesNameIt() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    map.distrust(0, 100);

    assertThat(map.learn(1, new Sighting(2, 5, 1, "a:9001"))).as("news").isFalse();
    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
    assertThat(map.target()).isEqualTo(1);
    assertThat(map.learn(2, new Sighting(3, 6, 1, "a:9001"))).as("a new term").isTrue();
    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);
  }

  @Test
  void distrustEndsWithTime() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));
    map.distrust(0, 100);

    map.forgive(99);
    map.learn(1, new Sighting(2, 5, 1, "a:9001"));
    assertThat(map.leader()).isEqualTo(LeaderMap.NONE);

    map.forgive(100);
    map.learn(1, new Sighting(2, 5, 1, "a:9001"));
    assertThat(map.leader()).isZero();
  }

  @Test
  void distrustEndsWithAnyAnswer() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));
    map.distrust(0, 100);

    map.heard(0);
    map.learn(1, new Sighting(2, 5, 1, "a:9001"));

    assertThat(map.leader()).isZero();
  }

  @Test
  void distrustDoesNotExtendToTheNextLeader() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));
    map.distrust(0, 100);

    assertThat(map.learn(1, new Sighting(2, 6, 3, "c:9003"))).isTrue();
    assertThat(map.target()).isEqualTo(2);
  }

  @Test
  void afterAFailureTheLeaderIsTriedUnlessItFailedItself() {
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    assertThat(map.targetAfter(2)).isZero();
    assertThat(map.targetAfter(0)).isEqualTo(1);
  }

  /**
   * The client skips sightings that are known, so these must be exactly the ones that change
   * nothing.
   */
  @Test
  void onlySightingsThatChangeNothingAreKnown() {
    assertThat(map.knows(0, 1, 5, 1)).isFalse();
    map.learn(0, new Sighting(1, 5, 1, "a:9001"));

    assertThat(map.knows(0, 1, 5, 1)).isTrue();
    assertThat(map.knows(1, 2, 5, 1)).as("its id is new").isFalse();
    assertThat(map.knows(0, 1, 6, 1)).as("a newer term").isFalse();
    assertThat(map.knows(0, 1, 4, 1)).as("an older term").isFalse();
    assertThat(map.knows(0, 1, 5, 2)).as("another leader").isFalse();
    assertThat(map.knows(0, 1, 5, 0)).as("no leader").isFalse();
    map.suspect(0);
    assertThat(map.knows(0, 1, 5, 1)).as("a leader in doubt").isFalse();
  }

  /** A large read on a thin link would be sent twice, and both copies would time out. */
  @Test
  void anotherNodeIsAMoveOnlyOnTheSameConnection() {
    LeaderMap balancer = new LeaderMap(List.of("balancer:9000"));
    balancer.learn(0, new Sighting(1, 1, 1, ""));

    balancer.onReconnect(0);
    balancer.learn(0, new Sighting(2, 1, 1, ""));
    assertThat(balancer.movesOf(0)).isZero();

    balancer.learn(0, new Sighting(3, 1, 1, ""));
    assertThat(balancer.movesOf(0)).isEqualTo(1);
  }
}
