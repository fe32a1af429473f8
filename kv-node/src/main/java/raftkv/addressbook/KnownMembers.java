package raftkv.addressbook;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * What the links know about the membership. Owned by the loop.
 *
 * @param <A> the type of an address
 */
public final class KnownMembers<A> {
  private final List<NodeId> founders;
  private final Function<String, A> parser;
  private @Nullable Membership latest;
  private @Nullable Membership committed;

  /**
   * Starts with the founders in ascending order; a joiner has none.
   *
   * @param parser reads an address, or throws {@link IllegalArgumentException}
   */
  public KnownMembers(List<NodeId> founders, Function<String, A> parser) {
    this.founders = founders;
    this.parser = parser;
  }

  /** Called by the {@link AddressBook}, which first keeps the addresses that it drops. */
  void changed(Membership membership) {
    latest = membership;
  }

  public void committed(Membership membership) {
    committed = membership;
  }

  /** The members in ascending order; until the log has any, the founders. */
  public List<NodeId> ids() {
    Membership known = latest;
    return known == null ? founders : known.allMembers();
  }

  public boolean isMember(NodeId node) {
    Membership known = latest;
    return known == null ? founders.contains(node) : known.isMember(node);
  }

  /** Whether this node's log has no membership yet. */
  public boolean isBlank() {
    return latest == null;
  }

  /** The index of the last CONFIG entry, or 0. */
  public long configurationIndex() {
    Membership known = latest;
    return known == null ? 0 : known.configurationIndex();
  }

  /** The index of the node's committed removal; 0 if there is none, or it is being added again. */
  public long removedAt(NodeId node) {
    Membership known = committed;
    return known == null || isMember(node) ? 0 : known.removedAt(node);
  }

  /** The node's address as the membership spells it, or null. */
  public @Nullable String recordedText(NodeId node) {
    Membership known = latest;
    return known == null ? null : known.address(node);
  }

  /** The node's address in the membership; null if there is none that can be dialled. */
  public @Nullable A recordedAddress(NodeId node) {
    String text = recordedText(node);
    try {
      return text == null ? null : parser.apply(text);
    } catch (IllegalArgumentException malformed) {
      // An address is only a hint, and the others remain.
      return null;
    }
  }

  public boolean isNamed(NodeId node, Incarnation incarnation) {
    Membership known = latest;
    Membership.Named named = known == null ? null : known.named(node);
    return named != null && named.incarnation().equals(incarnation);
  }
}
