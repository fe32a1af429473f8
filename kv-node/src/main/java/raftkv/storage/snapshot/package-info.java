/**
 * Snapshots as files: a captured state in chunks with checksums. A file is written under a
 * temporary name, forced, read back, and renamed; then the directory is forced.
 *
 * <pre>
 *   snapshot-0000000007-0000000000000001024.snap
 *   +--------+--------+---------+---------+-----+--------+
 *   | header | membership | chunk 1 | chunk 2 | ... | footer |
 *   +--------+--------+---------+---------+-----+--------+
 *     position,         length, number,           counts, checksum of the whole,
 *     cluster           checksum, state           hash of the state
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A file gets a snapshot's name only when it is complete, forced, and verified.
 *   <li>A file whose recomputed hash differs from its footer is not restored and not stored, and
 *       its last bytes are never sent (safety rule 6.9).
 *   <li>Once there is a valid snapshot, there always is one, also after a crash.
 *   <li>Checksums cover every byte of the file.
 * </ul>
 *
 * <p>The formats are described at {@link raftkv.storage.snapshot.SnapshotHeader}, {@link
 * raftkv.storage.snapshot.ChunkHeader} and {@link raftkv.storage.snapshot.SnapshotFooter}. This
 * package uses {@code ports}, {@code values}, {@code errors}, {@code raft} and {@code storage}. It
 * does not know what a state contains, nor when one is captured.
 */
@NullMarked
package raftkv.storage.snapshot;

import org.jspecify.annotations.NullMarked;
