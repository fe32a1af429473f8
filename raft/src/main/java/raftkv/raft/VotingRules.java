package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows the membership through the log, and decides whose answers count (safety rule 5.3).
 * Elections, commits, read rounds and check-quorum all ask this class.
 *
 * <p>The latest membership in this node's log or snapshot applies, whether its entry is committed
 * or not. Cutting the log undoes what the cut entries changed (safety rule 13.2).
 */
final class VotingRules {
  /**
   * A membership, and the entry that made it.
   *
   * @param admitted the node that an ADMIT entry named; null for other kinds
   */
  private record Version(
      long index, EntryKind kind, @Nullable NodeId admitted, Membership membership) {}

  private final List<NodeId> founders;
  private @Nullable Membership base;
  private final ArrayList<Version> versions = new ArrayList<>();

  /** The voters of the latest membership. */
  private List<NodeId> voters;

  private Configuration configuration;

  VotingRules(List<NodeId> founders) {
    this.founders = founders;
    this.voters = founders;
    this.configuration = Configuration.of(founders, null, null);
  }

  /** The voters in ascending order: those that the log names, or the founders while it is empty. */
  List<NodeId> voters() {
    return voters;
  }

  /** The membership by the whole log, or null before the cluster's first entry is known. */
  @Nullable Membership membership() {
    return membershipAt(Long.MAX_VALUE);
  }

  /** The membership by the log up to that index, but never older than that of the snapshot. */
  @Nullable Membership membershipAt(long index) {
    for (int i = versions.size() - 1; i >= 0; i--) {
      if (versions.get(i).index() <= index) {
        return versions.get(i).membership();
      }
    }
    return base;
  }

  /** The configuration for that commit index. It is built again only when it has changed. */
  Configuration configuration(long commitIndex) {
    Membership latest = membership();
    Membership committed = membershipAt(commitIndex);
    if (!Objects.equals(latest, configuration.latest())
        || !Objects.equals(committed, configuration.committed())) {
      configuration = Configuration.of(founders, latest, committed);
    }
    return configuration;
  }

  /** Whether the snapshot or an entry up to that index names that incarnation of the node. */
  boolean namesUpTo(long index, NodeId node, Incarnation incarnation) {
    for (Version version : versions) {
      if (version.index() <= index && version.membership().names(node, incarnation)) {
        return true;
      }
    }
    return base != null && base.names(node, incarnation);
  }

  /** Whether an entry after that index names that incarnation of the node. */
  boolean namesAfter(long index, NodeId node, Incarnation incarnation) {
    for (Version version : versions) {
      if (version.index() > index && version.membership().names(node, incarnation)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the log has a CONFIG or ADMIT after the first index, up to the second. */
  boolean changesBetween(long index, long toIndex) {
    for (int i = versions.size() - 1; i >= 0 && versions.get(i).index() > index; i--) {
      if (versions.get(i).index() <= toIndex && versions.get(i).kind() != EntryKind.SETTINGS) {
        return true;
      }
    }
    return false;
  }

  /** The index of the last entry that names the node; 0 if only a snapshot names it, or nothing. */
  long lastNaming(NodeId node) {
    long index = 0;
    for (Version version : versions) {
      if (version.kind() == EntryKind.SETTINGS || node.equals(version.admitted())) {
        index = version.index();
      }
    }
    return index;
  }

  /** Whether an answer of that node with that identity counts. */
  boolean counts(NodeId node, @Nullable VoterIdentity identity) {
    Membership membership = membership();
    return membership != null && identity != null && membership.counts(node, identity);
  }

  /**
   * Whether these grants elect a candidate whose log ends there. A candidate with an empty log
   * forms a new cluster, and needs all founders, whatever their incarnation (safety rule 5.2).
   */
  boolean elects(SortedMap<NodeId, VoterIdentity> grants, LogPosition candidateLast) {
    if (candidateLast.isZero()) {
      return !founders.isEmpty() && grants.keySet().containsAll(founders);
    }
    int counting = 0;
    for (Map.Entry<NodeId, VoterIdentity> grant : grants.entrySet()) {
      if (counts(grant.getKey(), grant.getValue())) {
        counting++;
      }
    }
    return counting >= Quorum.majorityOf(voters.size());
  }

  /**
   * How many voters come between these two nodes in the ring that is ordered by id. Voters take
   * over leadership in this order.
   */
  int votersBetween(NodeId first, NodeId second) {
    int between = 0;
    for (NodeId voter : voters) {
      int distance = ringDistance(first, voter);
      between += distance > 0 && distance < ringDistance(first, second) ? 1 : 0;
    }
    return between;
  }

  private static int ringDistance(NodeId from, NodeId to) {
    return Math.floorMod(to.value() - from.value(), NodeId.MAX);
  }

  void onAppend(LogEntry entry) {
    switch (entry.kind()) {
      case SETTINGS -> add(entry, null, Membership.of(Settings.decode(entry.body())));
      case ADMIT -> {
        Admission admission = Admission.decode(entry.body());
        add(entry, admission.node(), formed().with(admission));
      }
      case CONFIG -> add(entry, null, formed().with(Roster.decode(entry.body())));
      default -> {}
    }
  }

  private Membership formed() {
    return Check.present(membership(), "ADMIT and CONFIG come after SETTINGS");
  }

  private void add(LogEntry entry, @Nullable NodeId admitted, Membership membership) {
    versions.add(new Version(entry.index(), entry.kind(), admitted, membership));
    updateVoters();
  }

  void onTruncate(long fromIndex) {
    versions.removeIf(version -> version.index() >= fromIndex);
    updateVoters();
  }

  void onReset(Membership membership) {
    versions.clear();
    base = membership;
    updateVoters();
  }

  /** Forgets entries up to that index, which a snapshot covers from now on. */
  void onCompact(long toIndex) {
    while (!versions.isEmpty() && versions.get(0).index() <= toIndex) {
      base = versions.remove(0).membership();
    }
  }

  private void updateVoters() {
    Membership membership = membership();
    voters = membership == null ? founders : membership.voters();
  }
}
