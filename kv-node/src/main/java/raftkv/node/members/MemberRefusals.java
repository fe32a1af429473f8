package raftkv.node.members;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.turn.TextFormat;
import raftkv.raft.ChangeResult;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Roster;

/** The refusals of membership requests. Each sentence gives the reason, then the next step. */
final class MemberRefusals {
  /** The detail that tells apart the refusals of one reason. */
  private static final String CAUSE = "cause";

  private static final String HEAP = "HEAP_TOO_SMALL";
  private static final String RUNNING = "ID_OF_RUNNING_MEMBER";

  private MemberRefusals() {}

  /**
   * The exit code of a joiner that only a restart with other options can help. Null if the refusal
   * may pass, or if an operator can lift it while the joiner runs.
   */
  static @Nullable ExitCode exitCodeOf(Refusal refusal) {
    return switch (refusal.details().getOrDefault(CAUSE, "")) {
      case HEAP -> ExitCode.USAGE;
      case RUNNING -> ExitCode.IDENTITY;
      default -> null;
    };
  }

  /**
   * Translates a refusal of the core.
   *
   * @param address the listed address of the node that the request names, or null
   */
  // Kept whole: one table, in which a missing reason fails to compile.
  static Refusal of(
      ChangeResult.Refused refused, NodeId node, @Nullable String address, NodeView view) {
    String named = nodes(refused.nodes());
    Refusal refusal =
        switch (refused.reason()) {
          case NOT_A_MEMBER ->
              refusal(
                  Reason.MEMBER_NOT_FOUND,
                  "node " + node + " is not a member: see kv-cli member list");
          case ID_IN_USE -> idInUse(node, String.valueOf(address));
          case ROLE_DIFFERS -> roleDiffers(node);
          case ID_REMOVED -> idRemoved(node);
          case ADDRESS_INVALID ->
              Refusal.invalid(
                  "an address must have 1 to "
                      + Roster.MAX_ADDRESS_BYTES
                      + " bytes: use a shorter host name");
          case ADDRESS_IN_USE -> addressInUse(refused.nodes().get(0));
          case ADDRESS_UNKNOWN ->
              refusal(
                  Reason.MEMBER_UNFIT,
                  "the leader has no address for "
                      + named
                      + ": restart it with all members in --peers");
          case LOOPBACK_MEMBERS -> loopback(named);
          case LOOPBACK_ADDRESS -> onLoopback(node, named);
          case MEMBER_ALIVE -> stillAlive(node, String.valueOf(address));
          case LAST_VOTER ->
              refusal(
                  Reason.LAST_VOTER,
                  "node " + node + " is the only voter: add another voter first");
          case NO_QUORUM -> noQuorum(named);
          case NO_SUCCESSOR ->
              refusal(
                  Reason.QUORUM_AT_RISK,
                  "node "
                      + node
                      + " is the leader, and no other voter can take over: check them with kv-cli"
                      + " status");
          case NOT_CAUGHT_UP -> notCaughtUp(node, view);
        };
    return refusal.with(CAUSE, refused.reason().name());
  }

  private static Refusal roleDiffers(NodeId node) {
    return refusal(
        Reason.MEMBER_EXISTS,
        "node "
            + node
            + " is already a member in another role: promote a replica with kv-cli member promote, or remove the node and add it again");
  }

  private static Refusal idRemoved(NodeId node) {
    return refusal(
        Reason.MEMBER_UNFIT,
        "node "
            + node
            + " was removed from this cluster: use another --id, or leave the node running and run kv-cli member add "
            + node
            + "=HOST:PORT (with --replica for a replica)");
  }

  private static Refusal loopback(String named) {
    return refusal(
        Reason.MEMBER_UNFIT,
        "another machine cannot reach the loopback address of "
            + named
            + ": give the members routable addresses first (--listen, --advertise and --peers; after a membership change, kv-cli member replace ID=HOST:PORT)");
  }

  private static Refusal onLoopback(NodeId node, String named) {
    return refusal(
        Reason.MEMBER_UNFIT,
        "node %s has a loopback address, unlike %s, so other machines could not reach it: restart it with a routable address in --listen or --advertise"
            .formatted(node, named));
  }

  private static Refusal noQuorum(String named) {
    return refusal(
        Reason.QUORUM_AT_RISK,
        "the change would leave no majority of voters that can commit, because of "
            + named
            + " (down, catching up, or with a full or hung disk): see kv-cli status, and repair,"
            + " replace or remove "
            + named
            + " first");
  }

  static Refusal stale(Membership current) {
    String members = TextFormat.list(current.allMembers());
    long index = current.configurationIndex();
    return refusal(
            Reason.MEMBERS_CHANGED,
            "the membership has changed: configuration "
                + index
                + " has members "
                + members
                + "; repeat the request if it is still needed")
        .with("configuration_index", index)
        .with("members", members);
  }

  static Refusal inProgress() {
    return refusal(
        Reason.CHANGE_IN_PROGRESS,
        "another membership change or a leadership transfer is in progress: repeat the request");
  }

  static Refusal transferPending(NodeId successor) {
    return refusal(
        Reason.TRANSFER_FAILED,
        "the leader must step down before its removal, and node "
            + successor
            + " did not take over in time: repeat the request");
  }

  static Refusal unreadable() {
    return Refusal.invalid(
        "a node cannot read this membership request: run the same version on all nodes");
  }

  static Refusal noFreeId() {
    return refusal(
        Reason.MEMBER_UNFIT, "all " + NodeId.MAX + " ids are in use: remove a member first");
  }

  static Refusal idInUse(NodeId node, String listed) {
    return refusal(
        Reason.MEMBER_EXISTS,
        "node "
            + node
            + " is already a member at "
            + listed
            + ": use another id, or take over a dead member's id with kv-server --replace or kv-cli member replace");
  }

  static Refusal idOfRunningMember(NodeId node, String listed) {
    return refusal(
            Reason.MEMBER_EXISTS,
            "node "
                + node
                + " is already a member and is running at "
                + listed
                + ": start this node with another --id")
        .with(CAUSE, RUNNING);
  }

  static Refusal nothingToReplace(NodeId node) {
    return refusal(
        Reason.MEMBER_NOT_FOUND,
        "there is no node "
            + node
            + " to replace: set --id to the dead member's id, or drop --replace to add a member");
  }

  static Refusal stillAlive(NodeId node, String listed) {
    return refusal(
        Reason.MEMBER_EXISTS,
        "node "
            + node
            + " still responds at "
            + listed
            + ": stop it before replacing it, or use another id");
  }

  static Refusal addressInUse(NodeId holder) {
    return refusal(
        Reason.ADDRESS_IN_USE,
        "that address belongs to node "
            + holder
            + ": use another address, or remove node "
            + holder
            + " first");
  }

  static Refusal unreachable(NodeId node, String address, String reason) {
    return refusal(
        Reason.MEMBER_UNREACHABLE,
        "the leader cannot reach node "
            + node
            + " at "
            + address
            + " ("
            + reason
            + "): start the node with --join, and check its --listen and --advertise");
  }

  static Refusal probeTimedOut(List<String> addresses) {
    return refusal(
        Reason.MEMBER_UNREACHABLE,
        "the leader got no response from "
            + String.join(" or ", addresses)
            + " in time: check the address, or allow a longer timeout");
  }

  static Refusal otherNode(NodeId node, String address, NodeId found) {
    return refusal(
        Reason.MEMBER_UNREACHABLE,
        "node "
            + found
            + " responds at "
            + address
            + " instead of node "
            + node
            + ": correct the id or the address");
  }

  static Refusal otherCluster(String address, String clusterId) {
    return refusal(
            Reason.MEMBER_UNFIT,
            "the node at "
                + address
                + " belongs to another cluster, "
                + clusterId
                + ": correct the address, or add a new node that was started with --join")
        .with(CAUSE, "OTHER_CLUSTER");
  }

  static Refusal versionTooOld(NodeId node, int supported, int needed) {
    return refusal(
            Reason.MEMBER_UNFIT,
            "node "
                + node
                + " supports format level "
                + supported
                + ", and the cluster has level "
                + needed
                + ": upgrade the node")
        .with(CAUSE, "VERSION_TOO_OLD");
  }

  static Refusal wouldFormSecondCluster(NodeId founder, String newVoter) {
    return refusal(
            Reason.MEMBER_UNFIT,
            "node %s would form a second cluster if it lost its disk: restart it with --join-required %s, and list any other new voters there too"
                .formatted(founder, newVoter))
        .with(CAUSE, "SOLE_FOUNDER");
  }

  static Refusal heapTooSmall(NodeId node, long heapBytes, long capacityBytes, long dataBytes) {
    return refusal(
            Reason.MEMBER_UNFIT,
            "the heap of node "
                + node
                + " is too small: "
                + TextFormat.bytes(heapBytes)
                + " can hold "
                + TextFormat.bytes(capacityBytes)
                + " of data, and the cluster has "
                + TextFormat.bytes(dataBytes)
                + " in memory; restart the node with a larger KV_HEAP")
        .with(CAUSE, HEAP);
  }

  static Refusal notCaughtUp(NodeId node, NodeView view) {
    String blocker = MemberReport.promotionBlocker(MemberReport.peer(view, node));
    return refusal(
        Reason.MEMBER_NOT_CAUGHT_UP,
        "node "
            + node
            + " cannot vote yet"
            + (blocker.isEmpty() ? "" : " (" + blocker + ")")
            + ": follow its progress with kv-cli member list, then repeat the request");
  }

  /** The change was proposed or forwarded, and may still be committed. */
  static Refusal unknown(Refusal.Cause cause, boolean retrySafe) {
    return new Refusal(
            Reason.OUTCOME_UNKNOWN,
            Refusal.Fate.UNKNOWN,
            "the membership change may or may not take effect: check kv-cli member list"
                + (retrySafe ? ", or repeat the request" : ""))
        .with("retrySafe", Boolean.toString(retrySafe))
        .with(CAUSE, cause.name());
  }

  private static String nodes(List<NodeId> nodes) {
    return (nodes.size() == 1 ? "node " : "nodes ") + TextFormat.list(nodes);
  }

  private static Refusal refusal(Reason reason, String sentence) {
    return new Refusal(reason, Refusal.Fate.NOT_APPLIED, sentence);
  }
}
