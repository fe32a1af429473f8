package raftkv.node.contract;

import java.util.List;

/**
 * The leader's view of the cluster.
 *
 * @param members all members in ascending order, including learners and replicas
 */
public record MemberList(
    ConfigurationStatus configuration, List<NodeStatus.MemberStatus> members) {}
