/**
 * The data directory: the real {@link raftkv.ports.Disk}, the lock that keeps a second process out,
 * the identity file that ties the directory to one node and cluster, and the fence, which marks a
 * replica whose state differs from the majority's (safety rule 7.1).
 *
 * <p>A start opens the directory, takes the lock and reads the identity, and only then opens other
 * files. The log is in {@code wal}, snapshots are in {@code snapshot}; this package knows the
 * contents of neither. To replace a file, the new one is written under a temporary name, forced,
 * and renamed; then the directory is forced.
 */
@NullMarked
package raftkv.storage;

import org.jspecify.annotations.NullMarked;
