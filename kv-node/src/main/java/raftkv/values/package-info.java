/**
 * Large values: their handles, their locations on disk, and the cache (ADR 59). Depends on {@code
 * raft} and {@code errors} only.
 */
@NullMarked
package raftkv.values;

import org.jspecify.annotations.NullMarked;
