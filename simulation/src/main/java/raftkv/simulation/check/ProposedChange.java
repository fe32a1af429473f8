package raftkv.simulation.check;

import raftkv.raft.NodeId;

/**
 * A configuration that a leader wrote.
 *
 * @param before the previous configuration in that leader's log
 */
public record ProposedChange(
    NodeId leader, ObservedConfiguration before, ObservedConfiguration after) {}
