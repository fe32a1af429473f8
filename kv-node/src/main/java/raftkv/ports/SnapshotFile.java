package raftkv.ports;

import raftkv.raft.SnapshotMeta;

/**
 * A complete, durable snapshot, on this node or on the peer that offers it.
 *
 * @param meta the position and the membership, for the core
 * @param hash the hash of the state in it, computed from the file's bytes when it was written
 * @param sizeBytes the size of the self-contained stream that peers and backups get
 * @param lineage part of an offer, and not stored
 */
public record SnapshotFile(SnapshotMeta meta, StateHash hash, long sizeBytes, Lineage lineage) {
  /** A snapshot as it is stored. */
  public SnapshotFile(SnapshotMeta meta, StateHash hash, long sizeBytes) {
    this(meta, hash, sizeBytes, Lineage.NONE);
  }

  /** This snapshot as it is offered. */
  public SnapshotFile offeredWith(Lineage known) {
    return new SnapshotFile(meta, hash, sizeBytes, known);
  }

  /** This snapshot as it is stored. */
  public SnapshotFile stored() {
    return offeredWith(Lineage.NONE);
  }
}
