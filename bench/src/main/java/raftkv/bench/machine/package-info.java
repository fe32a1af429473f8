/** Starts servers and commands. */
@NullMarked
package raftkv.bench.machine;

import org.jspecify.annotations.NullMarked;
