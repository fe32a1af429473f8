package raftkv.node.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.CurrentMembers;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.LogFragments;
import raftkv.ports.Probe;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Transport;
import raftkv.raft.Admission;
import raftkv.raft.Configuration;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.Settings;

/**
 * Whom to ask for lost entries (safety rule 13.18): the members of the last configuration that
 * survives in the snapshot and the damaged log, else the founders and the nodes at the {@code
 * --join} addresses. Any change may be missing from that configuration. Owned by the loop.
 */
public final class RepairSources {
  /** The last intact configuration. */
  final Configuration configuration;

  private final NodeId self;
  private final CurrentMembers members;

  /** The addresses at which no node of a cluster has been found, unless a probe is in flight. */
  private final Set<String> unidentified = new TreeSet<>();

  private @Nullable Membership membership;

  RepairSources(NodeConfig config, @Nullable SnapshotFile snapshot, LogFragments log) {
    this.self = config.raft().self();
    this.membership = snapshot == null ? null : snapshot.meta().membership();
    log.controlEntries().forEach(this::apply);
    if (membership == null || membership.roster() == null) {
      unidentified.addAll(config.join().addresses());
    }
    this.configuration = Configuration.of(config.raft().founders(), membership, null);
    this.members = new CurrentMembers(self, configuration);
  }

  /** Whether a node with this damaged log has anybody to ask. */
  public static boolean exist(
      NodeConfig config, @Nullable SnapshotFile snapshot, LogFragments log) {
    RepairSources sources = new RepairSources(config, snapshot, log);
    return !sources.members().isEmpty() || !sources.unidentified.isEmpty();
  }

  private void apply(LogEntry entry) {
    if (entry.kind() == EntryKind.SETTINGS) {
      membership = Membership.of(Settings.decode(entry.body()));
    } else if (entry.kind() == EntryKind.CONFIG) {
      apply(Roster.decode(entry.body()));
    } else if (entry.kind() == EntryKind.ADMIT && membership != null) {
      membership = membership.with(Admission.decode(entry.body()));
    }
  }

  /** Unlike {@link Membership#with(Roster)}, this tolerates lost changes before the roster. */
  private void apply(Roster roster) {
    if (membership == null) {
      // The first entry is lost, so only the addresses are of use.
      unidentified.clear();
      roster.members().forEach(member -> unidentified.add(member.address()));
      return;
    }
    List<Membership.Named> voters = new ArrayList<>(membership.members());
    voters.removeIf(voter -> roster.member(voter.node()) == null);
    membership = new Membership(membership.clusterId(), voters, roster);
  }

  /** The other members of the configuration. */
  List<NodeId> members() {
    return members.peers();
  }

  /** Gives the transport the recorded addresses. Called before it starts. */
  void announce(Transport transport) {
    if (membership != null && membership.roster() != null) {
      transport.membershipChanged(membership);
    }
  }

  /** Probes the addresses whose nodes are not known yet, and reports each node that it finds. */
  void discover(Transport transport, Consumer<NodeId> found) {
    List<String> addresses = List.copyOf(unidentified);
    unidentified.clear();
    for (String address : addresses) {
      transport.probe(
          address,
          probe -> {
            if (!(probe instanceof Probe.Answered answered) || answered.clusterId() == null) {
              unidentified.add(address);
            } else if (!answered.node().equals(self)) {
              found.accept(answered.node());
            }
          });
    }
  }

  /** Whether there are other voters, and the condition holds for each. Learners never decide. */
  boolean allVoters(Predicate<NodeId> condition) {
    return !members.otherVoters().isEmpty() && members.otherVoters().stream().allMatch(condition);
  }
}
