/**
 * The archive of a continuous backup: base backups and the log after them. {@code kv-cli} writes it
 * and {@code kv-server} restores from it. Knows neither of them, nor what an entry means.
 */
@NullMarked
package raftkv.archive;

import org.jspecify.annotations.NullMarked;
