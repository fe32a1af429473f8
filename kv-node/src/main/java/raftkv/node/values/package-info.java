/**
 * The node's side of values on disk: loading them for apply, repairing them, and keeping memory and
 * disk bounded.
 */
@NullMarked
package raftkv.node.values;

import org.jspecify.annotations.NullMarked;
