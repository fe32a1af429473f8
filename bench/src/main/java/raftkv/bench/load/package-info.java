/**
 * A closed loop of operations, and the record of their successes and failures. Nothing here knows
 * what the operations do.
 */
@NullMarked
package raftkv.bench.load;

import org.jspecify.annotations.NullMarked;
