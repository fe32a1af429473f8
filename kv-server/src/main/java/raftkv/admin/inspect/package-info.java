/**
 * {@code verify}, {@code wal-dump} and {@code snapshot-dump}. They only read and take no lock, so
 * they can also run while the node does.
 *
 * <p>{@code verify} runs the code of a start over a disk that keeps changes in memory, and reads
 * backups and archives with the code of {@code restore}, so that it always agrees with both.
 */
@NullMarked
package raftkv.admin.inspect;

import org.jspecify.annotations.NullMarked;
