package raftkv.node.contract;

import raftkv.raft.NodeId;

/**
 * The result of a {@link MemberRequest}.
 *
 * @param node the member concerned; the assigned id if the request named none
 * @param changed false if the membership already satisfied the request
 * @param list the members after the change was committed
 */
public record MemberResult(NodeId node, boolean changed, MemberList list) {}
