package raftkv.monitoring;

import java.util.function.LongSupplier;
import raftkv.raft.NodeId;

/**
 * What the pages know about their node even before it runs.
 *
 * @param nanos a monotonic clock, for any thread
 * @param wallMillis Unix time
 */
public record LocalNode(NodeId id, String version, LongSupplier nanos, LongSupplier wallMillis) {}
