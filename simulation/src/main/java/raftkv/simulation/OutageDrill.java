package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.HealthRules;
import raftkv.monitoring.health.NodeReport;
import raftkv.monitoring.health.Observation;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeView;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Tests what an operator relies on, in the idle cluster at the end of a seed. Random faults end
 * after seconds, which hides a cluster that is stuck for as long as they last. These last:
 *
 * <ol>
 *   <li>A follower may be started from an older copy of its directory. It has to be repaired.
 *   <li>The disks of up to a minority of the voters fill up or hang.
 *   <li>An operator may remove a voter or promote a replica. Accepted or not, writes have to go on.
 *   <li>As many other voters fail as the cluster reports that it tolerates. Writes have to go on.
 * </ol>
 */
final class OutageDrill {
  private static final long LIMIT_NANOS = 30 * Timeline.SECOND;
  private static final long REQUEST_NANOS = 5 * Timeline.SECOND;

  /** A node takes a second to conclude that its disk hangs. */
  private static final long DETECTION_NANOS = 1_500 * Timeline.MILLI;

  private final SimWorld world;
  private final RandomGenerator random;

  /** The nodes that have a broken disk, or were killed. */
  private final List<SimNode> broken = new ArrayList<>();

  OutageDrill(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void run(boolean changesMembers) {
    if (oneIn(3)) {
      startFromOldCopy();
    }
    int minority = (world.voters().size() - 1) / 2;
    for (int count = oneIn(2) ? minority : draw(0, minority); count > 0; count--) {
      breakDisk(oneOf(workingVoters()));
    }
    if (changesMembers) {
      changeMembers();
    }
    expectService("a majority beside full or hung disks");
    failSpareVoters();
    repair();
  }

  /** Safety rule 5.11. */
  private void startFromOldCopy() {
    List<SimNode> followers = workingVoters();
    followers.remove(leader());
    SimNode node = oneOf(followers);
    world.copyVolume(node);
    expectService("a cluster with a restarted node");
    Incarnation old = view(node).incarnation();
    await("a follower does not catch up", () -> isAcknowledgedBy(node));
    SimNode leader = leader();
    NodeView before = view(leader);
    if (node.equals(leader) || !node.disk().hasOldVolume()) {
      return;
    }
    world.remount(node);
    world.writeBurst().begin(leader.id(), draw(0, 1) * 3, 10 * Timeline.MILLI);
    BooleanSupplier isRetired =
        () -> world.checker().counts(node.id()) && !view(node).incarnation().equals(old);
    await(
        "node " + node.id() + " runs on an older copy of its directory, and is not retired",
        () -> !hasEvidence(view(leader), before, node) || isRetired.getAsBoolean());
    world.eventCounts().count(EventCounts.Kind.OLD_COPY_RETIRED, isRetired.getAsBoolean() ? 1 : 0);
    RecoveryPhase.expectAll(world);
  }

  /**
   * Whether the leader has noticed that a follower lost the entries that it had before, or still
   * can. It cannot once it has to send a snapshot in place of an append after them, and it forgets
   * what it has noticed when its term ends.
   */
  private static boolean hasEvidence(NodeView leader, NodeView before, SimNode node) {
    boolean hasNoticed =
        leader.peers().stream().anyMatch(peer -> peer.node().equals(node.id()) && !peer.counts());
    return leader.term() == before.term()
        && (hasNoticed || leader.firstIndex() <= before.lastIndex() + 1);
  }

  private boolean isAcknowledgedBy(SimNode node) {
    NodeView leader = view(leader());
    return leader.peers().stream()
        .noneMatch(peer -> peer.node().equals(node.id()) && peer.matchIndex() < leader.lastIndex());
  }

  /** A hung disk stays unnoticed until the next write. */
  private void breakDisk(SimNode node) {
    broken.add(node);
    if (oneIn(2)) {
      node.disk().faults().hang();
      return;
    }
    node.disk().takeAllSpace();
    node.disk().faults().denyResources(3_600 * Timeline.SECOND);
    await(
        "node " + node.id() + " does not notice its full disk",
        () -> {
          world.writeBurst().begin(oneOf(workingVoters()).id(), 1, 0);
          return status(node).condition().isShortage();
        });
  }

  /** Safety rule 13.7. */
  private void changeMembers() {
    MemberRequest.Change change = new MemberRequest.Remove(oneOf(world.voters()).id());
    List<SimNode> replicas = new ArrayList<>(world.nodes());
    replicas.removeAll(world.voters());
    if (!replicas.isEmpty() && oneIn(2)) {
      SimNode replica = oneOf(replicas);
      change = new MemberRequest.Promote(replica.id(), false);
      if (oneIn(2)) {
        breakDisk(replica);
      }
    }
    Requests requests = Objects.requireNonNull(oneOf(workingVoters()).requests());
    long deadline = requests.nowNanos() + REQUEST_NANOS;
    boolean[] answered = {false};
    requests.changeMembers(
        new MemberRequest(change, MemberRequest.UNCONDITIONAL, deadline),
        outcome -> {
          Refusal refusal = outcome.refusal();
          answered[0] = true;
          if (refusal == null && !broken.isEmpty()) {
            world.eventCounts().count(EventCounts.Kind.CHANGED_BESIDE_BROKEN_DISK);
          } else if (refusal != null && refusal.reason() == Refusal.Reason.QUORUM_AT_RISK) {
            world.eventCounts().count(EventCounts.Kind.RISKY_CHANGE_REFUSED);
          }
        });
    await(change + " gets no response", () -> answered[0]);
    await(change + " is accepted and does not commit", () -> !view(leader()).changeInProgress());
  }

  /** Safety rule 13.22. */
  private void failSpareVoters() {
    world.runFor(DETECTION_NANOS);
    int spare = Math.max(view(leader()).spareVoters(), spareByHealth(oneOf(workingVoters())));
    for (int count = 0; count < spare; count++) {
      SimNode node = oneOf(workingVoters());
      broken.add(node);
      world.end(node, oneIn(2) ? SimNode.End.KILLED : SimNode.End.POWER_CUT);
      world.eventCounts().count(EventCounts.Kind.SPARE_VOTER_FAILED);
    }
    expectService("a cluster that claimed to tolerate " + spare + " more failures");
  }

  private int spareByHealth(SimNode observer) {
    NodeStatus own = status(observer);
    List<Observation.Member> members =
        own.members().stream()
            .map(each -> new Observation.Member(each, report(world.node(each.node().value()))))
            .toList();
    Integer spare =
        HealthRules.evaluate(
                new Observation(observer.id(), own.condition(), members),
                new HealthRules.Context(0, 0, BackupStatus.NONE))
            .spareVoters();
    return spare == null ? 0 : spare;
  }

  private @Nullable NodeReport report(SimNode node) {
    if (!node.isServing()) {
      return null;
    }
    NodeStatus status = status(node);
    NodeView raft = status.raft();
    NodeReport.Replication replication =
        new NodeReport.Replication(
            raft.role() == NodeView.RoleName.LEADER,
            raft.term(),
            raft.commitIndex(),
            Math.min(raft.appliedIndex(), raft.durableIndex()),
            raft.counts());
    return new NodeReport(
        "",
        0,
        status.condition(),
        replication,
        "",
        new NodeReport.Capacity(0, 0, 0, 0, 0, 0, 0, 0, false),
        0,
        BackupStatus.NONE,
        false,
        status.wouldFormSecondCluster(),
        status.isReady());
  }

  private void repair() {
    for (SimNode node : broken) {
      if (node.isUp()) {
        world.end(node, SimNode.End.KILLED);
      }
      node.disk().faults().recover();
      node.disk().returnSpace();
      world.start(node);
    }
    broken.clear();
    world.nodes().stream()
        .filter(node -> !world.checker().configuration().isMember(node.id()))
        .forEach(world::switchOff);
    RecoveryPhase.expectAll(world);
  }

  private void expectService(String who) {
    new ServiceCheck(world, workingVoters()).expect(who);
  }

  private List<SimNode> workingVoters() {
    List<SimNode> working = new ArrayList<>(world.voters());
    working.removeAll(broken);
    return working;
  }

  private SimNode leader() {
    await(
        "no node leads",
        () -> view(world.node(world.checker().leader())).role() == NodeView.RoleName.LEADER);
    return world.node(world.checker().leader());
  }

  private NodeView view(SimNode node) {
    return status(node).raft();
  }

  private NodeStatus status(SimNode node) {
    await("node " + node.id() + " does not start", node::isServing);
    List<NodeStatus> answer = new ArrayList<>();
    Objects.requireNonNull(node.requests()).status(answer::add);
    await("node " + node.id() + " reports no status", () -> !answer.isEmpty());
    return answer.get(0);
  }

  private void await(String otherwise, BooleanSupplier condition) {
    RecoveryPhase.await(world, LIMIT_NANOS, otherwise, condition);
  }

  private SimNode oneOf(List<SimNode> nodes) {
    return nodes.get(draw(0, nodes.size() - 1));
  }

  private boolean oneIn(int times) {
    return draw(1, times) == 1;
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}
