package raftkv.api;

import org.jspecify.annotations.Nullable;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Observation;
import raftkv.node.contract.Condition;

/**
 * Decides when the client port is open (ADR 118). etcd's clients rotate over all open connections,
 * so a node that cannot serve has to refuse connections, not only calls.
 *
 * <pre>
 *   the node's condition                  after 2 s, the port closes if
 *   serving, also with a full store/disk  never
 *   removed                               always
 *   no leader                             the option is set, and another member serves or a
 *                                         majority is out of reach; so not during an election
 *   any other, such as a hung disk        another member serves
 * </pre>
 *
 * <p>It opens when the node is first ready. After shedding, the node must stay ready for a while,
 * and twice as long after each relapse, because it may be its clients that make it sick. Time is
 * counted in checks, so that a pause of the process decides nothing.
 */
final class Shedding {
  static final int CHECKS_PER_SECOND = 10;

  private static final int SICK_CHECKS = 2 * CHECKS_PER_SECOND;
  private static final int MIN_RECOVERY_CHECKS = 2 * CHECKS_PER_SECOND;
  private static final int MAX_RECOVERY_CHECKS = 64 * CHECKS_PER_SECOND;

  /** Shedding again within this time of opening is a relapse. */
  private static final int RELAPSE_CHECKS = 120 * CHECKS_PER_SECOND;

  private final boolean shedsWithoutLeader;
  private boolean isOpen;
  private long openChecks;
  private int recoveryChecks;

  /** The present run of checks that found the node ready. */
  private long readyChecks;

  // Since the node was last ready. They are apart because every election ends with a short lag.
  private long sickChecks;
  private long leaderlessChecks;

  private boolean isDue;

  Shedding(boolean shedsWithoutLeader) {
    this.shedsWithoutLeader = shedsWithoutLeader;
  }

  boolean isOpen() {
    return isOpen;
  }

  /** Whether the next decision depends on the other members. */
  boolean needsMembers() {
    return isOpen && isDue;
  }

  /**
   * Called at each check.
   *
   * @param members a poll that has completed since the last check, or null
   */
  void check(Condition own, @Nullable Observation members) {
    count(own);
    if (!isOpen) {
      isOpen = readyChecks > recoveryChecks;
      openChecks = 0;
    } else if (isDue && members != null && shouldLeave(own, members)) {
      isOpen = false;
      int doubled = openChecks < RELAPSE_CHECKS ? 2 * recoveryChecks : 0;
      recoveryChecks = Math.max(MIN_RECOVERY_CHECKS, Math.min(doubled, MAX_RECOVERY_CHECKS));
    } else {
      openChecks++;
    }
  }

  private void count(Condition own) {
    readyChecks = own.isServing() ? readyChecks + 1 : 0;
    isDue = false;
    if (own.isServing()) {
      sickChecks = 0;
      leaderlessChecks = 0;
    } else if (own.lacksLeader()) {
      isDue = ++leaderlessChecks >= SICK_CHECKS && shedsWithoutLeader;
    } else if (!own.lacksSpaceForSnapshot()) {
      isDue = ++sickChecks >= SICK_CHECKS;
    }
  }

  private static boolean shouldLeave(Condition own, Observation poll) {
    int voters = 0;
    int responding = 0;
    for (Observation.Member member : poll.members()) {
      NodeReport report = member.report();
      if (report != null
          && report.takesClients()
          && !member.listed().node().equals(poll.observer())) {
        return true;
      }
      if (member.listed().role().isInQuorum()) {
        voters++;
        responding += report == null ? 0 : 1;
      }
    }
    boolean isMember = !poll.members().isEmpty();
    return !isMember || (own.lacksLeader() && 2 * responding <= voters);
  }
}
