/**
 * Requests that wait in a node: writes until they are decided, and reads until the state may be
 * read. Forwards writes to the leader. Every request has a deadline, and every queue has a limit.
 */
@NullMarked
package raftkv.node.requests;

import org.jspecify.annotations.NullMarked;
