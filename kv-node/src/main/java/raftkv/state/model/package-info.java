/**
 * The data of the replicated state: commands, keys, values, results, limits, and their encodings.
 * The encodings are a storage format: read {@code docs/internals/storage-format.md} before changing
 * one.
 */
@NullMarked
package raftkv.state.model;

import org.jspecify.annotations.NullMarked;
