/**
 * Tools for data directories. Those that inspect one only read and take no lock, so they can also
 * run while the node does; {@code restore} makes a new one.
 *
 * <pre>
 *   kv-server wal-dump [--json] DIR          every record and entry of the log
 *   kv-server snapshot-dump [--json] FILE    every part of a snapshot, and what is in it
 *   kv-server verify [--json] DIR            whether a node would start from it, and with what
 *   kv-server verify [--json] FILE           whether a backup is intact
 *   kv-server verify [--json] ARCHIVE        which indexes and times can be restored
 *   kv-server verify --replay ARCHIVE        and whether its end gives the right state
 *   kv-server restore FILE ...               a data directory of a new cluster, from a backup
 *   kv-server extract FILE ...               a prefix of a backup or an archive, as text
 *   kv-server export-etcd SOURCE ...         a snapshot for etcd, from what restore reads
 * </pre>
 *
 * <p>{@code verify} runs the code of a start over a disk that keeps changes in memory, so that it
 * always agrees with a real start. Only {@code server} uses this package.
 */
@NullMarked
package raftkv.admin;

import org.jspecify.annotations.NullMarked;
