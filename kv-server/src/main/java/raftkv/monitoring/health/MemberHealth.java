package raftkv.monitoring.health;

import org.jspecify.annotations.Nullable;
import raftkv.node.contract.MemberRole;
import raftkv.raft.NodeId;

/**
 * One member of the cluster.
 *
 * @param link the state of the observer's link to it; empty for the observer, and if unknown
 * @param report what the member says about itself; null if it did not respond
 * @param lagEntries committed entries that it has not stored and applied; null unless both the
 *     member and the leader responded
 */
public record MemberHealth(
    NodeId node,
    String address,
    MemberRole role,
    boolean isLeader,
    String link,
    @Nullable NodeReport report,
    @Nullable Long lagEntries) {}
