/**
 * Keeps the state within the members' memory and disks: reports this node's heap, decides when the
 * store is full, and proposes to drop history (ADR 62, 63). Must not know how the state is stored.
 */
@NullMarked
package raftkv.node.limits;

import org.jspecify.annotations.NullMarked;
