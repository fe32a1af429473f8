package raftkv.ports;

import raftkv.raft.SnapshotMeta;

/**
 * A complete, durable snapshot, on this node or on the peer that offers it.
 *
 * @param meta the position and the membership, for the core
 * @param hash the hash of the state in it, computed from the file's bytes when it was written
 * @param sizeBytes the size of the self-contained stream that peers and backups get
 */
public record SnapshotFile(SnapshotMeta meta, StateHash hash, long sizeBytes) {}
