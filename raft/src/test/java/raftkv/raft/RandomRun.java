package raftkv.raft;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One cluster under random faults, which are all drawn from a seed. Messages are lost, doubled and
 * reordered. Links are cut, disks are slow, nodes crash and compact their logs. Disks are wiped or
 * replaced by older ones, and state machines have to be restored.
 *
 * <p>Then all faults end. Within bounded time a leader has to commit, and every member but the
 * replicas has to count. The clock is simulated.
 */
final class RandomRun implements TestCluster.Trace {
  private static final long MILLISECOND = 1_000_000;
  private static final int STEPS = 500;
  private static final int MAX_PENDING = 200;
  private static final long HEALED_WITHIN_NANOS = 10_000 * MILLISECOND;

  private final Xoshiro256 random;
  private final int size;
  private final TestCluster cluster;
  private final @Nullable RandomChanges changes;
  private final Set<List<NodeId>> voterSets = new HashSet<>();
  private final List<SnapshotTransfer> transfers = new ArrayList<>();
  private long now;
  private long requests;
  private long committed;
  private int lostDisks;
  private long hash;

  /** A run whose members never change. */
  RandomRun(long seed) {
    this(seed, false);
  }

  /** A run that may also change the members: then one to four of five nodes are the founders. */
  RandomRun(long seed, boolean changesMembers) {
    random = new Xoshiro256(seed);
    int founders = changesMembers ? (int) between(1, 4) : random.nextLong() % 2 == 0 ? 3 : 5;
    size = changesMembers ? 5 : founders;
    int window = (int) between(1, 4);
    int append = (int) between(1, 12);
    long retained = between(0, 40);
    UnaryOperator<RaftConfig> adjust = config -> TestConfigs.copy(config, append, window, 200);
    cluster = new TestCluster(founders, seed, this, adjust);
    cluster.retainedBytes = retained;
    cluster.allowOffers();
    changes = changesMembers ? new RandomChanges(cluster, random) : null;
  }

  /** A hash of everything that happened. The same seed gives the same hash. */
  long hash() {
    return hash;
  }

  /** The number of entries that all nodes together have applied. */
  long committed() {
    return committed;
  }

  /** The number of disks that were wiped or put back. */
  int lostDisks() {
    return lostDisks;
  }

  /** The number of different sets of voters that were committed. */
  int voterSets() {
    return voterSets.size();
  }

  void run() {
    for (TestNode node : cluster.nodes()) {
      node.slowDisk(true);
      cluster.start(node);
    }
    for (int id = cluster.ids().size() + 1; id <= size; id++) {
      cluster.join(id).slowDisk(true);
    }
    for (int step = 0; step < (changes == null ? STEPS : 2 * STEPS); step++) {
      passTime(between(1, 5 * MILLISECOND));
      for (long i = between(0, 8); i > 0; i--) {
        deliverSome();
        persistSome();
      }
      act();
    }
    heal();
    for (TestNode node : cluster.nodes()) {
      if (node.isUp()) {
        Invariants.checkEntries(node.core().log(), null);
      }
    }
  }

  private long between(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }

  private boolean chance(int ofThousand) {
    return between(1, 1_000) <= ofThousand;
  }

  private TestNode anyNode() {
    return cluster.node((int) between(1, size));
  }

  private void passTime(long nanos) {
    now += nanos;
    for (TestNode node : cluster.nodes()) {
      node.advanceTo(now);
      if (node.isUp() && node.core().nextDeadlineNanos() <= now) {
        cluster.turn(node, RaftNode::expireTimers);
      }
    }
  }

  private void deliverSome() {
    TestNetwork network = cluster.network;
    if (network.size() == 0) {
      return;
    }
    boolean inOrder = chance(700) && network.size() < MAX_PENDING;
    int place = inOrder ? 0 : (int) between(0, network.size() - 1);
    if (chance(50)) {
      cluster.deliver(network.get(place));
    } else if (chance(60)) {
      network.take(place);
    } else {
      cluster.deliver(network.take(place));
    }
  }

  private void persistSome() {
    TestNode node = anyNode();
    if (node.isUp() && node.disk().hasQueued() && chance(600)) {
      cluster.persistOne(node);
      cluster.turn(node, RaftNode::announceCommit);
    }
  }

  private void act() {
    TestNode node = anyNode();
    if (!node.isUp()) {
      if (chance(100)) {
        cluster.start(node);
      }
      return;
    }
    if (chance(8)) {
      cluster.crash(node);
    } else if (chance(6)) {
      loseDisk(node);
    } else if (chance(5)) {
      healState(node);
    } else if (chance(15)) {
      cluster.network.cut(node.id, anyNode().id);
    } else if (chance(25)) {
      cluster.network.heal();
    } else if (chance(10)) {
      NodeId peer = anyNode().id;
      cluster.turn(node, core -> core.linkLost(peer));
    } else if (changes != null && chance(250)) {
      changes.followAddresses();
      changes.request(node, anyNode());
    } else {
      request(node);
    }
    sendSnapshot();
  }

  /**
   * Wipes a node's disk or puts an older one back, but only while the other nodes include a
   * majority that counts.
   */
  private void loseDisk(TestNode node) {
    if (changes != null) {
      lostDisks += changes.wipe(node) ? 1 : 0;
      return;
    }
    int counting = 0;
    for (TestNode other : cluster.nodes()) {
      counting += other != node && countsForAll(other) ? 1 : 0;
    }
    if (counting < Quorum.majorityOf(size)) {
      return;
    }
    lostDisks++;
    if (node.shelved() > 0 && chance(400)) {
      cluster.remount(node, (int) between(0, node.shelved() - 1));
    } else {
      cluster.wipe(node);
    }
  }

  /**
   * Whether a node counts by the committed entries and by all logs. The committed entries are not
   * enough: the uncommitted part of a log may name the incarnation that the node had before its
   * older disk was put back.
   */
  private boolean countsForAll(TestNode node) {
    VoterIdentity identity = node.disk().hardState().identity();
    Membership committedMembership = cluster.committedMembership();
    boolean counts = committedMembership != null && committedMembership.counts(node.id, identity);
    for (TestNode judge : cluster.nodes()) {
      VotingRules votingRules = judge.isUp() ? judge.core().stable().votingRules() : null;
      if (votingRules != null && votingRules.membership() != null) {
        counts &= votingRules.counts(node.id, identity);
      }
    }
    return counts;
  }

  /** Lets a node that does not trust its state machine take a peer's snapshot (safety rule 7.1). */
  private void healState(TestNode node) {
    TestNode peer = anyNode();
    if (peer == node || !peer.isUp()) {
      return;
    }
    LogPosition snapshot = peer.core().log().snapshot();
    if (snapshot.isZero() || snapshot.index() < node.core().logBase().index()) {
      return;
    }
    SnapshotMeta meta = metaOf(peer, snapshot.index());
    node.disk().saveSnapshot(meta);
    cluster.turn(node, core -> core.restoreFenced(peer.id, peer.core().term(), meta));
  }

  private void request(TestNode node) {
    requests++;
    long id = requests;
    if (chance(10)) {
      cluster.turn(node, core -> core.transferLeadership(null));
    } else if (chance(60)) {
      compact(node);
    } else if (chance(300)) {
      cluster.read(node, List.of((int) id));
    } else {
      cluster.turn(node, core -> core.propose(TestFormat.bytes("c" + id)));
    }
  }

  /** Takes a snapshot, at an index that is applied and durable in the node's own log. */
  private void compact(TestNode node) {
    RaftLog log = node.core().log();
    long index = Math.min(log.appliedIndex(), node.core().stable().durableIndex());
    if (index > log.snapshot().index()) {
      SnapshotMeta meta = metaOf(node, index);
      node.disk().saveSnapshot(meta);
      long dropped = Math.max(cluster.droppable(node, index), index % 2 == 0 ? index - 2 : 0);
      cluster.turn(node, core -> core.snapshotSaved(meta, dropped));
    }
  }

  private static SnapshotMeta metaOf(TestNode node, long index) {
    Membership membership = node.core().stable().votingRules().membershipAt(index);
    Check.that(membership != null, "committed text names the members");
    return new SnapshotMeta(
        new LogPosition(index, node.core().log().termAt(index)),
        Objects.requireNonNull(membership));
  }

  /** Delivers the oldest requested snapshot, or loses it. */
  private void sendSnapshot() {
    if (transfers.isEmpty() || !chance(200)) {
      return;
    }
    SnapshotTransfer transfer = transfers.remove(0);
    TestNode leader = leaderOf(transfer.term());
    TestNode to = cluster.node(transfer.to().value());
    if (leader == null) {
      return;
    }
    boolean arrives = to.isUp() && !chance(300);
    if (arrives) {
      SnapshotMeta meta = metaOf(leader, leader.core().log().snapshot().index());
      if (meta.lastIncluded().index() > to.core().commitIndex()) {
        to.disk().saveSnapshot(meta);
      }
      cluster.turn(to, core -> core.snapshotArrived(leader.id, transfer.term(), meta));
    }
    cluster.turn(leader, core -> core.snapshotSent(transfer.to(), arrives));
  }

  private @Nullable TestNode leaderOf(long term) {
    for (TestNode node : cluster.nodes()) {
      if (node.isUp() && node.core().isLeader() && node.core().term() == term) {
        return node;
      }
    }
    return null;
  }

  /** Ends all faults. Every member has to apply a new proposal in bounded time. */
  private void heal() {
    cluster.network.heal();
    for (TestNode node : cluster.nodes()) {
      node.slowDisk(false);
      if (!node.isUp()) {
        cluster.start(node);
      }
      while (node.disk().hasQueued()) {
        cluster.persistOne(node);
      }
    }
    long end = now + HEALED_WITHIN_NANOS;
    String last = "last";
    while (!isHealed(last)) {
      Check.that(now < end, "after healing, all apply a proposal and count, in time");
      passTime(5 * MILLISECOND);
      if (changes != null) {
        changes.followAddresses();
      }
      while (cluster.network.size() > 0) {
        cluster.deliver(cluster.network.take(0));
        sendSnapshot();
      }
      for (TestNode node : cluster.nodes()) {
        if (node.core().isLeader() && !node.applied.contains(last)) {
          cluster.turn(node, core -> core.propose(TestFormat.bytes(last)));
        }
      }
    }
  }

  private boolean isHealed(String lastCommand) {
    Membership membership = cluster.committedMembership();
    if (membership == null) {
      return false;
    }
    for (NodeId member : membership.allMembers()) {
      TestNode node = cluster.node(member.value());
      Standing wanted = membership.isReplica(member) ? Standing.REPLICA : Standing.VOTER;
      if (!node.applied.contains(lastCommand) || node.core().standing() != wanted) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void ready(TestNode node, Ready ready) {
    transfers.addAll(ready.transfers());
    committed += ready.committed().size();
    Configuration configuration = ready.configuration();
    if (configuration != null && configuration.committed() != null) {
      voterSets.add(configuration.committed().voters());
    }
    for (Envelope envelope : ready.messages()) {
      hash = hash * 31 + envelope.hashCode();
    }
    hash = hash * 31 + ready.committed().size();
  }

  @Override
  public void lost(Envelope envelope) {
    hash++;
  }
}
