package raftkv.node.contract;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateHash;
import raftkv.raft.LogEntry;

/**
 * Consecutive entries that this node has applied.
 *
 * @param hash the hash of the state after them, unless the node no longer has it
 * @param continues false if the entry after them has been compacted
 */
public record AppliedEntries(List<LogEntry> entries, @Nullable StateHash hash, boolean continues) {}
