/**
 * The leases of the replicated state and the keys that end with them. Nothing here reads a clock:
 * the leader counts the time and proposes the end.
 */
@NullMarked
package raftkv.state.lease;

import org.jspecify.annotations.NullMarked;
