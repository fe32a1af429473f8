package raftkv.raft;

import java.util.List;
import java.util.OptionalLong;

/**
 * The states in which explorations begin, with three nodes unless stated. The named disks are slow.
 */
final class ExploreScenes {
  private static final long TIMEOUT_NANOS = 150_000_000;
  private static final long HEARTBEAT_NANOS = 50_000_000;

  private ExploreScenes() {}

  /** Ignores every event. */
  private static final class Silence implements TestCluster.Trace {
    @Override
    public void ready(TestNode node, Ready ready) {
      // Not recorded.
    }

    @Override
    public void lost(Envelope envelope) {
      throw new IllegalStateException("no link is cut here");
    }
  }

  private static TestCluster blankCluster(int founders) {
    TestCluster cluster =
        new TestCluster(
            founders,
            1,
            new Silence(),
            config -> config.withTimes(TIMEOUT_NANOS, TIMEOUT_NANOS, HEARTBEAT_NANOS));
    cluster.allowOffers();
    cluster.nodes().forEach(cluster::start);
    return cluster;
  }

  /** A formed cluster, led by node 1 in term 1, with no message under way. */
  private static TestCluster ledCluster(int founders) {
    TestCluster cluster = blankCluster(founders);
    TestNode leader = cluster.node(1);
    while (!leader.core().isLeader()) {
      cluster.advance(leader, leader.core().nextDeadlineNanos());
      calm(cluster);
    }
    cluster.advance(leader, leader.core().nextDeadlineNanos());
    calm(cluster);
    return cluster;
  }

  private static void calm(TestCluster cluster) {
    while (cluster.network.size() > 0) {
      cluster.deliver(cluster.network.take(0));
    }
  }

  private static ExploreState withDisks(TestCluster cluster, List<Integer> slow) {
    slow.forEach(id -> cluster.node(id).slowDisk(true));
    return ExploreState.first(cluster, ExploreBounds.none());
  }

  /** Nodes with blank disks. */
  static ExploreState blank(List<Integer> slow) {
    return withDisks(blankCluster(3), slow);
  }

  /** A formed cluster, led by node 1 in term 1, with no message under way. */
  static ExploreState led(List<Integer> slow) {
    return withDisks(ledCluster(3), slow);
  }

  /** The same after node 1 has stored an entry. Its appends and offers are in flight. */
  static ExploreState offered(List<Integer> slow) {
    return withDisks(offeringCluster(), slow);
  }

  /** The same once node 2 has committed that entry. All other messages were lost. */
  static ExploreState committedByOffer(List<Integer> slow) {
    TestCluster cluster = offeringCluster();
    cluster.network.take(envelope -> envelope.to().value() == 2).forEach(cluster::deliver);
    cluster.network.forgetFrom(0);
    return withDisks(cluster, slow);
  }

  private static TestCluster offeringCluster() {
    TestCluster cluster = ledCluster(3);
    cluster.turn(cluster.node(1), core -> core.propose(TestFormat.bytes("offered")));
    cluster.turn(cluster.node(1), RaftNode::announceCommit);
    return cluster;
  }

  /** A led cluster with that many voters, and blank nodes beside them that can be added. */
  static ExploreState ledWithSpares(int voters, int spares) {
    TestCluster cluster = ledCluster(voters);
    for (int id = voters + 1; id <= voters + spares; id++) {
      cluster.join(id);
    }
    return withDisks(cluster, List.of());
  }

  /**
   * That many voters and one learner, whose ADMIT node 1 has just appended and sent. No other
   * message is under way.
   */
  static ExploreState promoting(int voters) {
    TestCluster cluster = ledCluster(voters);
    TestNode leader = cluster.node(1);
    TestNode learner = cluster.join(voters + 1);
    MemberChange add = new MemberChange.Add(learner.id, learner.address, false);
    cluster.turn(
        leader,
        core ->
            core.changeMembers(
                add, OptionalLong.empty(), cluster.startupAddresses(), Progress.NEVER));
    int sent = 0;
    while (!leader.core().configuration().voters().contains(learner.id)) {
      Envelope next = cluster.network.take(0);
      sent = cluster.network.size();
      cluster.deliver(next);
    }
    for (; sent > 0; sent--) {
      cluster.network.take(0);
    }
    return withDisks(cluster, List.of());
  }

  /**
   * A formed cluster without a leader, in which node 1 campaigns. Only the ids of the nodes differ.
   */
  static ExploreState campaigned(List<Integer> slow) {
    TestCluster cluster = ledCluster(3);
    cluster.nodes().forEach(cluster::crash);
    cluster.nodes().forEach(cluster::start);
    return withDisks(cluster, slow)
        .within(ExploreBounds.none().with(ExploreBounds.Kind.CAMPAIGN, 1))
        .after(
            ExploreStep.of(ExploreStep.What.CAMPAIGN, new NodeId(1), ExploreBounds.Kind.CAMPAIGN));
  }
}
