package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import raftkv.raft.ChangeResult.Reason;
import raftkv.raft.ChangeResult.Refused;

/**
 * Decides one request to change the members, on a leader that may propose a change now (safety
 * rules 13.7 to 13.12). If the change is accepted, it appends the CONFIG entry.
 */
final class ChangeRules {
  private static final List<String> LOOPBACK_HOSTS =
      List.of("localhost", "localhost.", "[::1]", "[0:0:0:0:0:0:0:1]");

  private final RaftNode node;
  private final Leader leader;
  private final Followers followers;
  private final Membership membership;

  /** The current roster. Before the first CONFIG entry, the voters whose addresses are known. */
  private final Roster roster;

  /** Where this leader runs now, which differs from the roster if it has moved with its disk. */
  private final @Nullable String ownAddress;

  ChangeRules(RaftNode node, Leader leader, Map<NodeId, String> startupAddresses) {
    this.node = node;
    this.leader = leader;
    this.followers = leader.followers();
    this.membership = leader.membership();
    this.ownAddress = startupAddresses.get(node.self());
    Roster recorded = membership.roster();
    this.roster = recorded != null ? recorded : firstRoster(membership, startupAddresses);
  }

  private static Roster firstRoster(Membership membership, Map<NodeId, String> addresses) {
    List<Roster.Member> members = new ArrayList<>();
    for (NodeId voter : membership.voters()) {
      String address = addresses.get(voter);
      if (address != null && Roster.fits(address)) {
        members.add(new Roster.Member(voter, address, false));
      }
    }
    return new Roster(0, members, List.of());
  }

  ChangeResult decide(MemberChange change, OptionalLong expectedIndex, long arrivalNanos) {
    boolean isSatisfied = isSatisfied(change);
    if (isSatisfied && !needsFirstRoster(change)) {
      return new ChangeResult.AlreadySo();
    }
    if (expectedIndex.isPresent() && expectedIndex.getAsLong() != roster.index()) {
      return new ChangeResult.Stale(membership);
    }
    NodeId id = change.node();
    if (isSatisfied) {
      return list(id, Check.present(addressOf(id), "it is at the requested address"), false, true);
    } else if (change instanceof MemberChange.Add add) {
      return add(add);
    } else if (!membership.isMember(id)) {
      return new Refused(Reason.NOT_A_MEMBER);
    } else if (change instanceof MemberChange.Replace replace) {
      return replace(id, replace.address());
    } else if (change instanceof MemberChange.Update update) {
      String reached = id.equals(node.self()) ? ownAddress : node.addressReached(id);
      boolean isThere = update.address().equalsIgnoreCase(reached);
      return list(id, update.address(), membership.isReplica(id), isThere);
    }
    return change instanceof MemberChange.Remove ? remove(id, arrivalNanos) : promote(id);
  }

  /** Whether the request asks for what is already so. That makes it safe to repeat. */
  private boolean isSatisfied(MemberChange change) {
    NodeId id = change.node();
    return switch (change) {
      case MemberChange.Add add -> {
        boolean roleFits = !add.byOperator() || add.replica() == membership.isReplica(id);
        yield isAt(id, add.address()) && roleFits;
      }
      case MemberChange.Replace(_, String address) -> isAt(id, address);
      case MemberChange.Update(_, String address) -> isAt(id, address);
      case MemberChange.Remove _ -> membership.removedAt(id) > 0;
      case MemberChange.Promote _ -> membership.isMember(id) && !membership.isReplica(id);
    };
  }

  /**
   * Whether the request sets an address that is not in the log yet. This leader's options may
   * already have it, for example because it is the node that moved, but the others' do not.
   */
  private boolean needsFirstRoster(MemberChange change) {
    return membership.roster() == null
        && (change instanceof MemberChange.Update || change instanceof MemberChange.Replace);
  }

  private ChangeResult add(MemberChange.Add add) {
    NodeId id = add.node();
    if (membership.isMember(id)) {
      return new Refused(isAt(id, add.address()) ? Reason.ROLE_DIFFERS : Reason.ID_IN_USE);
    }
    if (!add.byOperator() && membership.removedAt(id) > 0) {
      return new Refused(Reason.ID_REMOVED);
    }
    return listNewMachine(id, add.address(), add.replica());
  }

  private ChangeResult replace(NodeId id, String address) {
    if (id.equals(node.self()) && address.equalsIgnoreCase(ownAddress)) {
      return listNewMachine(id, address, false);
    }
    Progress progress = followers.of(id);
    if (progress == null || respondsAtOldAddress(progress)) {
      return new Refused(Reason.MEMBER_ALIVE);
    }
    if (leader.contact.awaitsResponse(progress)) {
      return new ChangeResult.Wait();
    }
    return listNewMachine(id, address, membership.isReplica(id));
  }

  /** A member that responds from elsewhere has moved with its disk (safety rule 13.8). */
  private boolean respondsAtOldAddress(Progress progress) {
    String reached = node.addressReached(progress.peer);
    return followers.responds(progress) && (reached == null || isAt(progress.peer, reached));
  }

  private ChangeResult remove(NodeId id, long arrivalNanos) {
    if (membership.isVoter(id)) {
      if (membership.members().size() == 1) {
        return new Refused(Reason.LAST_VOTER);
      }
      RollCall remaining = followers.rollCallWithout(id, 0);
      if (!remaining.hasMajority()) {
        return refuseOrWait(Reason.NO_QUORUM, remaining.absent());
      }
      // A voter that has just crashed, or whose idle disk hangs, seems well until it has to write.
      Leader.TestWrite test = leader.testWriteSince(arrivalNanos);
      remaining = followers.rollCallWithout(id, test.index());
      if (!remaining.hasMajority()) {
        return node.now() - test.nanos() < node.quorumTimeoutNanos()
            ? new ChangeResult.Wait()
            : new Refused(Reason.NO_QUORUM, remaining.absent());
      }
    }
    if (id.equals(node.self())) {
      List<NodeId> successors = leader.transfer.successors();
      return successors.isEmpty()
          ? refuseOrWait(Reason.NO_SUCCESSOR, List.of())
          : new ChangeResult.TransferFirst(successors.get(0));
    }
    return propose(roster.without(nextIndex(), id));
  }

  private ChangeResult promote(NodeId id) {
    Progress replica = Check.present(followers.of(id), "a replica is a follower");
    if (leader.admissions().obstacleAt(replica) != null) {
      return refuseOrWait(Reason.NOT_CAUGHT_UP, List.of());
    }
    RollCall resulting = followers.rollCallWith(id);
    if (!resulting.hasMajority()) {
      return refuseOrWait(Reason.NO_QUORUM, resulting.absent());
    }
    return list(id, Check.present(addressOf(id), "a replica has an address"), false, true);
  }

  /**
   * A refusal that rests on who has responded. It is premature while a new leader may not have
   * heard everybody, or a readmitted voter is about to report that it counts.
   */
  private ChangeResult refuseOrWait(Reason reason, List<NodeId> nodes) {
    boolean isPremature = leader.contact.isNew();
    for (NodeId absent : nodes) {
      isPremature |= isAboutToCount(absent);
    }
    return isPremature ? new ChangeResult.Wait() : new Refused(reason, nodes);
  }

  private boolean isAboutToCount(NodeId voter) {
    Progress progress = followers.of(voter);
    if (progress == null || !followers.responds(progress)) {
      return false;
    }
    VoterIdentity identity = progress.identity();
    return identity != null
        && !progress.isDistrusted()
        && !followers.counts(progress)
        && membership.names(voter, identity.incarnation());
  }

  /**
   * A remote machine could never dial members at loopback addresses (safety rule 13.11). If the new
   * address is the only such one, it is good for nobody but this leader, which has probed it.
   */
  private ChangeResult listNewMachine(NodeId id, String address, boolean replica) {
    List<NodeId> local = new ArrayList<>();
    List<NodeId> remote = new ArrayList<>();
    for (Roster.Member member : roster.members()) {
      if (!member.node().equals(id)) {
        (isLoopback(member.address()) ? local : remote).add(member.node());
      }
    }
    if (isLoopback(address) && local.isEmpty() && !List.of(node.self()).containsAll(remote)) {
      return new Refused(Reason.LOOPBACK_ADDRESS, remote);
    }
    return local.isEmpty() || isLoopback(address)
        ? list(id, address, replica, membership.isMember(id))
        : new Refused(Reason.LOOPBACK_MEMBERS, local);
  }

  /**
   * Proposes the roster that has this member at that address.
   *
   * @param isThere whether the member was found there, or is listed there already. Another member's
   *     claim to the address is then outdated, as when two have swapped (safety rule 13.11)
   */
  private ChangeResult list(NodeId id, String address, boolean replica, boolean isThere) {
    if (!Roster.fits(address)) {
      return new Refused(Reason.ADDRESS_INVALID);
    }
    for (Roster.Member other : roster.members()) {
      if (!isThere && !other.node().equals(id) && other.address().equalsIgnoreCase(address)) {
        return new Refused(Reason.ADDRESS_IN_USE, List.of(other.node()));
      }
    }
    return propose(roster.with(nextIndex(), new Roster.Member(id, address, replica)));
  }

  private ChangeResult propose(Roster next) {
    List<NodeId> unknown = new ArrayList<>(membership.voters());
    unknown.removeIf(voter -> next.member(voter) != null || next.removedAt(voter) > 0);
    if (!unknown.isEmpty()) {
      return new Refused(Reason.ADDRESS_UNKNOWN, unknown);
    }
    return new ChangeResult.Proposed(leader.appendChange(EntryKind.CONFIG, next.encode()));
  }

  private long nextIndex() {
    return node.log().lastIndex() + 1;
  }

  private boolean isAt(NodeId id, String address) {
    return address.equalsIgnoreCase(addressOf(id));
  }

  private @Nullable String addressOf(NodeId id) {
    Roster.Member member = roster.member(id);
    return member == null ? null : member.address();
  }

  /** Judges by the text alone: the core resolves no names. */
  private static boolean isLoopback(String address) {
    String host = address.substring(0, Math.max(0, address.lastIndexOf(':')));
    // The last label of a host name, such as 127.example, is never numeric.
    boolean isIpv4Loopback =
        host.startsWith("127.") && Character.isDigit(host.charAt(host.length() - 1));
    return isIpv4Loopback || LOOPBACK_HOSTS.contains(host.toLowerCase(Locale.ROOT));
  }
}
