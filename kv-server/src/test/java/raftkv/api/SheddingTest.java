package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Observation;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.raft.NodeId;

/** Node 1 decides, with the given reports of the other voters; null stands for no response. */
class SheddingTest {
  private static final Condition HEALTHY = Condition.HEALTHY;
  private static final Condition HUNG = new Condition(Kind.DISK_HANGS);
  private static final Condition BEHIND = new Condition(Kind.RECOVERING, "catching up");
  private static final Condition NO_LEADER = new Condition(Kind.NO_LEADER);

  private Shedding port = opened(false);

  private static Shedding opened(boolean shedsWithoutLeader) {
    Shedding shedding = new Shedding(shedsWithoutLeader);
    shedding.check(HEALTHY, null);
    assertThat(shedding.isOpen()).isTrue();
    return shedding;
  }

  @Test
  void staysClosedUntilTheNodeIsReady() {
    port = new Shedding(false);

    assertThat(isOpenAfter(60, NO_LEADER, null, null)).isFalse();
    assertThat(isOpenAfter(60, BEHIND, report(HEALTHY), report(HEALTHY))).isFalse();
    assertThat(isOpenAfter(0.1, HEALTHY, null, null)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"DISK_HANGS", "RECOVERING", "WAITING_FOR_VALUE", "FENCED"})
  void sickNodeShedsAfterTwoSeconds(Kind kind) {
    assertThat(isOpenAfter(1.9, new Condition(kind), report(HEALTHY), null)).isTrue();
    assertThat(isOpenAfter(0.2, new Condition(kind), report(HEALTHY), null)).isFalse();
  }

  @Test
  void removedNodeShedsWithoutAsking() {
    assertThat(isOpenAfter(2.1, new Condition(Kind.REMOVED))).isFalse();
  }

  @Test
  void fullStoreOrDiskNeverSheds() {
    for (Condition full :
        List.of(
            new Condition(Kind.STORE_FULL),
            new Condition(Kind.DISK_FULL),
            Condition.noSpaceForSnapshot("1 MB"))) {
      assertThat(isOpenAfter(60, full, report(HEALTHY), report(HEALTHY))).as("%s", full).isTrue();
    }
  }

  @Test
  void keepsItsClientsUnlessAnotherMemberTakesThem() {
    assertThat(isOpenAfter(60, HUNG, report(HUNG), report(BEHIND))).isTrue();
    assertThat(isOpenAfter(60, HUNG, null, null)).isTrue();
    assertThat(isOpenAfter(60, HUNG, report(HEALTHY, true), report(HUNG))).isTrue();
    assertThat(isOpenAfter(0.2, HUNG, report(HEALTHY), report(HUNG))).isFalse();
  }

  @Test
  void missingLeaderDoesNotShedByDefaultNorDoesTheLagAfterIt() {
    assertThat(isOpenAfter(120, NO_LEADER, null, null)).isTrue();
    assertThat(isOpenAfter(120, NO_LEADER, report(HEALTHY), report(HEALTHY))).isTrue();
    assertThat(isOpenAfter(1, BEHIND, report(HEALTHY), report(HEALTHY))).isTrue();
  }

  @Test
  void withTheOptionANodeThatIsCutOffShedsButNotOneInAnElection() {
    port = opened(true);
    assertThat(isOpenAfter(60, NO_LEADER, report(NO_LEADER), null)).isTrue();
    assertThat(isOpenAfter(0.2, NO_LEADER, null, null)).isFalse();

    port = opened(true);
    assertThat(isOpenAfter(2.1, NO_LEADER, report(NO_LEADER), null, null, null)).isFalse();
  }

  @Test
  void eachRelapseDoublesTheWaitUpToALimitAndALongRunResetsIt() {
    for (int seconds : List.of(2, 4, 8, 16, 32, 64, 64)) {
      shedAndRecoverIn(seconds);
    }
    isOpenAfter(120, HEALTHY);
    shedAndRecoverIn(2);
  }

  private void shedAndRecoverIn(int seconds) {
    assertThat(isOpenAfter(2.1, HUNG, report(HEALTHY), null)).isFalse();
    assertThat(isOpenAfter(seconds, HEALTHY)).isFalse();
    assertThat(isOpenAfter(0.1, HEALTHY)).isTrue();
  }

  private boolean isOpenAfter(double seconds, Condition own, NodeReport... others) {
    List<Observation.Member> members = new ArrayList<>();
    if (others.length > 0) {
      members.add(member(1, report(own)));
    }
    for (NodeReport other : others) {
      members.add(member(members.size() + 1, other));
    }
    Observation poll = new Observation(new NodeId(1), own, members);
    for (long i = Math.round(seconds * Shedding.CHECKS_PER_SECOND); i > 0; i--) {
      port.check(own, port.needsMembers() ? poll : null);
    }
    return port.isOpen();
  }

  private static Observation.Member member(int id, NodeReport report) {
    return new Observation.Member(
        new MemberStatus(
            new NodeId(id), false, "", 0, 0, true, "", MemberRole.VOTER, MemberProgress.UNKNOWN),
        report);
  }

  private static NodeReport report(Condition condition) {
    return report(condition, false);
  }

  private static NodeReport report(Condition condition, boolean isClientPortClosed) {
    var replication = new NodeReport.Replication(false, 1, 1, 1, true);
    return new NodeReport(
        "", 0, condition, replication, "", null, 0, BackupStatus.NONE, false, isClientPortClosed);
  }
}
