/**
 * Checks the large values on a node's disk (ADR 59). Unlike the other checkers, these look at the
 * files and at the handles in the state, because placement is invisible outside the node.
 */
@NullMarked
package raftkv.simulation.values;

import org.jspecify.annotations.NullMarked;
