/**
 * The time of leases. Only the leader counts it, and ends a lease by a command of the log (safety
 * rules 10.1 to 10.4). Must not know how the state machine stores leases.
 */
@NullMarked
package raftkv.node.leases;

import org.jspecify.annotations.NullMarked;
