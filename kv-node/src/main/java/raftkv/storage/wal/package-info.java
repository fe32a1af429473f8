/**
 * The write-ahead log: hard state and entries in one sequence of records, kept in segment files.
 *
 * <pre>
 *   segment-0000000001.wal                                    segment-0000000002.wal
 *   +--------+-------+-------+------+--------+--------+-----+  +--------+-------+----
 *   | header | batch | batch | gap  | marker | marker | ... |  | header | batch | ...
 *   +--------+-------+-------+------+--------+--------+-----+  +--------+-------+----
 *     entered  entries, hard   zeros  "all of this    closing   prepared: zeros until entered
 *              state           to the  is forced",    record
 *                              page    in two pages
 *
 *   loop --append--> queue --disk worker--> SegmentWriter: one write, one force --> persisted
 *                              file worker: SegmentPreparer, two segments ahead
 *   loop --load--> read worker: EntryReader, through LogIndex
 * </pre>
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>No write touches a forced sector, but for zeroing a torn tail found at start.
 *   <li>Each record names its own place and the record before it. What does not continue this chain
 *       is not part of the log.
 *   <li>Every record says up to which offset everything was forced when it was written. Damage
 *       before that offset is refused. After it, only what a crash explains is cut, with a warning.
 *   <li>After a failed write or force, nothing more is written.
 * </ul>
 *
 * <p>The formats are described at {@link raftkv.storage.wal.SegmentHeader}, {@link
 * raftkv.storage.wal.RecordHeader}, {@link raftkv.storage.wal.Layout} and {@link
 * raftkv.ports.EntryCodec}. This package does not know who votes, what is committed, or what an
 * entry means.
 */
@NullMarked
package raftkv.storage.wal;

import org.jspecify.annotations.NullMarked;
