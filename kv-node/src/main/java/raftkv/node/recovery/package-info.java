/**
 * Repairs a damaged log from the peers before the node takes part (safety rule 6.2). Only {@code
 * server} imports this package.
 */
@NullMarked
package raftkv.node.recovery;

import org.jspecify.annotations.NullMarked;
