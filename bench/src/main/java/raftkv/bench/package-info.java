/**
 * The clients behind the cases of {@code bench/run}. This package starts a cluster on this machine.
 */
@NullMarked
package raftkv.bench;

import org.jspecify.annotations.NullMarked;
