package raftkv.peers;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/** What the links know about the membership. Owned by the loop. */
final class KnownMembers {
  private final List<NodeId> founders;
  private @Nullable Membership latest;
  private @Nullable Membership committed;

  /** How strong a process's claim to its id is, weakest first. */
  private enum Claim {
    OTHER,
    AT_RECORDED_ADDRESS,
    NAMED_INCARNATION
  }

  /** Starts with the founders in ascending order; a joiner has none. */
  KnownMembers(List<NodeId> founders) {
    this.founders = founders;
  }

  void changed(Membership membership) {
    latest = membership;
  }

  void committed(Membership membership) {
    committed = membership;
  }

  /** The members in ascending order; until the log has any, the founders. */
  List<NodeId> ids() {
    Membership known = latest;
    return known == null ? founders : known.allMembers();
  }

  boolean isMember(NodeId node) {
    Membership known = latest;
    return known == null ? founders.contains(node) : known.isMember(node);
  }

  /** Whether this node's log has no membership yet. */
  boolean isBlank() {
    return latest == null;
  }

  /** The index of the last CONFIG entry, or 0. */
  long configurationIndex() {
    Membership known = latest;
    return known == null ? 0 : known.configurationIndex();
  }

  /** The index of the node's committed removal; 0 if there is none, or it is being added again. */
  long removedAt(NodeId node) {
    Membership known = committed;
    return known == null || isMember(node) ? 0 : known.removedAt(node);
  }

  /** The node's address as the membership spells it, or null. */
  @Nullable String recordedText(NodeId node) {
    Membership known = latest;
    return known == null ? null : known.address(node);
  }

  /** The node's address in the membership; null if there is none that can be dialled. */
  @Nullable NodeAddress recordedAddress(NodeId node) {
    String text = recordedText(node);
    try {
      return text == null ? null : NodeAddress.parse(text);
    } catch (IllegalArgumentException malformed) {
      // An address is only a hint, and the others remain.
      return null;
    }
  }

  boolean isNamed(NodeId node, Incarnation incarnation) {
    Membership known = latest;
    Membership.Named named = known == null ? null : known.named(node);
    return named != null && named.incarnation().equals(incarnation);
  }

  /**
   * Whether a dialled process counts as being at its recorded address (safety rule 13.15). The
   * membership may hold an {@code --advertise} that only clients can reach. A node that awaits its
   * admission then qualifies by advertising it.
   */
  boolean isAtRecordedAddress(Remote reached) {
    NodeAddress recorded = recordedAddress(reached.node());
    return recorded != null
        && (recorded.equals(reached.address())
            || (recorded.equals(reached.advertised())
                && !isNamed(reached.node(), reached.incarnation())));
  }

  /**
   * Whether one process has a stronger claim to an id than another one (safety rules 13.8, 13.15).
   * Without this, both would keep superseding each other's stream.
   */
  boolean outranks(Remote one, Remote other) {
    return one.run() != other.run() && claim(one).compareTo(claim(other)) > 0;
  }

  private Claim claim(Remote process) {
    if (isNamed(process.node(), process.incarnation())) {
      return Claim.NAMED_INCARNATION;
    }
    NodeAddress recorded = recordedAddress(process.node());
    return recorded != null && process.addresses().contains(recorded)
        ? Claim.AT_RECORDED_ADDRESS
        : Claim.OTHER;
  }
}
