/** Measures the CPU time of a node's event loop, which limits its throughput on many cores. */
@NullMarked
package raftkv.bench.loop;

import org.jspecify.annotations.NullMarked;
