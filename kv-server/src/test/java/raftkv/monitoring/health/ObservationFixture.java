package raftkv.monitoring.health;

import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.Condition;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;

/** Healthy voters as node 2 sees them, led by node 1, until a test changes them. */
final class ObservationFixture {
  static final NodeId OBSERVER = new NodeId(2);
  static final long COMMITTED = 5_000;

  private final TreeMap<Integer, Node> nodes = new TreeMap<>();

  static final class Node {
    MemberRole role = MemberRole.VOTER;
    String link = Transport.CONNECTED;
    boolean responds = true;
    boolean leads;
    boolean counts = true;
    long term = 7;
    long committed = COMMITTED;
    long reached = COMMITTED;
    String condition = "";
    long certificateEndMillis;
    long lastBackupMillis;
    int clientIdsPercent;
    boolean acceptsPlaintextPasswords;
    boolean wouldFormSecondCluster;
    boolean watchesExceedHeap;
    @Nullable String movedTo;

    void fail(String linkState) {
      responds = false;
      link = linkState;
    }

    void become(MemberRole nonVoter) {
      role = nonVoter;
      counts = false;
    }

    private @Nullable NodeReport report() {
      return responds
          ? new NodeReport(
              "1.2",
              0,
              Condition.parse(condition),
              new NodeReport.Replication(leads, term, committed, reached, counts),
              "",
              new NodeReport.Capacity(0, 0, 0, 0, 0, 0, 0, clientIdsPercent, watchesExceedHeap),
              certificateEndMillis,
              new BackupStatus(
                  lastBackupMillis, BackupStatus.NONE.maxAge(), BackupStatus.NONE.archive()),
              acceptsPlaintextPasswords,
              wouldFormSecondCluster,
              Condition.parse(condition).isServing())
          : null;
    }
  }

  ObservationFixture(int size) {
    for (int id = 1; id <= size; id++) {
      node(id).leads = id == 1;
    }
  }

  Node node(int id) {
    return nodes.computeIfAbsent(id, added -> new Node());
  }

  Observation observation() {
    List<Observation.Member> members =
        nodes.entrySet().stream().map(each -> member(each.getKey(), each.getValue())).toList();
    return new Observation(OBSERVER, Condition.HEALTHY, members);
  }

  private static Observation.Member member(int id, Node node) {
    MemberStatus listed =
        new MemberStatus(
            new NodeId(id),
            false,
            node.link,
            0,
            0,
            false,
            "kv" + id,
            node.role,
            MemberProgress.UNKNOWN);
    return new Observation.Member(listed, node.report(), node.movedTo);
  }
}
