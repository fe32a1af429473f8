package raftkv.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members of a cluster as of one log entry. It is part of the replicated state and of each
 * snapshot (safety rules 5.4, 13.2). Immutable.
 *
 * @param members the voters in ascending order, each with the incarnation that the log names last
 * @param roster all members including the learners, as the last CONFIG entry lists them; null until
 *     there is one, and until then every member is a voter
 */
public record Membership(ClusterId clusterId, List<Named> members, @Nullable Roster roster) {
  /**
   * One voter, and the incarnation that the log names last for it.
   *
   * @param byAdmission whether an ADMIT entry named it in place of another incarnation; it then
   *     counts only once it reports that it is admitted
   */
  public record Named(NodeId node, Incarnation incarnation, boolean byAdmission) {}

  /** Sorts the voters. */
  public Membership {
    List<Named> sorted = new ArrayList<>(members);
    sorted.sort(Comparator.comparing(Named::node));
    members = List.copyOf(sorted);
  }

  /** A membership before the first CONFIG entry. */
  public Membership(ClusterId clusterId, List<Named> members) {
    this(clusterId, members, null);
  }

  /** The membership with which a cluster begins. */
  public static Membership of(Settings settings) {
    List<Named> members = new ArrayList<>();
    for (Settings.Member member : settings.members()) {
      members.add(new Named(member.node(), member.incarnation(), false));
    }
    return new Membership(settings.clusterId(), members);
  }

  /**
   * Returns the membership after an ADMIT entry, which promotes a learner or readmits a wiped voter
   * (safety rule 13.1). It is the same if the node is not a member.
   */
  public Membership with(Admission admission) {
    NodeId node = admission.node();
    if (!isMember(node)) {
      return this;
    }
    List<Named> voters = new ArrayList<>(members);
    boolean wasVoter = voters.removeIf(voter -> voter.node().equals(node));
    voters.add(new Named(node, admission.incarnation(), wasVoter));
    return new Membership(clusterId, voters, roster);
  }

  /**
   * Returns the membership after a CONFIG entry. New ids are learners, and a voter that the entry
   * does not list is gone (safety rule 13.1).
   */
  public Membership with(Roster next) {
    List<Named> voters = new ArrayList<>(members);
    voters.removeIf(voter -> next.member(voter.node()) == null);
    Check.that(voters.size() >= members.size() - 1, "a CONFIG entry drops at most one voter");
    Check.that(!voters.isEmpty(), "a CONFIG entry never drops the last voter");
    return new Membership(clusterId, voters, next);
  }

  /** The configuration index: that of the last CONFIG entry, or 0. ADMIT does not change it. */
  public long configurationIndex() {
    return roster == null ? 0 : roster.index();
  }

  /** The ids of the voters, wiped ones included, in ascending order. */
  public List<NodeId> voters() {
    List<NodeId> voters = new ArrayList<>();
    members.forEach(voter -> voters.add(voter.node()));
    return List.copyOf(voters);
  }

  /** The ids of the members that are not voters, replicas included, in ascending order. */
  public List<NodeId> learners() {
    List<NodeId> learners = new ArrayList<>(allMembers());
    learners.removeIf(this::isVoter);
    return List.copyOf(learners);
  }

  /** The ids of voters and learners, in ascending order. */
  public List<NodeId> allMembers() {
    if (roster == null) {
      return voters();
    }
    List<NodeId> all = new ArrayList<>();
    roster.members().forEach(member -> all.add(member.node()));
    return List.copyOf(all);
  }

  /** The voter with that id, or null if there is none. */
  public @Nullable Named named(NodeId node) {
    for (Named member : members) {
      if (member.node().equals(node)) {
        return member;
      }
    }
    return null;
  }

  /** Whether that node is a voter, wiped or not. */
  public boolean isVoter(NodeId node) {
    return named(node) != null;
  }

  /** Whether that node is a voter or a learner. */
  public boolean isMember(NodeId node) {
    return isVoter(node) || listed(node) != null;
  }

  /** Whether that node is a learner that is not to be promoted (safety rule 13.18). */
  public boolean isReplica(NodeId node) {
    Roster.Member member = listed(node);
    return member != null && member.replica();
  }

  /** The recorded address of that member; null for other nodes and before the first CONFIG. */
  public @Nullable String address(NodeId node) {
    Roster.Member member = listed(node);
    return member == null ? null : member.address();
  }

  /** The index at which that id was removed, or 0 if it is a member or was never used. */
  public long removedAt(NodeId node) {
    return roster == null ? 0 : roster.removedAt(node);
  }

  /**
   * The id for a new member: the lowest that was never used, else the one removed longest ago
   * (safety rule 13.23). Null if every id belongs to a member.
   */
  public @Nullable NodeId nextFreeId() {
    NodeId best = null;
    for (int value = 1; value <= NodeId.MAX; value++) {
      NodeId id = new NodeId(value);
      if (!isMember(id) && (best == null || removedAt(id) < removedAt(best))) {
        best = id;
      }
    }
    return best;
  }

  /** Whether an answer of that node with that identity counts (safety rule 5.3). */
  public boolean counts(NodeId node, VoterIdentity identity) {
    Named named = named(node);
    return named != null
        && named.incarnation().equals(identity.incarnation())
        && (!named.byAdmission() || identity.admitted());
  }

  /** Whether that node is a voter under that incarnation. */
  boolean names(NodeId node, Incarnation incarnation) {
    Named named = named(node);
    return named != null && named.incarnation().equals(incarnation);
  }

  private Roster.@Nullable Member listed(NodeId node) {
    return roster == null ? null : roster.member(node);
  }
}
