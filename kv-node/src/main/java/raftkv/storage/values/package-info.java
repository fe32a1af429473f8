/**
 * Large values on disk (ADR 59). A value stays in the WAL segment that its command was written to.
 * When the log drops a segment that is still referenced, it is renamed to a value file. Values that
 * arrive in a snapshot, or are moved out of a mostly dead file, go to new value files.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A handle points only at bytes that were fsynced, and those are never overwritten.
 *   <li>Every read verifies the handle's checksum.
 *   <li>A file is deleted only if no state, checkpoint, transfer or reader can refer to it.
 * </ul>
 *
 * <p>This package knows neither keys nor revisions.
 */
@NullMarked
package raftkv.storage.values;

import org.jspecify.annotations.NullMarked;
