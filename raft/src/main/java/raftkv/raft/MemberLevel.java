package raftkv.raft;

/**
 * What a leader knows about the program of one member (safety rule 5.7).
 *
 * @param newestLevel the newest level of the replicated state that the program knows; 0 if the
 *     member has not said so in this term and within the last election timeout
 * @param heldNanos for how long the leader has known this in its term
 */
public record MemberLevel(NodeId node, int newestLevel, long heldNanos) {}
