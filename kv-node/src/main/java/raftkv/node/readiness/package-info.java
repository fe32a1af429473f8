/**
 * Whether this node is ready for clients, and whether its client port is open (ADR 118). Both rest
 * on reads that the node makes itself, and never on a list of what can go wrong. Also whether it is
 * cut off.
 */
@NullMarked
package raftkv.node.readiness;

import org.jspecify.annotations.NullMarked;
