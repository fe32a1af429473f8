package raftkv.node.contract;

import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;

/**
 * A snapshot that is open for a client.
 *
 * @param source reads and verifies the file; the receiver of this object closes it
 */
public record Backup(SnapshotFile file, SnapshotSource source) {}
