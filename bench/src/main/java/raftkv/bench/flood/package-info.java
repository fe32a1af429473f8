/**
 * The requests that take the most heap for their size, through every API and in any number. {@code
 * bench/run flood} sends them to a nearly full store; {@code RetainedHeapIT} makes them wait.
 */
@NullMarked
package raftkv.bench.flood;

import org.jspecify.annotations.NullMarked;
