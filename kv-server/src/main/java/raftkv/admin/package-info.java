/**
 * The tools of {@code kv-server}, which need no running node. {@link raftkv.admin.Tools} lists
 * them.
 *
 * <pre>
 *   Tools ──► inspect ──► restore ──► etcd, migration
 * </pre>
 */
@NullMarked
package raftkv.admin;

import org.jspecify.annotations.NullMarked;
