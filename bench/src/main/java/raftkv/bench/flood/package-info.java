/**
 * The requests that take the most heap for their size, through every API and in any number. {@code
 * RetainedHeapIT} makes them wait.
 */
@NullMarked
package raftkv.bench.flood;

import org.jspecify.annotations.NullMarked;
