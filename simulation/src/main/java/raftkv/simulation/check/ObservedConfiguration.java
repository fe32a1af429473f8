package raftkv.simulation.check;

import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import raftkv.raft.Admission;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.Settings;
import raftkv.raft.VoterIdentity;
import raftkv.simulation.findings.EventCounts;

/**
 * The members as of one SETTINGS, CONFIG or ADMIT entry (safety rule 13.2). It is derived from the
 * entries alone, without the product's {@code Membership}.
 *
 * @param position the entry that made this configuration
 * @param listedAt the index of the last CONFIG entry; 0 before the first
 * @param voters for each voter, the least identity under which its responses count
 * @param addresses all members, voters or not, with their addresses; empty before the first CONFIG
 * @param replicas the members that must not be promoted
 */
public record ObservedConfiguration(
    LogPosition position,
    long listedAt,
    SortedMap<NodeId, VoterIdentity> voters,
    SortedMap<NodeId, String> addresses,
    SortedSet<NodeId> replicas) {

  /** The configuration of a log that has none. */
  static final ObservedConfiguration NONE =
      new ObservedConfiguration(
          LogPosition.ZERO, 0, new TreeMap<>(), new TreeMap<>(), new TreeSet<>());

  static boolean isChangedBy(LogEntry entry) {
    return entry.kind() == EntryKind.SETTINGS
        || entry.kind() == EntryKind.ADMIT
        || entry.kind() == EntryKind.CONFIG;
  }

  /** The configuration that such an entry makes of this one. */
  ObservedConfiguration after(LogEntry entry) {
    SortedMap<NodeId, VoterIdentity> next = new TreeMap<>(voters);
    if (entry.kind() == EntryKind.CONFIG) {
      return listing(entry, next);
    }
    if (entry.kind() == EntryKind.SETTINGS) {
      for (Settings.Member founder : Settings.decode(entry.body()).members()) {
        next.put(founder.node(), new VoterIdentity(founder.incarnation(), false));
      }
    } else {
      // A promoted learner counts at once, a wiped voter only once it reports its admission.
      Admission admission = Admission.decode(entry.body());
      next.put(
          admission.node(), new VoterIdentity(admission.incarnation(), isVoter(admission.node())));
    }
    return new ObservedConfiguration(entry.position(), listedAt, next, addresses, replicas);
  }

  private static ObservedConfiguration listing(
      LogEntry entry, SortedMap<NodeId, VoterIdentity> voters) {
    SortedMap<NodeId, String> addresses = new TreeMap<>();
    SortedSet<NodeId> replicas = new TreeSet<>();
    for (Roster.Member member : Roster.decode(entry.body()).members()) {
      addresses.put(member.node(), member.address());
      if (member.replica()) {
        replicas.add(member.node());
      }
    }
    voters.keySet().retainAll(addresses.keySet());
    return new ObservedConfiguration(entry.position(), entry.index(), voters, addresses, replicas);
  }

  /** What distinguishes this configuration from its predecessor. */
  EventCounts.Kind changeFrom(ObservedConfiguration before) {
    if (voters.size() != before.voters.size()) {
      return voters.size() > before.voters.size()
          ? EventCounts.Kind.LEARNER_PROMOTED
          : EventCounts.Kind.VOTER_REMOVED;
    }
    if (!voters.equals(before.voters)) {
      return EventCounts.Kind.ADMITTED;
    }
    if (addresses.size() < before.addresses.size()) {
      return EventCounts.Kind.LEARNER_REMOVED;
    }
    if (!addresses.keySet().stream().allMatch(before::isMember)) {
      return replicas.equals(before.replicas)
          ? EventCounts.Kind.LEARNER_ADDED
          : EventCounts.Kind.REPLICA_ADDED;
    }
    return replicas.equals(before.replicas)
        ? EventCounts.Kind.ADDRESS_CHANGED
        : EventCounts.Kind.REPLICA_PROMOTED;
  }

  /** The index of the entry that made this configuration; 0 for {@link #NONE}. */
  public long index() {
    return position.index();
  }

  /** Whether the node is a voter, wiped or not. */
  public boolean isVoter(NodeId node) {
    return voters.containsKey(node);
  }

  /** Whether the node is a voter, a learner or a replica. */
  public boolean isMember(NodeId node) {
    return isVoter(node) || addresses.containsKey(node);
  }

  /** Whether the node is a voter under that incarnation. */
  boolean names(NodeId node, Incarnation incarnation) {
    VoterIdentity least = voters.get(node);
    return least != null && least.incarnation().equals(incarnation);
  }

  /** Whether a response with that identity counts (safety rules 5.3 and 13.1). */
  boolean counts(NodeId node, VoterIdentity identity) {
    VoterIdentity least = voters.get(node);
    return least != null
        && least.incarnation().equals(identity.incarnation())
        && (identity.admitted() || !least.admitted());
  }

  int majority() {
    return voters.size() / 2 + 1;
  }

  /** Whether the condition holds for a majority of the voters. */
  boolean hasMajority(Predicate<NodeId> condition) {
    int count = 0;
    for (NodeId voter : voters.keySet()) {
      count += condition.test(voter) ? 1 : 0;
    }
    return count >= majority();
  }

  @Override
  public String toString() {
    return "voters " + voters.keySet() + " of " + position;
  }
}
