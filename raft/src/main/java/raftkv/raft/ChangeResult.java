package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of {@link RaftNode#changeMembers}. Only {@link Proposed} has changed the members. */
public sealed interface ChangeResult {
  /** The CONFIG entry is in the log. It takes effect for good if it is committed there. */
  record Proposed(LogPosition position) implements ChangeResult {}

  /** This leader's membership, which is committed, already satisfies the request. */
  record AlreadySo() implements ChangeResult {}

  /**
   * This node does not lead.
   *
   * @param hint the leader that this node knows, or null
   */
  record NotLeader(@Nullable NodeId hint) implements ChangeResult {}

  /**
   * Ask again in a later turn. The previous change or the term's first entry is not committed
   * (safety rule 13.3), leadership is being transferred, or a response that decides the request is
   * about to arrive.
   */
  record Wait() implements ChangeResult {}

  /** The configuration index is not the expected one (safety rule 13.12). */
  record Stale(Membership current) implements ChangeResult {}

  /**
   * The request removes this leader (safety rule 13.9). Transfer leadership to that successor, then
   * ask the new leader.
   */
  record TransferFirst(NodeId successor) implements ChangeResult {}

  /**
   * The change is invalid or unsafe.
   *
   * @param nodes the members that cause the refusal, as each reason describes; often none
   */
  record Refused(Reason reason, List<NodeId> nodes) implements ChangeResult {
    /** A refusal that concerns only the node of the request. */
    public Refused(Reason reason) {
      this(reason, List.of());
    }
  }

  /** Why a change is refused. */
  enum Reason {
    /** No member has that id. */
    NOT_A_MEMBER,
    /** A member has that id, at another address. */
    ID_IN_USE,
    /** The member exists at that address, but is a replica and should not be, or the reverse. */
    ROLE_DIFFERS,
    /** The id was removed, and only an operator can add it again. */
    ID_REMOVED,
    /** The address is empty, or longer than {@link Roster#MAX_ADDRESS_BYTES}. */
    ADDRESS_INVALID,
    /** The named member has that address. */
    ADDRESS_IN_USE,
    /** The first CONFIG entry needs the addresses of the named members. */
    ADDRESS_UNKNOWN,
    /** The new address is remote, but the named members have loopback addresses. */
    LOOPBACK_MEMBERS,
    /** The new address is on loopback, but the named members have remote addresses. */
    LOOPBACK_ADDRESS,
    /** The member to replace still responds at its old address. */
    MEMBER_ALIVE,
    /** The only voter cannot be removed. */
    LAST_VOTER,
    /** No majority of the resulting voters can commit. The named ones cannot help. */
    NO_QUORUM,
    /** The leader is to be removed, but no other voter can take over. */
    NO_SUCCESSOR,
    /** The replica cannot be promoted yet; {@link NodeView.PeerView#obstacle} says why. */
    NOT_CAUGHT_UP
  }
}
