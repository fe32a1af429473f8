/**
 * Reads a state from a backup, an archive, a bucket, an etcd snapshot or a stopped node's
 * directory. {@code restore} writes it as a data directory of a new cluster, {@code export-etcd} as
 * a snapshot for etcd, and {@code extract} as text.
 */
@NullMarked
package raftkv.admin.restore;

import org.jspecify.annotations.NullMarked;
