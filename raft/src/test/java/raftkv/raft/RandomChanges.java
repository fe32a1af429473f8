package raftkv.raft;

import java.util.List;
import java.util.OptionalLong;

/**
 * The operator of a {@link RandomRun}, who adds, removes, promotes and moves members at random, and
 * wipes disks as far as a cluster can survive that.
 */
final class RandomChanges {
  private final TestCluster cluster;
  private final Xoshiro256 random;
  private int moves;

  RandomChanges(TestCluster cluster, Xoshiro256 random) {
    this.cluster = cluster;
    this.random = random;
  }

  /** Asks that node for a change, whether it leads or not. */
  void request(TestNode asked, TestNode subject) {
    NodeId id = subject.id;
    long dice = Xoshiro256.between(random, 1, 100);
    if (dice <= 45) {
      ask(asked, new MemberChange.Add(id, subject.address, dice <= 10));
    } else if (dice <= 70 && doAllVotersCount()) {
      ask(asked, new MemberChange.Remove(id));
    } else if (dice <= 85) {
      ask(asked, new MemberChange.Promote(id));
    } else if (dice <= 88) {
      ask(asked, new MemberChange.Update(id, "moved" + ++moves + ":1"));
    } else {
      reportRemoval(asked, subject);
    }
  }

  private void ask(TestNode asked, MemberChange change) {
    cluster.turn(
        asked,
        core -> {
          ChangeResult result =
              core.changeMembers(
                  change, OptionalLong.empty(), cluster.startupAddresses(), Progress.NEVER);
          if (result instanceof ChangeResult.TransferFirst first) {
            core.transferLeadership(first.successor());
          }
        });
  }

  /** Tells a node of its removal as a peer would, although that peer may be far behind. */
  private void reportRemoval(TestNode peer, TestNode subject) {
    Membership known = peer.core().configuration().committed();
    long index = known == null ? 0 : known.removedAt(subject.id);
    if (index > 0 && peer != subject && subject.isUp()) {
      cluster.turn(subject, core -> core.removalReported(index));
    }
  }

  /** Moves every machine to the address that is committed for it. */
  void followAddresses() {
    Membership membership = cluster.committedMembership();
    for (TestNode node : cluster.nodes()) {
      String recorded = membership == null ? null : membership.address(node.id);
      node.address = recorded == null ? node.address : recorded;
    }
  }

  /**
   * Wipes the disk of a removed node, or of one of at least three voters that all count, unless a
   * change is in flight. A cluster cannot survive every loss: not that of a learner that is about
   * to be its second voter, for example. Returns whether the disk was wiped.
   */
  boolean wipe(TestNode node) {
    Membership membership = cluster.committedMembership();
    if (membership == null || !doAllVotersCount() || isChangeInFlight()) {
      return false;
    }
    boolean isSpare = membership.isVoter(node.id) && membership.members().size() >= 3;
    if (!isSpare && membership.isMember(node.id)) {
      return false;
    }
    cluster.network.take(envelope -> envelope.from().equals(node.id));
    cluster.wipe(node);
    node.joins = true;
    return true;
  }

  private boolean isChangeInFlight() {
    Membership committed = cluster.committedMembership();
    for (TestNode node : cluster.nodes()) {
      if (!node.isUp()) {
        return true;
      }
      Configuration own = node.core().configuration();
      boolean isCurrent = committed != null && committed.equals(own.latest());
      boolean isVoter = committed != null && committed.isVoter(node.id);
      boolean hasPending = own.latest() != null && !own.latest().equals(own.committed());
      if (hasPending || (isVoter && !isCurrent)) {
        return true;
      }
    }
    return false;
  }

  private boolean doAllVotersCount() {
    Membership membership = cluster.committedMembership();
    List<NodeId> voters = membership == null ? List.of() : membership.voters();
    return voters.stream()
        .allMatch(
            id -> membership.counts(id, cluster.node(id.value()).disk().hardState().identity()));
  }
}
