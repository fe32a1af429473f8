package raftkv.node.contract;

/** Requests a snapshot of this node's present state. */
public record SnapshotRequest(long deadlineNanos) {}
