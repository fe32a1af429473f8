/**
 * The sessions of clients: for each client, its completed requests and their answers. Duplicates
 * are recognized here (safety rules 4.1 to 4.7). Sessions are part of the replicated state, so
 * every replica evicts the same ones at the same entry.
 */
@NullMarked
package raftkv.state.sessions;

import org.jspecify.annotations.NullMarked;
