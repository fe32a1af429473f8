/**
 * Compares the state hashes of the replicas. A replica that differs from the majority is fenced: it
 * does not serve its state any more (safety rule 7.1).
 */
@NullMarked
package raftkv.node.integrity;

import org.jspecify.annotations.NullMarked;
